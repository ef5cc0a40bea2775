using Praetor.Core.Caching;
using Praetor.Core.Memory;

namespace Praetor.Core.Views.Publishing;

/// <summary>All rows of a feed as they travel.</summary>
/// <param name="Version">The version of the feed that they belong to.</param>
/// <param name="Count">Number of rows.</param>
/// <param name="Rows">Key and value of each.</param>
internal sealed record Snapshot(long Version, int Count, byte[] Rows)
{
    public static Snapshot Empty { get; } = new(0, 0, []);
}

/// <summary>
/// Lets agents that arrive at about the same time share their snapshots. It is emptied when it is full, once a minute, and by the budget.
/// Not thread-safe otherwise.
/// </summary>
internal sealed class SnapshotCache(int shards) : ReadCache
{
    private const int EntryBytes = 512;
    private const int KeptMs = 60_000;

    private volatile Dictionary<Feed, Snapshot> _snapshots = [];
    private long _bytes;
    private long _emptiedAtMs;

    /// <summary>Returns the snapshot of a feed's present version, or null.</summary>
    public Snapshot? Find(Feed feed) => _snapshots.GetValueOrDefault(feed) is { } kept && kept.Version == feed.Version ? kept : null;

    public void Keep(Feed feed, Snapshot snapshot)
    {
        ReadBudget budget = MemoryLedger.OfProcess.Reads;
        Dictionary<Feed, Snapshot> kept = _snapshots;
        if (kept.Remove(feed, out Snapshot? older))
            _bytes -= EntryBytes + older.Rows.Length;
        if (kept.Count == 0 || _bytes + snapshot.Rows.Length > budget.MaxBytes / 2 / Math.Min(shards, 2))
            (kept, _bytes) = ([], 0);
        kept[feed] = snapshot;
        _snapshots = kept;
        _bytes += EntryBytes + snapshot.Rows.Length;
        budget.TryKeep(this, _bytes);
        NoteUse();
    }

    public void Tick(long nowMs)
    {
        if (nowMs - _emptiedAtMs < KeptMs)
            return;
        _emptiedAtMs = nowMs;
        Evict();
    }

    protected override void Drop() => _snapshots = [];
}
