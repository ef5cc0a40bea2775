using Praetor.Core.Mesh.Entries;
using Praetor.Core.State;
using Praetor.Core.State.Catalog;
using Praetor.Core.State.Catalog.Rows;

namespace Praetor.Core.Mesh.Exports;

/// <summary>A service that peers may use (mesh 4.10, 10). Immutable.</summary>
/// <param name="Service">Its name. There may be no instance.</param>
/// <param name="Peers">The peers, sorted.</param>
public sealed record ExportedName(string Service, IReadOnlyList<string> Peers)
{
    /// <summary>Returns all exported services, sorted by name. <c>*</c> stands for each service with an instance that is neither a proxy nor a gateway.</summary>
    public static IReadOnlyList<ExportedName> All(StateRoot root)
    {
        var peers = new SortedDictionary<string, SortedSet<string>>(StringComparer.OrdinalIgnoreCase);
        foreach (ExportedService exported in root.ConfigEntries.Find(ExportedServices.Description, ExportedServices.Default)?.Services ?? [])
        {
            foreach (string service in exported.Name == ServiceIntentions.Wildcard ? TypicalServices(root) : [exported.Name])
            {
                if (service == ServiceRecord.OfServers)
                    continue;
                if (!peers.TryGetValue(service, out SortedSet<string>? known))
                    peers.Add(service, known = new SortedSet<string>(StringComparer.Ordinal));
                foreach (ServiceConsumer consumer in exported.Consumers ?? [])
                    known.Add(consumer.Peer);
            }
        }

        return [.. peers.Select(static pair => new ExportedName(pair.Key, [.. pair.Value]))];
    }

    private static IEnumerable<string> TypicalServices(StateRoot root) =>
        root.Catalog.ServiceNames().Where(name => root.Catalog.Variants(name).Any(static variant => variant.Kind.Length == 0));
}
