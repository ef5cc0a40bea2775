using Praetor.Core.State;
using Praetor.Core.State.Leases;

namespace Praetor.Runtime.Leases;

/// <summary>
/// Decides which leases are over (leases 1.3). It keeps nothing per lease, only marks of when the state had reached an index. Pure: times are passed in,
/// from one clock with any origin. Not thread-safe.
/// </summary>
internal sealed class LeaseClock
{
    /// <summary>Leases that end in one log entry. Other writes wait behind it for a few milliseconds.</summary>
    public const int BatchSize = 512;

    /// <summary>Thinning leaves fewer marks than this, even in a term of many years.</summary>
    public const int MaxMarks = 4096;

    private readonly List<Mark> _marks = [];
    private long? _term;
    private string _restore = "";

    /// <summary>Number of marks.</summary>
    public int Marks => _marks.Count;

    /// <summary>Notes the time of a state, and returns the command that ends the next leases; null if none is over.</summary>
    /// <param name="term">The term in which this server leads, or null.</param>
    /// <param name="root">The state.</param>
    /// <param name="now">Read after <paramref name="root"/>, so that no renewal in it is younger.</param>
    public ExpireLeases? Look(long? term, StateRoot root, TimeSpan now)
    {
        // Owners cannot renew without a leader, or while their objects are in an archive. They get their whole time again.
        if (term != _term || root.LastRestore != _restore)
            _marks.Clear();
        (_term, _restore) = (term, root.LastRestore);
        if (term is null || root.Leases.Count == 0)
            return null;
        if (_marks.Count == 0 || _marks[^1].Index != root.ClientIndex)
            _marks.Add(new Mark(root.ClientIndex, now));
        if (_marks.Count > MaxMarks)
            Thin(now);

        var due = new List<Lease>();
        int mark = _marks.Count - 1;
        for (int ttlMs = 0; mark >= 0 && root.Leases.QueueAfter(ttlMs) is { } oldest; ttlMs = oldest.TtlMs)
        {
            while (mark >= 0 && (now - _marks[mark].At).TotalMilliseconds < oldest.TtlMs)
                mark--;
            if (mark >= 0 && oldest.Renewed <= _marks[mark].Index)
                due.Add(oldest with { Renewed = _marks[mark].Index });
        }

        return due.Count == 0 ? null : new ExpireLeases(_restore, BatchSize, [.. due]);
    }

    /// <summary>Drops marks where that leaves a gap of at most 1 % of their age. Their renewals then count from the next mark, which is later.</summary>
    private void Thin(TimeSpan now)
    {
        int kept = 1;
        for (int i = 1; i < _marks.Count; i++)
        {
            if (i + 1 == _marks.Count || _marks[i + 1].At - _marks[kept - 1].At > (now - _marks[i + 1].At) / 100)
                _marks[kept++] = _marks[i];
        }

        _marks.RemoveRange(kept, _marks.Count - kept);
    }

    private sealed record Mark(long Index, TimeSpan At);
}
