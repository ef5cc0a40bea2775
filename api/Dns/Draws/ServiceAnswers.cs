using Praetor.Api.Dns.Answers;
using Praetor.Api.Dns.Names;
using Praetor.Core.Caching;
using Praetor.Core.Mvcc;
using Praetor.Core.State;
using Praetor.Core.State.Catalog;
using Praetor.Core.State.Catalog.Rosters;

namespace Praetor.Api.Dns.Draws;

/// <summary>
/// What DNS keeps for a service, for all loops. It follows the roster by its difference, and holds no row and no root. Of a service that is
/// too large for the budget, it keeps only the <see cref="Outline"/>. Thread-safe; a question without a change before it takes no lock.
/// </summary>
internal sealed class ServiceAnswers(DerivedAnswers home, DnsZone zone) : ReadCache
{
    /// <summary>So many changes may be followed on a loop.</summary>
    private const int FewChanges = 128;

    /// <summary>So many prepared instances may be sorted into a new pool on a loop.</summary>
    private const int FewInstances = 4096;

    /// <summary>So long a loop waits for another that follows a few changes.</summary>
    private const int PatienceMs = 1;

    private readonly Lock _gate = new();
    private volatile Published _published = Published.Nothing;
    private volatile bool _isInLongBuild;
    private volatile InstanceTable? _table = new();
    private Outline _outline;

    /// <summary>While the service is too large: below so many instances, it is prepared again.</summary>
    private int _retryBelow;

    /// <summary>True if the service was too large when it was last asked for.</summary>
    public bool IsTooLarge => _table is null && _published != Published.Nothing;

    /// <summary>Returns what is kept for the service of a roster with instances.</summary>
    public static ServiceAnswers Of(Roster roster, DnsZone zone) =>
        roster.Carried.Find<ServiceAnswers>(zone.Key) ?? roster.Carried.Keep(zone.Key, new ServiceAnswers(roster.Carried, zone));

    /// <summary>Returns the pool for a wish; null if the service is too large, or the work too long for one in a hurry.</summary>
    /// <param name="view">The service.</param>
    /// <param name="wish">The instances that are asked for.</param>
    /// <param name="isInHurry">True on a loop.</param>
    /// <param name="outline">What is known of a service that is too large.</param>
    public Pool? Find(ServiceView view, in Wish wish, bool isInHurry, out Outline outline)
    {
        NoteUse();
        outline = default;
        Published published = _published;
        if (published.Roster == view.Roster.Bare)
        {
            foreach (Pool pool in published.Pools)
            {
                if (pool.Source.Serves(wish))
                    return pool;
            }
        }

        return Build(view, wish, isInHurry, ref outline);
    }

    protected override void Drop()
    {
        if (home.Find<ServiceAnswers>(zone.Key) == this)
            home.Remove(zone.Key);
    }

    private Pool? Build(ServiceView view, in Wish wish, bool isInHurry, ref Outline outline)
    {
        if ((isInHurry && _isInLongBuild) || !_gate.TryEnter(isInHurry ? PatienceMs : Timeout.Infinite))
            return null;
        try
        {
            _isInLongBuild = !isInHurry;
            Pool? pool = Update(view, wish, isInHurry);
            outline = _outline;
            return pool;
        }
        catch
        {
            // Half of a difference fits no roster.
            Reset();
            throw;
        }
        finally
        {
            _isInLongBuild = false;
            _gate.Exit();
        }
    }

    private Pool? Update(ServiceView view, in Wish wish, bool isInHurry)
    {
        if (_table?.IsSparse ?? view.Count < _retryBelow)
            Reset();
        if (_published.Roster == view.Roster.Bare)
        {
            if (_table?.MayHave(wish) == false)
                return Pool.Empty;
        }
        else if (ChangesUpTo(view.Roster, isInHurry) is { } changes)
        {
            Follow(view, changes);
        }
        else
        {
            return null;
        }

        Pool? pool = _table?.MayHave(wish) == false ? Pool.Empty : _table?.PoolOf(wish, !isInHurry || view.Count <= FewInstances);
        long bytes = view.Roster.Bytes;
        _published = new Published(view.Roster.Bare, _table?.Publish(view.Budget, ref bytes) ?? []);
        if (home.Find<ServiceAnswers>(zone.Key) == this)
            view.Budget.TryKeep(this, bytes);
        return pool;
    }

    /// <summary>Null if they are too many.</summary>
    private IEnumerable<IndexDifference<RosterEntry>>? ChangesUpTo(Roster roster, bool isInHurry)
    {
        IEnumerable<IndexDifference<RosterEntry>> changes = roster.ChangesSince(_published.Roster);
        if (!isInHurry)
            return changes;
        List<IndexDifference<RosterEntry>> few = [];
        foreach (IndexDifference<RosterEntry> change in changes)
        {
            if (few.Count == FewChanges)
                return null;
            few.Add(change);
        }

        return few;
    }

    private void Follow(ServiceView view, IEnumerable<IndexDifference<RosterEntry>> changes)
    {
        var preparer = new InstancePreparer(zone);
        foreach ((_, RosterEntry before, RosterEntry after) in changes)
        {
            if (before.EqualsWithoutChecks(after))
            {
                _table?.SetHealth(after, InstanceHealth.Of(view, after));
                continue;
            }

            _table?.Remove(before);
            if (!after.Exists)
                continue;
            InstanceAnswers instance = preparer.Prepare(view, after);
            _outline = _outline.With(instance);
            _table?.Add(after, instance);
            // A table that is being replaced may hold old and new instances at once. Then the next question tries again.
            if (_table is not null && !view.Budget.Fits(view.Roster.Bytes + _table.LeastBytes))
            {
                _table = null;
                _retryBelow = _published.Roster.Count > 0 ? int.MaxValue : view.Count - (view.Count / 8);
            }
        }
    }

    private void Reset()
    {
        _published = Published.Nothing;
        _table = new();
        _outline = default;
    }

    private sealed record Published(Roster Roster, Pool[] Pools)
    {
        public static Published Nothing { get; } = new(Roster.Empty, []);
    }
}
