using Praetor.Core.Filtering;
using Praetor.Core.State;
using Praetor.Core.State.Catalog;

namespace Praetor.Tests.Http.Catalog.Selecting;

/// <summary>Lists made the plain way: decode the whole table, then ask rights, parameters and filter about each record.</summary>
/// <param name="root">The state as the caller sees it.</param>
/// <param name="meta">The value that the metadata <c>a</c> of a node must have. Optional.</param>
/// <param name="near">The node to sort from; empty for none.</param>
internal sealed class PlainLists(StateRoot root, string? meta, string near)
{
    private readonly CatalogTables _all = root.Catalog.Complete;

    public IEnumerable<NodeRecord> AllNodes => _all.NodesByName.Scan([]).Values()
        .Select(entry => (NodeRecord)_all.Rows.Read(entry.Version, keep: false)).Where(node => root.Viewer?.Sees(node) != false);

    public IEnumerable<NodeRecord> Nodes(Filter<NodeRecord> filter) =>
        root.Coordinates.FromNode(near, AllNodes, static node => node.Name).Where(HasMeta).Where(filter.Matches);

    public IEnumerable<ServiceRecord> ServicesOn(string? node) => _all.Read<ServiceRecord>(_all.ServiceTable.ByNode, [], keep: false)
        .Where(service => (node is null || CatalogBatch.IsSameName(node, service.Node)) && root.Viewer?.Sees(service) != false);

    public IEnumerable<ServiceRecord> Services(Filter<ServiceNodeRow> filter) => ServicesOn(null)
        .Where(service => root.Catalog.FindNode(service.Node) is { } node && HasMeta(node) && filter.Matches(new(node, service)));

    public IEnumerable<CheckRecord> ChecksOn(string node) => Checks(check => CatalogBatch.IsSameName(node, check.Node));

    public IEnumerable<CheckRecord> ChecksOf(string service) =>
        Selected(Checks(check => CatalogBatch.IsSameName(service, check.ServiceName)).Where(static check => check.ServiceId.Length > 0));

    public IEnumerable<CheckRecord> ChecksIn(string state) =>
        Selected(Checks(check => state == "any" || state.Equals(check.Status, StringComparison.OrdinalIgnoreCase)));

    public IEnumerable<ServiceInstance> Instances(ServiceView view, string[] tags) =>
        view.Instances.Where(each => HasMeta(each.Node) && new TagSelection(tags).Matches(each.Service.Tags));

    private IEnumerable<CheckRecord> Checks(Func<CheckRecord, bool> isMeant) =>
        _all.Read<CheckRecord>(_all.CheckTable.ByNode, [], keep: false).Where(isMeant).Where(check => root.Viewer?.Sees(check) != false);

    private IEnumerable<CheckRecord> Selected(IEnumerable<CheckRecord> checks) =>
        root.Coordinates.FromNode(near, checks, static check => check.Node)
            .Where(check => meta is null || HasMeta(root.Catalog.FindNode(check.Node)));

    private bool HasMeta(NodeRecord? node) => meta is null || node?.Meta?.GetValueOrDefault("a") == meta;
}
