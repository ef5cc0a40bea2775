using Praetor.Core.Mesh.Entries;

namespace Praetor.Core.Mesh.Exports;

/// <summary>The peers that may call a service of the mesh (dataplane 5.1, 7.1). Immutable.</summary>
/// <param name="Peers">Their names, sorted.</param>
internal sealed record Importers(string[] Peers)
{
    /// <summary>The peers to which a service is exported.</summary>
    public static Importers Of(IConfigEntries entries, string service) =>
        new(entries.Find(ExportedServices.Description, ExportedServices.Default) is not { } exports ? []
            : [.. exports.PeersOf(service).Union(exports.PeersOf(HostNames.Wildcard)).Order(StringComparer.Ordinal)]);

    /// <summary>The server name with which a peer calls an exported service (dataplane 4).</summary>
    public static string SniOf(string service, string peer, string trustDomain) => $"{service}.default.default.{peer}.external.{trustDomain}";
}
