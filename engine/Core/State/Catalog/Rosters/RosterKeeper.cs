using Praetor.Core.Acl;
using Praetor.Core.Caching;
using Praetor.Core.Mvcc;

namespace Praetor.Core.State.Catalog.Rosters;

/// <summary>
/// Keeps the newest roster of a service that is read. All versions of its group share this object, so old roots hold no roster. One reader
/// builds at a time, and the others take its result. Thread-safe.
/// </summary>
internal sealed class RosterKeeper : ReadCache
{
    /// <summary>So many instances can be compared on an event loop.</summary>
    public const int FewInstances = 64;

    /// <summary>One change is noted for so many instances. After more, comparing all costs little for each.</summary>
    private const int InstancesForChange = 8;

    /// <summary>Most tokens with rules for single nodes whose part of the service is kept.</summary>
    private const int MaxViewers = 8;

    private readonly Lock _building = new();
    private readonly DerivedAnswers _carried = new();
    private volatile Built? _newest;
    private volatile VisibleRoster[] _visible = [];
    private volatile bool _isInLongBuild;

    /// <summary>Returns the roster of a group if it is built.</summary>
    public Roster? Find(ServiceGroup group)
    {
        NoteUse();
        return _newest is { } newest && newest.Group == group ? newest.Roster : null;
    }

    /// <summary>True if <see cref="RosterOf"/> would neither work nor wait for long.</summary>
    public bool IsQuick(ServiceGroup group, OrderedIndex<long> members) =>
        Find(group) is not null || (!_isInLongBuild && IsShort(ChangesBetween(_newest, group), group, members));

    /// <summary>Returns the roster of a group of these tables.</summary>
    public Roster RosterOf(ServiceGroup group, CatalogTables tables, OrderedIndex<long> members)
    {
        if (Find(group) is { } found)
            return found;
        lock (_building)
        {
            Built? before = _newest;
            if (before?.Group == group)
                return before.Roster;
            Roster roster = group.Released ?? Build(before, group, tables, members);
            if (group.Index < before?.Group.Index)
                return group.Released = roster;
            group.NoteChanges(roster.Count / InstancesForChange);
            before?.Release();
            _newest = new Built(group, roster);
            tables.Budget.Keep(this, roster.Bytes);
            return roster;
        }
    }

    /// <summary>Returns what keeps the part that some rights show.</summary>
    public VisibleRoster VisibleTo(Authorizer rights)
    {
        VisibleRoster[] known = _visible;
        foreach (VisibleRoster each in known)
        {
            if (each.IsFor(rights))
                return each;
        }

        if (known.Length == MaxViewers)
            known[0].Evict();
        // If two readers add at once, one part is made again later.
        var added = new VisibleRoster(rights);
        _visible = [.. known.AsSpan(known.Length == MaxViewers ? 1 : 0), added];
        return added;
    }

    protected override void Drop()
    {
        Interlocked.Exchange(ref _newest, null)?.Evict();
        _carried.Evict();
        foreach (VisibleRoster each in Interlocked.Exchange(ref _visible, []))
            each.Evict();
    }

    private static List<InstanceChange>? ChangesBetween(Built? built, ServiceGroup group) => built is null ? null
        : group.LastChange?.Since(built.Group.LastChange) ?? built.Group.LastChange?.Since(group.LastChange);

    private static bool IsShort(List<InstanceChange>? changes, ServiceGroup group, OrderedIndex<long> members)
    {
        if (changes is not null)
            return changes.Count <= FewInstances;
        int count = 0;
        foreach ((_, _) in members.Scan(CatalogKey.Below(group.Name)))
        {
            if (++count > FewInstances)
                return false;
        }

        return true;
    }

    private Roster Build(Built? before, ServiceGroup group, CatalogTables tables, OrderedIndex<long> members)
    {
        List<InstanceChange>? changes = ChangesBetween(before, group);
        _isInLongBuild = !IsShort(changes, group, members);
        try
        {
            // Without room for the changes during a long build, the next one would be long, too.
            if (_isInLongBuild)
                group.NoteChanges(Math.Max(FewInstances, (before?.Roster.Count ?? 0) / InstancesForChange));
            return new RosterUpdate(tables, members, group.Name, before?.Roster ?? Roster.Empty).Run(changes, _carried);
        }
        finally
        {
            _isInLongBuild = false;
        }
    }

    private sealed record Built(ServiceGroup Group, Roster Roster)
    {
        /// <summary>Leaves the roster to its present readers. Others of the same group still find it while one of them holds it.</summary>
        public void Release()
        {
            Group.Released = Roster;
            Group.LastChange?.ForgetEarlier();
            Roster.Derived.Release();
        }

        public void Evict()
        {
            Release();
            Roster.Derived.Evict();
        }
    }
}
