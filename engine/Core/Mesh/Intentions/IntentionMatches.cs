using Praetor.Core.Mesh.Entries;
using Praetor.Core.State.ConfigEntries;

namespace Praetor.Core.Mesh.Intentions;

/// <summary>
/// Finds the intentions that apply to a service. All lists are in the order in which the intentions are tried: the first one that matches both services decides (mesh 2).
/// </summary>
public static class IntentionMatches
{
    private const string Any = ServiceIntentions.Wildcard;

    /// <summary>Returns all intentions.</summary>
    public static IReadOnlyList<Intention> All(IConfigEntries entries) => Sorted(entries.All(ServiceIntentions.Description).SelectMany(static entry => Of(entry)));

    /// <summary>Returns the intentions for callers of a service. Those for all destinations are included.</summary>
    public static IReadOnlyList<Intention> OfDestination(IConfigEntries entries, string service) => OfDestinations(entries, [service]);

    /// <summary>The same for several services together.</summary>
    public static IReadOnlyList<Intention> OfDestinations(IConfigEntries entries, IEnumerable<string> services) =>
        Sorted(services.Append(Any).Distinct(StringComparer.OrdinalIgnoreCase).SelectMany(service => Of(EntryTo(entries, service))));

    /// <summary>Returns the intentions for calls that a service of this cluster makes. Those for all sources are included.</summary>
    public static IReadOnlyList<Intention> OfSource(EntryTable entries, string service)
    {
        IEnumerable<Intention> From(string source) =>
            entries.Sources.Of(source, passes: true).Concat(entries.Sources.Of(source, passes: false))
                .Select(destination => Find(entries, source, destination)).OfType<Intention>();

        return Sorted(service == Any ? From(Any) : From(service).Concat(From(Any)));
    }

    /// <summary>Finds the intention of exactly these names, or null.</summary>
    public static Intention? Find(IConfigEntries entries, string source, string destination, string peer = "") =>
        EntryTo(entries, destination) is { } entry && SourceOf(entry, source, peer) is { } found ? Intention.Of(entry, found) : null;

    /// <summary>Finds an intention by the id that the deprecated endpoints gave it, or null.</summary>
    public static Intention? Find(EntryTable entries, string id) =>
        entries.Sources.EndsOf(id) is { } ends ? Find(entries, ends.Source, ends.Destination, ends.Peer) : null;

    /// <summary>Finds the source with exactly these names, or null.</summary>
    internal static IntentionSource? SourceOf(ServiceIntentions? entry, string name, string peer = "") => entry?.Sources is SourceList list
        ? list.Find(name, peer)
        : entry?.Sources?.FirstOrDefault(source => source.Name == name && source.Peer == peer);

    /// <summary>Decides whether a service may call one of this cluster. Costs the same however many intentions there are.</summary>
    public static IntentionDecision Decide(
        IConfigEntries entries, string source, string destination, IntentionDecision otherwise, string peer = "")
    {
        Intention? first = Find(entries, source, destination, peer) ?? Find(entries, Any, destination, peer)
            ?? Find(entries, source, Any, peer) ?? Find(entries, Any, Any, peer);
        return first is null ? otherwise : IntentionDecision.By(first);
    }

    /// <summary>The same from a list, as an agent has it.</summary>
    /// <param name="ofDestination">The intentions of the called service, from <see cref="OfDestination"/>.</param>
    /// <param name="source">The calling service.</param>
    /// <param name="otherwise">The decision without a matching intention.</param>
    /// <param name="peer">The peer of the calling service; empty for this cluster.</param>
    public static IntentionDecision Decide(IEnumerable<Intention> ofDestination, string source, IntentionDecision otherwise, string peer = "") =>
        ofDestination.FirstOrDefault(intention => IsFrom(intention.SourceName, intention.SourcePeer, source, peer)) is { } first ? IntentionDecision.By(first) : otherwise;

    private static bool IsFrom(string name, string peer, string service, string ofPeer = "") => peer == ofPeer && (name == service || name == ServiceIntentions.Wildcard);

    private static ServiceIntentions? EntryTo(IConfigEntries entries, string name) => entries.Find(ServiceIntentions.Description, name);

    private static IEnumerable<Intention> Of(ServiceIntentions? entry) =>
        entry?.Sources?.Select(source => Intention.Of(entry, source)) ?? [];

    private static Intention[] Sorted(IEnumerable<Intention> intentions) =>
        [.. intentions.OrderByDescending(static i => i.Precedence).ThenBy(static i => i.SourcePeer, StringComparer.Ordinal)
            .ThenBy(static i => i.SourceName, StringComparer.Ordinal).ThenBy(static i => i.DestinationName, StringComparer.Ordinal)];
}

/// <summary>Whether one service may open connections to another.</summary>
/// <param name="IsAllowed">True if it may. An intention for single requests does not allow connections (mesh 1.7).</param>
/// <param name="Reason">The reason in the form that clients know (mesh 1.7).</param>
/// <param name="Intention">The intention that decided; null for the default.</param>
public sealed record IntentionDecision(bool IsAllowed, string Reason, Intention? Intention = null)
{
    /// <summary>Returns the decision without a matching intention.</summary>
    /// <param name="policy"><c>default_intention_policy</c>: allow, deny, or empty to follow access control.</param>
    /// <param name="aclAllows">True if access control is off or allows by default.</param>
    public static IntentionDecision Default(string policy, bool aclAllows) => policy.Length > 0
        ? new(policy == "allow", "Default intention policy")
        : new(aclAllows, "Default behavior configured by ACLs");

    internal static IntentionDecision By(Intention intention) =>
        new(intention.Allows, $"Matched {(intention.Permissions is null ? "L4" : "L7")} intention: {intention}", intention);
}
