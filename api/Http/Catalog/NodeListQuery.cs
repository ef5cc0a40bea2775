using Praetor.Api.Http.Forwarding;
using Praetor.Api.Http.Reads;
using Praetor.Api.Shapes;
using Praetor.Core.Filtering;
using Praetor.Core.State;
using Praetor.Core.State.Catalog;
using Praetor.Core.State.Catalog.Selecting;

namespace Praetor.Api.Http.Catalog;

/// <summary>catalog/nodes: every node, by lower-case name, at the index of the nodes table.</summary>
internal sealed class NodeListQuery(NodeMetaFilter nodeMeta, Filter<NodeRecord> filter, string shareKey) : CatalogList
{
    /// <summary>The order of the rows; null for that of the catalog. An order depends on coordinates, so such an answer is never shared.</summary>
    public NearOrder? Near { get; init; }

    /// <summary>True to show WAN addresses. Such an answer is never shared.</summary>
    public bool IsForWan { get; init; }

    public override WatchTopic Topic => WatchTopic.Table(WatchTable.Nodes);

    public override string ShareKey => shareKey;

    public override long IndexOf(StateRoot root) => root.Catalog.NodesIndex;

    public override DerivedAnswers? Shared(StateRoot root) => Near is null && !IsForWan ? root.Catalog.NodesDerived : null;

    public override RowList Rows(StateRoot root)
    {
        RowSelection selection = nodeMeta.And(RowSelection.Of(filter));
        var scan = new CatalogScan(root.Catalog, RowKind.Node);
        IEnumerable<LazyRow> nodes = scan.Rows(selection);
        return RowList.Of(
            Near?.ByNode(root, nodes, static node => node.NodeName, name => (scan with { Node = name }).Rows()) ?? nodes,
            selection.Keeps,
            (json, row) => CatalogJson.Node(json, row.Decode<NodeRecord>() is var node && IsForWan ? WanAddresses.Of(node) : node));
    }
}
