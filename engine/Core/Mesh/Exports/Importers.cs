using Praetor.Core.Mesh.Entries;

namespace Praetor.Core.Mesh.Exports;

/// <summary>The peers that may call a service of the mesh (dataplane 5.1, 7.1).</summary>
internal static class Importers
{
    /// <summary>The peers to which a service is exported, sorted by name.</summary>
    public static string[] Of(IConfigEntries entries, string service) =>
        entries.Find(ExportedServices.Description, ExportedServices.Default) is not { } exports ? []
            : [.. exports.PeersOf(service).Union(exports.PeersOf(HostNames.Wildcard)).Order(StringComparer.Ordinal)];

    /// <summary>The server name with which a peer calls an exported service (dataplane 4).</summary>
    public static string SniOf(string service, string peer, string trustDomain) => $"{service}.default.default.{peer}.external.{trustDomain}";
}
