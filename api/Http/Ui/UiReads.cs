using Praetor.Api.Http.Reads;
using Praetor.Api.Shapes;
using Praetor.Core.Acl;
using Praetor.Core.Filtering;
using Praetor.Core.Json;
using Praetor.Core.Mesh.Exports;
using Praetor.Core.State;
using Praetor.Core.State.Catalog;

namespace Praetor.Api.Http.Ui;

/// <summary>What the reads for the web UI have in common: they look at the whole catalog.</summary>
internal abstract class UiRead : BlockingQuery
{
    public override WatchTopic Topic => WatchTopic.Table(WatchTable.Services);

    public override IReadOnlyList<WatchTopic> FurtherTopics(StateRoot root) => AllCatalogs.FurtherWatches;

    public override bool EffectiveConsistencyHeader => false;

    public override long IndexOf(StateRoot root) => AllCatalogs.IndexOf(root);

    /// <summary>The peer whose catalog is read. If it is empty, lists have the local catalog and those of all peers.</summary>
    public string Peer { get; init; } = "";

    protected IEnumerable<StateRoot> Catalogs(StateRoot root) => (Peer.Length > 0 ? [Peer] : AllCatalogs.Names(root)).Select(root.OfPeer);

    protected static NodeView ViewOf(StateRoot root, NodeRecord node) => new(node, [.. root.Catalog.ServicesOfNode(node.Name)], [.. root.Catalog.ChecksOfNode(node.Name)]);

    protected static void WriteNode(GoJsonWriter json, NodeView view)
    {
        json.BeginObject();
        json.Member("ID"u8, view.Node.Id);
        json.Member("Node"u8, view.Node.Name);
        json.MemberIfNotEmpty("PeerName"u8, view.Node.PeerName);
        json.Member("Address"u8, view.Node.Address);
        json.Name("TaggedAddresses"u8);
        json.StringMap(view.Node.TaggedAddresses);
        json.Name("Meta"u8);
        json.StringMap(view.Node.Meta);
        json.Name("Services"u8);
        json.BeginArray();
        foreach (ServiceRecord service in view.Services)
            CatalogJson.NodeService(json, service);
        json.EndArray();
        json.Name("Checks"u8);
        json.BeginArray();
        foreach (CheckRecord check in view.Checks)
            CatalogJson.HealthCheck(json, check);
        json.EndArray();
        json.EndObject();
    }
}

/// <summary>What the reads have in common that look at config entries, too.</summary>
internal abstract class UiMeshRead : UiRead
{
    public override IReadOnlyList<WatchTopic> FurtherTopics(StateRoot root) => [.. base.FurtherTopics(root), WatchTopic.Table(WatchTable.ConfigEntries)];

    public override long IndexOf(StateRoot root) => Math.Max(base.IndexOf(root), root.ConfigEntries.Index);
}

/// <summary>internal/ui/nodes: all nodes with everything on them.</summary>
internal sealed class UiNodesQuery(Filter<NodeView> filter) : UiRead
{
    public override bool MayHide(Authorizer rights) => !rights.CatalogReadAll;

    public override RowList Rows(StateRoot root) => RowList.Of(
        Catalogs(root).SelectMany(static each => each.Catalog.Nodes().Select(node => ViewOf(each, node))), filter.Matches, WriteNode);
}

/// <summary>internal/ui/node: one of them.</summary>
internal sealed class UiNodeQuery(string name) : UiRead
{
    public override ReadOutcome Render(StateRoot root, GoJsonWriter json)
    {
        root = root.OfPeer(Peer);
        if (root.Catalog.FindNode(name) is not { } node)
            return ReadOutcome.NotFoundEmpty;
        WriteNode(json, ViewOf(root, node));
        return ReadOutcome.Found;
    }
}

/// <summary>internal/ui/services: a summary of each service, by name.</summary>
internal sealed class UiServicesQuery(Filter<ServiceInstance> filter) : UiMeshRead
{
    public override ReadOutcome Render(StateRoot root, GoJsonWriter json)
    {
        var gateways = GatewayCounts.Of(root);
        var summaries = new List<ServiceSummary>();
        foreach (CatalogTables catalog in Catalogs(root).Select(static each => each.Catalog))
        {
            bool isLocal = ReferenceEquals(catalog, root.Catalog);
            foreach (string name in catalog.ServiceNames())
            {
                List<ServiceInstance> instances = [.. catalog.Service(name).Instances.Where(filter.Matches)];
                if (instances.Count > 0)
                    summaries.Add(new ServiceSummary(catalog, name, instances) { AssociatedServices = isLocal ? gateways.ServicesOf(name) : 0, HasGateway = isLocal && gateways.LeadTo(name) });
            }
        }

        json.BeginArray();
        foreach (ServiceSummary summary in summaries.OrderBy(static each => each.Name, StringComparer.Ordinal))
            summary.Write(json);
        json.EndArray();
        return ReadOutcome.Found;
    }
}

/// <summary>internal/ui/exported-services: the names that a peer gets. <c>mesh:write</c> shows all of them (acl 7).</summary>
internal sealed class UiExportedQuery(string datacenter) : UiMeshRead
{
    public override ValueTask<StateRoot> VisibleAsync(StateRoot root, ApiRequest request) =>
        request.Caller.Authorizer.Allows(new AclRight(AclResource.Mesh, AclLevel.Write)) ? new(root) : new(root.VisibleTo(request.Caller.Authorizer) with { Catalog = root.Catalog });

    public override ReadOutcome Render(StateRoot root, GoJsonWriter json)
    {
        json.BeginArray();
        foreach (string name in root.Peerings.Find(Peer) is { HasEnded: false } peering ? PeerExports.NamesFor(root, peering.Name) : [])
        {
            if (root.Viewer?.SeesName(name) != false)
                new ServiceSummary(CatalogTables.Empty, name, []) { Datacenter = datacenter }.Write(json);
        }

        json.EndArray();
        return ReadOutcome.Found;
    }
}

/// <summary>internal/ui/catalog-overview: how many of everything are in which health.</summary>
internal sealed class UiOverviewQuery : UiRead
{
    /// <summary>Operators see the numbers of all there is. The refusal names no accessor, as Consul's.</summary>
    public override ValueTask<StateRoot> VisibleAsync(StateRoot root, ApiRequest request)
    {
        return request.Caller.Authorizer.Allows(new AclRight(AclResource.Operator, AclLevel.Read))
            ? new ValueTask<StateRoot>(root)
            : throw new PermissionDeniedException(request.Caller with { AccessorId = "" }, new AclRight(AclResource.Operator, AclLevel.Read));
    }

    public override ReadOutcome Render(StateRoot root, GoJsonWriter json)
    {
        var nodes = new HealthCounts("");
        foreach (NodeRecord node in root.Catalog.Nodes())
            nodes.Add(root.Catalog.ChecksOfNode(node.Name).Where(static check => check.ServiceId.Length == 0));
        json.BeginObject();
        json.Name("Nodes"u8);
        Write(json, [nodes]);
        json.Name("Services"u8);
        Write(json, root.Catalog.ServiceNames().Order(StringComparer.Ordinal).Select(name =>
        {
            var counts = new HealthCounts(name);
            foreach (ServiceInstance instance in root.Catalog.Service(name).Instances)
                counts.Add(instance.Checks);
            return counts;
        }));
        json.Name("Checks"u8);
        Write(json, root.Catalog.Checks().GroupBy(static check => check.Name, StringComparer.Ordinal).OrderBy(static group => group.Key, StringComparer.Ordinal).Select(static group =>
        {
            var counts = new HealthCounts(group.Key);
            foreach (CheckRecord check in group)
                counts.Add([check]);
            return counts;
        }));
        json.EndObject();
        return ReadOutcome.Found;
    }

    private static void Write(GoJsonWriter json, IEnumerable<HealthCounts> all)
    {
        json.BeginArray();
        foreach (HealthCounts counts in all)
            counts.Write(json);
        json.EndArray();
    }

    /// <summary>Things by the worst of their checks.</summary>
    private sealed class HealthCounts(string name)
    {
        private int _total;
        private int _passing;
        private int _warning;
        private int _critical;

        public void Add(IEnumerable<CheckRecord> checks)
        {
            string worst = ServiceSummary.Worst(checks);
            _total++;
            _passing += worst == CheckStatus.Passing ? 1 : 0;
            _warning += worst == CheckStatus.Warning ? 1 : 0;
            _critical += worst == CheckStatus.Critical ? 1 : 0;
        }

        public void Write(GoJsonWriter json)
        {
            json.BeginObject();
            json.MemberIfNotEmpty("Name"u8, name);
            json.Member("Total"u8, _total);
            json.Member("Passing"u8, _passing);
            json.Member("Warning"u8, _warning);
            json.Member("Critical"u8, _critical);
            json.EndObject();
        }
    }
}
