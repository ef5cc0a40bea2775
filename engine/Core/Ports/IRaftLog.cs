namespace Praetor.Core.Ports;

/// <summary>Content of a log entry. Stored on disk: existing values never change.</summary>
public enum LogEntryKind : byte
{
    /// <summary>A state machine command; the payload starts with its command kind.</summary>
    Command = 0,

    /// <summary>An empty entry that a new leader appends to commit older ones (Raft 5.4.2, section 8).</summary>
    NoOp = 1,

    /// <summary>A configuration; the payload is its encoding.</summary>
    Configuration = 2,
}

/// <summary>
/// One entry of the replicated log. <paramref name="Payload"/> is only valid during the call that receives it, unless the callee documents
/// otherwise.
/// </summary>
/// <param name="Index">Position in the log, from 1.</param>
/// <param name="Term">Term of the leader that created the entry.</param>
/// <param name="Kind">Type of the payload.</param>
/// <param name="Payload">The command bytes, unchanged from proposal to disk to apply.</param>
public readonly record struct LogEntry(long Index, long Term, LogEntryKind Kind, ReadOnlyMemory<byte> Payload);

/// <summary>The vote state that Raft must make durable before it answers (Raft figure 2, persistent state).</summary>
/// <param name="Term">Latest term seen.</param>
/// <param name="VotedFor">Id of the candidate voted for in <paramref name="Term"/>; null if none.</param>
public readonly record struct HardState(long Term, string? VotedFor)
{
    /// <summary>True from a loss of data until a leader has caught this server up.</summary>
    public bool IsRecovering { get; init; }
}

/// <summary>
/// The durable log and vote. Only one thread may call at a time, and every method blocks until its effect is durable. After an
/// <see cref="IOException"/> the log is unreliable, and the caller must stop the server.
/// </summary>
public interface IRaftLog : IDisposable
{
    /// <summary>Index of the oldest entry; <see cref="LastIndex"/> + 1 if the log is empty.</summary>
    long FirstIndex { get; }

    /// <summary>Index of the newest entry. If all entries were compacted, the compacted index; 0 in a new log.</summary>
    long LastIndex { get; }

    /// <summary>The last saved term and vote; default in a new log.</summary>
    HardState HardState { get; }

    /// <summary>Location of the vote, for messages to operators.</summary>
    string VotePlace => "memory";

    /// <summary>
    /// True if opening dropped a last batch or vote whose damage no crash explains. It stays true, also across restarts, until the next
    /// <see cref="SaveHardState"/>.
    /// </summary>
    bool HasLostWrites => false;

    /// <summary>Makes term and vote durable.</summary>
    void SaveHardState(HardState state);

    /// <summary>
    /// Appends a batch, which must start at <see cref="LastIndex"/> + 1, and syncs once. After a crash, a batch is either complete or
    /// missing with all later ones.
    /// </summary>
    void Append(ReadOnlySpan<LogEntry> batch);

    /// <summary>Removes all entries from <paramref name="fromIndex"/> on, because they conflict with the leader's.</summary>
    void TruncateSuffix(long fromIndex);

    /// <summary>
    /// Removes entries up to and including <paramref name="throughIndex"/>. Some may remain, because only whole segments are removed. An
    /// <see cref="IOException"/> is harmless here: the entries are removed next time.
    /// </summary>
    void CompactPrefix(long throughIndex);

    /// <summary>Removes all entries and continues after <paramref name="index"/>, because a snapshot has replaced them.</summary>
    void Reset(long index);

    /// <summary>
    /// Reads entries in order, beginning with <paramref name="fromIndex"/>, up to <paramref name="maxBytes"/> of payload, but at least one.
    /// The payloads are copies. May be called while another thread appends.
    /// </summary>
    IReadOnlyList<LogEntry> Read(long fromIndex, int maxBytes);

    /// <summary>Visits all entries in order. Payloads are only valid during the visit. Call it only before the first append.</summary>
    void Walk(Action<LogEntry> visit);

    /// <summary>Size on disk; 0 in memory.</summary>
    long SizeBytes { get; }
}
