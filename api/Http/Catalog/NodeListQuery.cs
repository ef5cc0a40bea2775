using Praetor.Api.Http.Forwarding;
using Praetor.Api.Http.Reads;
using Praetor.Api.Shapes;
using Praetor.Core.Filtering;
using Praetor.Core.State;
using Praetor.Core.State.Catalog;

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
        IEnumerable<NodeRecord> nodes = root.Catalog.Nodes();
        return RowList.Of(
            Near?.ByNode(root, nodes, static node => node.Name, name => new[] { root.Catalog.FindNode(name)! }) ?? nodes,
            node => nodeMeta.Matches(node) && filter.Matches(node),
            (json, node) => CatalogJson.Node(json, IsForWan ? WanAddresses.Of(node) : node));
    }
}
