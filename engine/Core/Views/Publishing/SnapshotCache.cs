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
/// Lets agents that arrive at about the same time share their snapshots. It is emptied when it is full, and once a minute. Not thread-safe.
/// </summary>
internal sealed class SnapshotCache(int shards)
{
    private const int MaxBytes = 128 * 1024 * 1024;
    private const int EntryBytes = 512;
    private const int KeptMs = 60_000;

    private Dictionary<Feed, Snapshot> _snapshots = [];
    private long _bytes;
    private long _emptiedAtMs;

    /// <summary>Returns the snapshot of a feed's present version, or null.</summary>
    public Snapshot? Find(Feed feed) => _snapshots.GetValueOrDefault(feed) is { } kept && kept.Version == feed.Version ? kept : null;

    public void Keep(Feed feed, Snapshot snapshot)
    {
        if (_snapshots.Remove(feed, out Snapshot? older))
            _bytes -= EntryBytes + older.Rows.Length;
        if (_bytes + snapshot.Rows.Length > MaxBytes / Math.Min(shards, 2))
            (_snapshots, _bytes) = ([], 0);
        _snapshots[feed] = snapshot;
        _bytes += EntryBytes + snapshot.Rows.Length;
    }

    public void Tick(long nowMs)
    {
        if (nowMs - _emptiedAtMs >= KeptMs)
            (_snapshots, _bytes, _emptiedAtMs) = ([], 0, nowMs);
    }
}
