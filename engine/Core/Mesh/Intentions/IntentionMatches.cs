using Praetor.Core.Mesh.Entries;

namespace Praetor.Core.Mesh.Intentions;

/// <summary>
/// Finds the intentions that apply to a service. All lists are in the order in which the intentions are tried: the first one that matches both services decides (mesh 2).
/// </summary>
public static class IntentionMatches
{
    /// <summary>Returns all intentions.</summary>
    public static IReadOnlyList<Intention> All(IConfigEntries entries) => Sorted(entries.All(ServiceIntentions.Description).SelectMany(static entry => Of(entry)));

    /// <summary>Returns the intentions for callers of a service. Those for all destinations are included.</summary>
    public static IReadOnlyList<Intention> OfDestination(IConfigEntries entries, string service)
    {
        IEnumerable<Intention> exact = Of(entries.Find(ServiceIntentions.Description, service));
        return Sorted(service == ServiceIntentions.Wildcard ? exact : exact.Concat(Of(entries.Find(ServiceIntentions.Description, ServiceIntentions.Wildcard))));
    }

    /// <summary>Returns the intentions for calls that a service of this cluster makes. Those for all sources are included.</summary>
    public static IReadOnlyList<Intention> OfSource(IConfigEntries entries, string service) =>
        Sorted(entries.All(ServiceIntentions.Description).SelectMany(entry => Of(entry, source => IsFrom(source.Name, source.Peer, service))));

    /// <summary>Finds the intention of exactly these names, or null.</summary>
    public static Intention? Find(IConfigEntries entries, string source, string destination, string peer = "") =>
        Of(entries.Find(ServiceIntentions.Description, destination), each => each.Name == source && each.Peer == peer).FirstOrDefault();

    /// <summary>Finds an intention by the id that the deprecated endpoints gave it, or null.</summary>
    public static Intention? Find(IConfigEntries entries, string id) => Of(EntryOf(entries, id), source => source.LegacyId == id).FirstOrDefault();

    internal static ServiceIntentions? EntryOf(IConfigEntries entries, string id) =>
        entries.All(ServiceIntentions.Description).FirstOrDefault(entry => entry.Sources?.Any(source => source.LegacyId == id) == true);

    /// <summary>Decides whether a service may call one of this cluster.</summary>
    /// <param name="ofDestination">The intentions of the called service, from <see cref="OfDestination"/>.</param>
    /// <param name="source">The calling service.</param>
    /// <param name="otherwise">The decision without a matching intention.</param>
    /// <param name="peer">The peer of the calling service; empty for this cluster.</param>
    public static IntentionDecision Decide(IEnumerable<Intention> ofDestination, string source, IntentionDecision otherwise, string peer = "") =>
        ofDestination.FirstOrDefault(intention => IsFrom(intention.SourceName, intention.SourcePeer, source, peer)) is { } first ? IntentionDecision.By(first) : otherwise;

    private static bool IsFrom(string name, string peer, string service, string ofPeer = "") => peer == ofPeer && (name == service || name == ServiceIntentions.Wildcard);

    private static IEnumerable<Intention> Of(ServiceIntentions? entry, Func<IntentionSource, bool>? isWanted = null) =>
        entry?.Sources?.Where(source => isWanted?.Invoke(source) != false).Select(source => Intention.Of(entry, source)) ?? [];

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
