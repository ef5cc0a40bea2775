using Praetor.Api.Http.Catalog;
using Praetor.Api.Http.Reads;
using Praetor.Api.Shapes;
using Praetor.Core.Filtering;
using Praetor.Core.State;
using Praetor.Core.State.Catalog;

namespace Praetor.Api.Http.Health;

/// <summary>health/node: the checks of one node, named in full, at the index of the node.</summary>
internal sealed class NodeChecksQuery(string node, Filter<CheckRecord> filter) : BlockingQuery
{
    public override WatchTopic Topic { get; } = WatchTopic.Node(node);

    public override long IndexOf(StateRoot root) => root.Catalog.NodeIndex(node);

    public override RowList Rows(StateRoot root) => RowList.Of(root.Catalog.ChecksOfNode(node), filter.Matches, CatalogJson.HealthCheck);
}

/// <summary>health/checks: the service-level checks of one service name, at the index of the service.</summary>
internal sealed class ServiceChecksQuery(string service, NodeMetaFilter nodeMeta, Filter<CheckRecord> filter, string shareKey) : CatalogList
{
    /// <summary>The order of the rows; null for that of the catalog. An order depends on coordinates, so such an answer is never shared.</summary>
    public NearOrder? Near { get; init; }

    public override WatchTopic Topic { get; } = WatchTopic.Service(service);

    public override string ShareKey => shareKey;

    public override long IndexOf(StateRoot root) => root.Catalog.Service(service).Index;

    public override DerivedAnswers? Shared(StateRoot root)
    {
        ServiceView view = root.Catalog.Service(service);
        return view.Count == 0 || Near is not null || !root.Catalog.InstancesOwnAllChecks(service) ? null : view.Derived;
    }

    public override RowList Rows(StateRoot root) => RowList.Of(InOrder(root), check => IsWanted(root, check), CatalogJson.HealthCheck);

    /// <summary>Returns the wanted checks in order.</summary>
    public IEnumerable<CheckRecord> ChecksIn(StateRoot root) => InOrder(root).Where(check => IsWanted(root, check));

    private IEnumerable<CheckRecord> InOrder(StateRoot root)
    {
        IEnumerable<CheckRecord> checks = root.Catalog.ChecksOfService(service);
        return Near?.Apply(root, checks, static check => check.Node) ?? checks;
    }

    /// <summary>A node-level check may carry the name of a service, but it is not one of its checks.</summary>
    private bool IsWanted(StateRoot root, CheckRecord check) =>
        check.ServiceId.Length > 0 && (nodeMeta.IsEmpty || nodeMeta.Matches(root.Catalog.FindNode(check.Node))) && filter.Matches(check);
}

/// <summary>health/state: the checks in one state, or in any, at the index of the checks table.</summary>
internal sealed class StateChecksQuery(string state, NodeMetaFilter nodeMeta, Filter<CheckRecord> filter, string shareKey) : CatalogList
{
    private readonly bool _isAny = string.Equals(state, "any", StringComparison.OrdinalIgnoreCase);

    /// <summary>The order of the rows; null for that of the catalog. An order depends on coordinates, so such an answer is never shared.</summary>
    public NearOrder? Near { get; init; }

    public override WatchTopic Topic => WatchTopic.Table(WatchTable.Checks);

    public override string ShareKey => shareKey;

    /// <summary>With node metadata, a change of a node may change the answer too.</summary>
    public override long IndexOf(StateRoot root) =>
        nodeMeta.IsEmpty ? root.Catalog.ChecksIndex : Math.Max(root.Catalog.ChecksIndex, root.Catalog.NodesIndex);

    public override IReadOnlyList<WatchTopic> FurtherTopics(StateRoot root) =>
        nodeMeta.IsEmpty ? [] : [WatchTopic.Table(WatchTable.Nodes)];

    public override DerivedAnswers? Shared(StateRoot root) => Near is null ? root.Catalog.ChecksDerived : null;

    /// <summary>Most changes concern passing checks, and so not those who watch the few others. All of these share one search.</summary>
    public override object? ContentOf(StateRoot root)
    {
        if (state is not (CheckStatus.Warning or CheckStatus.Critical) || !nodeMeta.IsEmpty || Near is not null)
            return null;
        string key = $"content of {state}";
        DerivedAnswers shared = root.Catalog.ChecksDerived;
        return shared.Find<object>(key) ?? shared.Keep<object>(key, RowList.Of(InState(root), CatalogJson.HealthCheck).Hash());
    }

    public override RowList Rows(StateRoot root)
    {
        IEnumerable<CheckRecord> checks = InState(root);
        // A node's checks are read with a viewer of their own, because a hidden one in another state is not reported.
        CatalogTables again = Near is not null && root.Viewer is { } viewer ? root.VisibleTo(viewer.Rights).Catalog : root.Catalog;
        return RowList.Of(
            Near?.ByNode(root, checks, static check => check.Node, node => again.ChecksOfNode(node).Where(IsInState)) ?? checks,
            check => (nodeMeta.IsEmpty || nodeMeta.Matches(root.Catalog.FindNode(check.Node))) && filter.Matches(check),
            CatalogJson.HealthCheck);
    }

    private IEnumerable<CheckRecord> InState(StateRoot root) => _isAny ? root.Catalog.Checks() : root.Catalog.ChecksInState(state);

    private bool IsInState(CheckRecord check) => _isAny || string.Equals(check.Status, state, StringComparison.OrdinalIgnoreCase);
}
