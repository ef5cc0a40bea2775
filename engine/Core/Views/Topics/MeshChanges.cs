using Praetor.Core.Mesh.Plans;
using Praetor.Core.Mvcc;
using Praetor.Core.State;
using Praetor.Core.State.Catalog;
using Praetor.Core.State.Catalog.Rows;
using Praetor.Core.State.ConfigEntries;
using Praetor.Core.State.Peering;

namespace Praetor.Core.Views.Topics;

/// <summary>Finds the topics of <see cref="PlanRead"/>s that differ between two states, at the cost of the writes between them.</summary>
internal static class MeshChanges
{
    public static HashSet<WatchTopic> Between(StateRoot before, StateRoot after)
    {
        HashSet<WatchTopic> topics = [];
        (CatalogTables was, CatalogTables now) = (before.Catalog, after.Catalog);
        AddTable(WatchTable.CertificateAuthority, before.CertificateAuthority.Index, after.CertificateAuthority.Index);
        AddTable(WatchTable.FederationStates, before.FederationStates.Index, after.FederationStates.Index);
        AddTable(WatchTable.Peerings, before.Peerings.Index, after.Peerings.Index);
        AddTable(WatchTable.Services, was.ServicesIndex, now.ServicesIndex);
        AddTable(WatchTable.VirtualIps, was.VirtualIps.Index, now.VirtualIps.Index);
        if (!ReferenceEquals(before.ConfigEntries, after.ConfigEntries))
        {
            var changes = new ChangeSet();
            new EntryBatch(before.ConfigEntries, changes).ReportChangesTo(after.ConfigEntries);
            foreach ((WatchKind kind, string name) in changes.Names)
                topics.Add(WatchTopic.Named(kind, name));
        }

        foreach ((_, Peer? old, Peer? peer) in OrderedIndexDifference.Between(before.Peerings.ByName, after.Peerings.ByName))
            AddEndpoints(old?.Catalog ?? CatalogTables.Empty, peer?.Catalog ?? CatalogTables.Empty, (peer ?? old)!.Record.Name, topics);
        if (!ReferenceEquals(was, now))
            AddCatalog(was, now, topics);
        return topics;

        void AddTable(WatchTable table, long oldIndex, long index)
        {
            if (oldIndex != index)
                topics.Add(WatchTopic.Table(table));
        }
    }

    private static void AddCatalog(CatalogTables was, CatalogTables now, HashSet<WatchTopic> topics)
    {
        AddEndpoints(was, now, "", topics);
        foreach (string service in now.ServicesChangedSince(was))
            topics.Add(WatchTopic.Service(service));
        foreach ((_, VirtualIp? old, VirtualIp? ip) in OrderedIndexDifference.Between(was.VirtualIps.ByService, now.VirtualIps.ByService))
        {
            // The count of its uses changes with each proxy.
            if ((ip ?? old)!.Service is var service && (old is null || ip is null || old with { Uses = ip.Uses } != ip))
                topics.Add(WatchTopic.Named(WatchKind.Upstream, PeeringTable.IsQualified(service) ? VirtualIps.ImportsTopic : service));
        }

        foreach ((ServiceRecord? old, ServiceRecord? service) in CatalogDifference.Services(was, now))
        {
            AddProxy(old);
            AddProxy(service);
        }

        foreach (ServiceRecord service in CatalogChanges.Nodes(was, now).SelectMany(now.ServicesOfNode))
            AddProxy(service);

        void AddProxy(ServiceRecord? service)
        {
            if (service is { Kind.Length: > 0 })
                topics.Add(WatchTopic.Proxy(service.Node, service.Id));
            if (service?.Kind == ServiceKinds.MeshGateway)
                topics.Add(WatchTopic.Named(WatchKind.Proxy, service.Kind));
        }
    }

    private static void AddEndpoints(CatalogTables was, CatalogTables now, string peer, HashSet<WatchTopic> topics)
    {
        foreach (IndexDifference<ServiceGroup> group in OrderedIndexDifference.Between(was.Endpoints.Groups, now.Endpoints.Groups))
            topics.Add(WatchTopic.Named(WatchKind.Endpoints, (group.After ?? group.Before)!.Name).OfPeer(peer));
    }
}
