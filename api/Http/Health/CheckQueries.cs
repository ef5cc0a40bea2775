using Praetor.Api.Http.Catalog;
using Praetor.Api.Http.Reads;
using Praetor.Api.Shapes;
using Praetor.Core.Filtering;
using Praetor.Core.State;
using Praetor.Core.State.Catalog;
using Praetor.Core.State.Catalog.Selecting;

namespace Praetor.Api.Http.Health;

/// <summary>Lists of checks.</summary>
internal static class CheckList
{
    /// <summary>Returns a list that decodes only the checks that stay.</summary>
    public static RowList Of(IEnumerable<LazyRow> checks, RowSelection selection) =>
        RowList.Of(checks, selection.Keeps, static (json, row) => CatalogJson.HealthCheck(json, row.Decode<CheckRecord>()));
}

/// <summary>health/node: the checks of one node, named in full, at the index of the node.</summary>
internal sealed class NodeChecksQuery(string node, Filter<CheckRecord> filter) : BlockingQuery
{
    public override WatchTopic Topic { get; } = WatchTopic.Node(node);

    public override long IndexOf(StateRoot root) => root.Catalog.NodeIndex(node);

    public override RowList Rows(StateRoot root)
    {
        var selection = RowSelection.Of(filter);
        return CheckList.Of(new CatalogScan(root.Catalog, RowKind.Check) { Node = node }.Rows(selection), selection);
    }
}

/// <summary>health/checks: the service-level checks of one service name, at the index of the service.</summary>
internal sealed class ServiceChecksQuery(string service, NodeMetaFilter nodeMeta, Filter<CheckRecord> filter, string shareKey) : CatalogList
{
    private readonly RowSelection _selection = nodeMeta.And(RowSelection.Of(filter));
    private readonly bool _needsNodes = !nodeMeta.IsEmpty;

    /// <summary>The order of the rows; null for that of the catalog. An order depends on coordinates, so such an answer is never shared.</summary>
    public NearOrder? Near { get; init; }

    public override WatchTopic Topic { get; } = WatchTopic.Service(service);

    public override string ShareKey => shareKey;

    public override long IndexOf(StateRoot root) => root.Catalog.Service(service).Index;

    /// <summary>The checks are sorted first, also without <see cref="Near"/>.</summary>
    public override long PassBytes(StateRoot root) =>
        _selection.Node is not null ? 0 : (long)NearOrder.RowBytes * root.Catalog.Service(service).Count;

    public override DerivedAnswers? Shared(StateRoot root)
    {
        // Counting comes first, because it notes hidden instances. They are reported even if they have no checks.
        ServiceView view = root.Catalog.Service(service);
        if (view.Count == 0 || Near is not null)
            return null;
        // The checks of one node cost less than to find out whether they can be shared.
        return _selection.Node is null && root.Catalog.InstancesOwnAllChecks(service) ? view.Derived : null;
    }

    public override RowList Rows(StateRoot root) => CheckList.Of(InOrder(root), _selection);

    /// <summary>Returns the wanted checks in order.</summary>
    public IEnumerable<CheckRecord> ChecksIn(StateRoot root) =>
        InOrder(root).Where(_selection.Keeps).Select(static row => row.Decode<CheckRecord>());

    private IEnumerable<LazyRow> InOrder(StateRoot root)
    {
        var scan = new CatalogScan(root.Catalog, RowKind.Check) { Service = service, OnlyOfInstances = true, WithNodes = _needsNodes };
        IEnumerable<LazyRow> checks = scan.Rows(_selection);
        return Near?.Apply(root, checks.Select(static row => new KeyedRow(row.NodeName, row)), static row => row.Key)
            .Select(static row => row.Open()) ?? checks;
    }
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
        return shared.Find<object>(key)
            ?? shared.Keep<object>(key, RowList.Of(root.Catalog.ChecksInState(state), CatalogJson.HealthCheck).Hash());
    }

    public override RowList Rows(StateRoot root)
    {
        RowSelection selection = nodeMeta.And(RowSelection.Of(filter));
        var scan = new CatalogScan(root.Catalog, RowKind.Check) { State = _isAny ? null : state, WithNodes = !nodeMeta.IsEmpty };
        IEnumerable<LazyRow> checks = scan.Rows(selection);
        return CheckList.Of(
            Near?.ByNode(root, checks, static check => check.NodeName, node => (scan with { Node = node }).Rows(selection)) ?? checks,
            selection);
    }
}
