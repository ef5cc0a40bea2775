using Praetor.Core.Consensus;

namespace Praetor.Runtime.Consensus;

/// <summary>Conditions for taking a snapshot.</summary>
/// <param name="MinEntries">The operator's number of entries between two snapshots; null to go by bytes.</param>
/// <param name="IntervalMs">The operator's least time between two snapshots, in milliseconds. Optional.</param>
/// <param name="MinLogBytes">A log below this size waits for the usual number of entries and the usual interval.</param>
public sealed record SnapshotOptions(long? MinEntries = null, long? IntervalMs = null, long MinLogBytes = 16 * 1024 * 1024)
{
    /// <summary>Consul's default of <c>raft_snapshot_threshold</c>.</summary>
    public const int UsualEntries = 16_384;

    /// <summary>Consul's default of <c>raft_snapshot_interval</c>.</summary>
    public const int UsualIntervalMs = 30_000;
}

/// <summary>A snapshot that exists.</summary>
/// <param name="Bytes">Its length, uncompressed.</param>
/// <param name="Weight">Any measure of its state that is cheap to take again. It tells how much of the state was deleted since.</param>
internal sealed record SnapshotSize(long Bytes, long Weight);

/// <summary>Decides when a snapshot is due. Has no threads and no clock, so the simulator in tests can use it. Not thread-safe.</summary>
internal sealed class SnapshotSchedule
{
    /// <summary>
    /// A snapshot is due when it frees this part of the last one's size. The state grows by about the log at most, so a byte of log costs
    /// five bytes of snapshot at most. A larger part would only make a restart replay more.
    /// </summary>
    private const int Parts = 4;

    private long _entries;

    /// <summary>Size of the log since the last snapshot began.</summary>
    public long LogBytes { get; private set; }

    /// <summary>When the last snapshot began.</summary>
    public long BegunMs { get; private set; }

    /// <summary>Counts applied entries.</summary>
    public void Add(long entries, long payloadBytes)
    {
        _entries += entries;
        LogBytes += payloadBytes + (entries * LogMetadata.EntryHeaderBytes);
    }

    /// <summary>Notes that a snapshot covers all counted entries.</summary>
    public void Restart(long nowMs) => (_entries, LogBytes, BegunMs) = (0, 0, nowMs);

    /// <summary>True if a snapshot should follow <paramref name="last"/>, now that the state has this weight.</summary>
    public bool IsDue(SnapshotOptions options, SnapshotSize last, long weight, long nowMs)
    {
        long deleted = weight < last.Weight ? (long)(last.Bytes * (1 - ((double)weight / last.Weight))) : 0;
        long freed = LogBytes + deleted, waitedMs = nowMs - BegunMs;
        bool isWorthIt = freed * Parts >= last.Bytes, isUrgent = isWorthIt && freed >= options.MinLogBytes;
        bool hasEntries = options.MinEntries is { } least
            ? _entries >= least
            : isUrgent || (isWorthIt && _entries >= SnapshotOptions.UsualEntries);
        return hasEntries && (options.IntervalMs is { } ms ? waitedMs >= ms : isUrgent || waitedMs >= SnapshotOptions.UsualIntervalMs);
    }
}
