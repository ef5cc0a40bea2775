using Praetor.Core.Mesh.Chains;
using Praetor.Core.Mesh.Entries;
using Praetor.Core.State.ConfigEntries;

namespace Praetor.Core.Mesh.Exports;

/// <summary>The peers that may call a service of the mesh (dataplane 5.1, 7.1). Immutable.</summary>
/// <param name="Peers">Their names, sorted.</param>
internal sealed record Importers(string[] Peers)
{
    /// <summary>The peers to which a service is exported.</summary>
    public static Importers Of(IConfigEntries entries, string service) => Where(entries, name => IsSame(name, service));

    /// <summary>The same, with the peers of exported services whose chains lead to this one.</summary>
    public static Importers Reaching(EntryTable entries, ChainRequest service) => Where(entries, name => IsSame(name, service.Service)
        || entries.Compile(service with { Service = name }).Chain?.Targets.Values.Any(target => target.Name.Datacenter == service.Datacenter && IsSame(target.Name.Service, service.Service)) == true);

    /// <summary>The server name with which a peer calls an exported service (dataplane 4).</summary>
    public static string SniOf(string service, string peer, string trustDomain) => $"{service}.default.default.{peer}.external.{trustDomain}";

    public bool Equals(Importers? other) => other is not null && Peers.SequenceEqual(other.Peers);

    public override int GetHashCode() => Peers.Length;

    private static bool IsSame(string left, string right) => string.Equals(left, right, StringComparison.OrdinalIgnoreCase);

    private static Importers Where(IConfigEntries entries, Func<string, bool> isWanted) => new(
        [.. (entries.Find(ExportedServices.Description, ExportedServices.Default)?.Services ?? []).Where(exported => exported.Name == ServiceIntentions.Wildcard || isWanted(exported.Name))
            .SelectMany(static exported => exported.Consumers ?? []).Select(static consumer => consumer.Peer).Distinct().Order(StringComparer.Ordinal)]);
}
