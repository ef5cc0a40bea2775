using System.Runtime.CompilerServices;
using Praetor.Core.Acl;
using Praetor.Core.Mvcc;

namespace Praetor.Core.State.Catalog.Selecting;

/// <summary>
/// The part of a table that a list is about, by (lower-case node, lower-case id). If the caller may not read a row of this part, its
/// <see cref="Visibility"/> notes that, whatever a selection asks for: otherwise a filter could probe hidden rows. Immutable.
/// </summary>
/// <param name="Catalog">The tables as the caller sees them.</param>
/// <param name="Kind">The table.</param>
public sealed record CatalogScan(CatalogTables Catalog, RowKind Kind)
{
    /// <summary>The node on which a hidden row was last found. It most likely still has one.</summary>
    private static readonly ConditionalWeakTable<Authorizer, string> s_hiddenOn = [];

    /// <summary>Only the rows of this node, in any case. Optional.</summary>
    public string? Node { get; init; }

    /// <summary>Only the rows with this service name, in any case. Optional.</summary>
    public string? Service { get; init; }

    /// <summary>Only the checks with this status, in any case. Optional.</summary>
    public string? State { get; init; }

    /// <summary>True to leave out the checks of nodes, which may carry the name of a service.</summary>
    public bool OnlyOfInstances { get; init; }

    /// <summary>True to give services or checks their node, and to leave out those whose node the caller may not read.</summary>
    public bool WithNodes { get; init; }

    private bool IsOfFailing => State is not null && !State.Equals(CheckStatus.Passing, StringComparison.OrdinalIgnoreCase);

    /// <summary>Returns the rows that the caller may read. A selection narrows them by its names, and must still test each.</summary>
    public IEnumerable<LazyRow> Rows(RowSelection? selection = null)
    {
        (string? node, string? service) = (Node ?? selection?.Node, Service ?? selection?.Service);
        if (node != Node || service != Service)
            NoteHidden();
        LazyRow? joined = null;
        foreach (LazyRow row in Candidates(node, service))
        {
            if (Shows(row, ref joined))
                yield return row;
        }
    }

    /// <summary>Notes whether a row is hidden from the caller, for an answer that does not visit all.</summary>
    internal void NoteHidden()
    {
        if (Catalog.Viewer is not { HasHidden: false } viewer || (Kind == RowKind.Node && viewer.Rights.NodeReadAll))
            return;
        if (Node is null && s_hiddenOn.TryGetValue(viewer.Rights, out string? likely) && FindHidden(viewer, likely) is not null)
            return;
        if (FindHidden(viewer, Node) is { } hidden)
            s_hiddenOn.AddOrUpdate(viewer.Rights, hidden.NodeName);
    }

    /// <summary>Decodes the rows that the caller may read.</summary>
    internal IEnumerable<T> Records<T>() where T : class => Rows().Select(static row => row.Decode<T>());

    private LazyRow? FindHidden(Visibility viewer, string? node)
    {
        LazyRow? joined = null;
        IEnumerable<LazyRow> suspects = node is null && Service is null && !IsOfFailing && viewer.Rights.NodeReadAll
            ? HiddenServices.In(Catalog, viewer.Rights).SelectMany(name => Candidates(node: null, name))
            : Candidates(node, Service);
        return suspects.FirstOrDefault(row => !Shows(row, ref joined) && viewer.HasHidden);
    }

    /// <summary>The order of the tests decides which rows count as hidden.</summary>
    private bool Shows(LazyRow row, ref LazyRow? joined)
    {
        if (!Covers(row) || !row.IsVisible() || (OnlyOfInstances && !row.IsOfInstance))
            return false;
        if (!WithNodes)
            return true;
        bool hasNode = ((IndexedRow)row).JoinNode((IndexedRow?)joined);
        joined = row;
        return hasNode;
    }

    private bool Covers(LazyRow row) => Kind != RowKind.Check
        || ((State is null || State.Equals(row.Status, StringComparison.OrdinalIgnoreCase))
            && (Service is null || (row.ServiceName is { Length: > 0 } name && CatalogBatch.IsSameName(name, Service))));

    private IEnumerable<LazyRow> Candidates(string? node, string? service)
    {
        RowKeeping keeping = node is null && service is null && !IsOfFailing ? RowKeeping.Nothing : RowKeeping.Record;
        return Kind switch
        {
            RowKind.Node => IndexedRow.Nodes(Catalog, node, service),
            RowKind.Service => IndexedRow.Services(Catalog, node, service, keeping),
            _ => IndexedRow.In(Catalog, Kind, IndexOfChecks(node, service), node, service: null, keeping),
        };
    }

    private OrderedIndex<long> IndexOfChecks(string? node, string? service)
    {
        OrderedIndex<long> table = IsOfFailing ? Catalog.CheckTable.Failing : Catalog.CheckTable.ByNode;
        // A large service has more instances than the whole catalog has failing checks.
        if (service is null || (IsOfFailing && IndexedRow.Services(Catalog, node, service, RowKeeping.Nothing).Skip(table.Count).Any()))
            return table;
        return IndexedRow.ChecksAround(Catalog, node, service);
    }
}
