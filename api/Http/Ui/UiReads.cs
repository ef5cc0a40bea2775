using Praetor.Api.Http.Reads;
using Praetor.Api.Shapes;
using Praetor.Core.Acl;
using Praetor.Core.Filtering;
using Praetor.Core.Json;
using Praetor.Core.Mesh.Exports;
using Praetor.Core.State;
using Praetor.Core.State.Catalog;
using Praetor.Core.State.Catalog.Rows;

namespace Praetor.Api.Http.Ui;

/// <summary>What the reads for the web UI have in common: they look at the whole catalog.</summary>
internal abstract class UiRead : CatalogList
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
        json.List(view.Services, CatalogJson.NodeService);
        json.Name("Checks"u8);
        json.List(view.Checks, CatalogJson.HealthCheck);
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
    /// <summary>A filter decides what a summary counts, so it runs while rows are written. A list in pieces cannot do that.</summary>
    public override RowList? Rows(StateRoot root) => filter.IsEmpty ? Summaries(root) : null;

    public override ReadOutcome Render(StateRoot root, GoJsonWriter json) => Summaries(root).Render(json);

    private RowList Summaries(StateRoot root)
    {
        var gateways = GatewayCounts.Of(root);
        IEnumerable<Listed> services = Catalogs(root).SelectMany(each => each.Catalog.ServiceNames()
            .Select(name => new Listed(each.Catalog, name, ReferenceEquals(each.Catalog, root.Catalog) ? gateways : null)));
        List<ServiceInstance>? selected = null;
        return RowList.Of(
            services.OrderBy(static each => each.Name, StringComparer.Ordinal),
            each => filter.IsEmpty || (selected = [.. each.Catalog.Service(each.Name).Instances.Where(filter.Matches)]).Count > 0,
            (json, each) => each.Write(json, selected));
    }

    private sealed record Listed(CatalogTables Catalog, string Name, GatewayCounts? Gateways)
    {
        /// <summary>
        /// Without a selection, the text stays with the service until that changes. It is far smaller than the instances.
        /// </summary>
        public void Write(GoJsonWriter json, List<ServiceInstance>? selected)
        {
            (int associated, bool hasGateway) = (Gateways?.ServicesOf(Name) ?? 0, Gateways?.LeadTo(Name) == true);
            string key = $"ui {associated} {hasGateway}";
            if (selected is null && Catalog.SummariesOf(Name) is { } kept)
                json.Raw(kept.Find<byte[]>(key) ?? kept.Keep(key, CompactJson.BytesOf(Render)));
            else
                Render(json);

            void Render(GoJsonWriter to) => new ServiceSummary(Catalog, Name, selected ?? [.. Catalog.Service(Name).Instances])
            {
                AssociatedServices = associated,
                HasGateway = hasGateway,
            }.Write(to);
        }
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
