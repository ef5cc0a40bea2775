using Praetor.Core.State.Catalog.Rosters;
using Praetor.Core.State.Catalog.Rows;

namespace Praetor.Core.State.Catalog;

/// <summary>
/// A name with at least one instance. Replaced when an instance, its node or one of its checks changes. All roots with this object
/// therefore share the same <see cref="Roster"/>, which is built on first use.
/// </summary>
internal sealed class ServiceGroup(string name, long index, long indexWithoutChecks)
{
    private RosterKeeper? _keeper;
    private volatile InstanceChange? _lastChange;
    private WeakReference<Roster>? _released;
    private Summaries? _summaries;

    /// <summary>Name as first registered.</summary>
    public string Name { get; } = name;

    /// <summary>Index of the last change in the group.</summary>
    public long Index { get; } = index;

    /// <summary>As above, but ignores changes of checks.</summary>
    public long IndexWithoutChecks { get; } = indexWithoutChecks;

    /// <summary>Kept by <see cref="CatalogSummaries"/>, and handed on while no instance changes.</summary>
    public ServiceVariant[]? VariantsInOrder { get; set; }

    /// <summary>Of a group of mesh endpoints. Made by its first reader, and handed on while no instance changes.</summary>
    public EndpointSummary? EndpointSummary { get; set; }

    /// <summary>Made by the first reader, and handed on to all later groups.</summary>
    public RosterKeeper Keeper => _keeper ?? Interlocked.CompareExchange(ref _keeper, new(), null) ?? _keeper;

    /// <summary>The change that has made this group; null if changes are not noted.</summary>
    public InstanceChange? LastChange => _lastChange;

    /// <summary>Its roster after the keeper has let go of it, while a reader holds it.</summary>
    public Roster? Released
    {
        get => _released is { } weak && weak.TryGetTarget(out Roster? roster) ? roster : null;
        set => _released = value is null ? null : new(value);
    }

    /// <summary>Returns the group after a change of an instance, or with an empty id of all on a node.</summary>
    public ServiceGroup After(long changed, string node, string serviceId, bool checksOnly) =>
        new(Name, changed, checksOnly ? IndexWithoutChecks : changed)
        {
            VariantsInOrder = checksOnly ? VariantsInOrder : null,
            EndpointSummary = checksOnly ? EndpointSummary : null,
            _keeper = _keeper,
            _lastChange = _lastChange?.Then(node, serviceId),
        };

    /// <summary>Returns the same instances with other indexes.</summary>
    public ServiceGroup At(long changed, long withoutChecks) =>
        new(Name, changed, withoutChecks) { _keeper = _keeper, _lastChange = _lastChange };

    /// <summary>Lets the writer note so many further changes. Only the keeper calls it, under its lock.</summary>
    public void NoteChanges(int room)
    {
        if (room > 0)
            (_lastChange ??= new([], isWholeNode: true)).Room = room;
    }

    /// <summary>Returns the answers that were derived from this group and from its mesh endpoints at an index.</summary>
    public DerivedAnswers SummariesWith(long endpointsIndex) =>
        (_summaries is { } known && known.EndpointsIndex == endpointsIndex ? known : _summaries = new(endpointsIndex, new())).Answers;

    private sealed record Summaries(long EndpointsIndex, DerivedAnswers Answers);
}
