using Praetor.Core.State.Catalog.Rosters;

namespace Praetor.Core.State.Catalog.Selecting;

/// <summary>The service of a roster's entry, which leads to its node and its checks.</summary>
internal sealed class InstanceRow(ServiceView view, RosterEntry entry, RowKeeping keeping)
    : LazyRow(view.Tables, RowKind.Service, entry.ServiceVersion, keeping, entry.Computed?.Service)
{
    private readonly RosterEntry _entry = entry;
    private LazyRow? _node;
    private LazyRow[]? _checks;

    internal override LazyRow Node => _node ??= new(Catalog, RowKind.Node, _entry.NodeVersion, Keeping, _entry.Computed?.Node);

    internal override IEnumerable<LazyRow> Below(RowKind kind) => _checks ??= FindChecks();

    /// <summary>Returns how many of its own checks spell service and node as it does, and as its node does.</summary>
    internal int CountOwnChecks()
    {
        (string node, string service) = (NodeName, ServiceName);
        return node != Node.NodeName ? 0
            : Below(RowKind.Check).Count(check => check.IsOfInstance && check.ServiceName == service && check.NodeName == node);
    }

    private LazyRow[] FindChecks()
    {
        if (_entry.Computed is { } computed)
            return Array.ConvertAll(computed.Checks, check => new LazyRow(Catalog, RowKind.Check, version: 0, Keeping, check));
        ReadOnlySpan<long> versions = view.CheckVersionsOf(_entry);
        var checks = new LazyRow[versions.Length];
        for (int i = 0; i < checks.Length; i++)
            checks[i] = new LazyRow(Catalog, RowKind.Check, versions[i], Keeping);
        return checks;
    }
}
