using Praetor.Core.Ports;

namespace Praetor.Core.Consensus;

/// <summary>An entry that was added to the log in memory.</summary>
/// <param name="Index">Index of the entry.</param>
/// <param name="Shape">Term, kind and size.</param>
/// <param name="IsProposed">True if its payload is the next proposal of this step. Otherwise the payload is in the message of this step or
/// in <see cref="EntryShape.Servers"/>, or the entry has none.</param>
public readonly record struct NewEntry(long Index, EntryShape Shape, bool IsProposed);

/// <summary>
/// One write to the log. Execute writes by ascending number, and the parts of each in this order: reset, vote, truncate, append.
/// </summary>
/// <param name="Number">Number to report in <see cref="RaftEvent.Persisted"/>.</param>
public readonly record struct LogWrite(long Number)
{
    /// <summary>Drop the log and continue after this index, because a snapshot has replaced it.</summary>
    public long? ResetTo { get; init; }

    /// <summary>Term and vote to save.</summary>
    public HardState? HardState { get; init; }

    /// <summary>Remove all entries from this index on; they conflict with the leader's.</summary>
    public long? TruncateFrom { get; init; }

    /// <summary>Number of entries in <see cref="RaftEffects.Entries"/> that belong to this write.</summary>
    public int EntryCount { get; init; }
}

/// <summary>A read that may be served.</summary>
/// <param name="Token">Token of the read.</param>
/// <param name="Index">Index that must be applied before reading.</param>
public readonly record struct ReadyRead(long Token, long Index);

/// <summary>A follower lacks entries that it had acknowledged.</summary>
/// <param name="ServerId">The follower.</param>
/// <param name="Acknowledged">The last index that it had acknowledged.</param>
public sealed record LostEntries(string ServerId, long Acknowledged);

/// <summary>
/// Requests of the Raft core to its shell. They accumulate over any number of <see cref="Raft.Step"/> and one <see cref="Raft.Flush"/>. The
/// shell then executes them in any order and clears them. Effects that depend on a disk write are only added after that write was reported.
/// </summary>
public sealed class RaftEffects
{
    /// <summary>Log writes, in order.</summary>
    public List<LogWrite> Writes { get; } = [];

    /// <summary>Entries of <see cref="Writes"/>, in order.</summary>
    public List<NewEntry> Entries { get; } = [];

    /// <summary>Messages to send. They may be lost, duplicated, delayed or reordered.</summary>
    public List<RaftMessage> Messages { get; } = [];

    /// <summary>Servers that need a snapshot. Report the end of each with <see cref="RaftEvent.SnapshotSent"/>.</summary>
    public List<string> Snapshots { get; } = [];

    /// <summary>Servers that got a snapshot in vain, because the log no longer has the entries after it. For the log.</summary>
    public List<string> VainSnapshots { get; } = [];

    /// <summary>Reads that may be served.</summary>
    public List<ReadyRead> Reads { get; } = [];

    /// <summary>True if leadership is lost, so that the waiting reads will not be confirmed.</summary>
    public bool ReadsLost { get; internal set; }

    /// <summary>Reason why proposals of the last step were refused. Either all or none are accepted.</summary>
    public ProposalRefusal Refused { get; internal set; }

    /// <summary>
    /// Answer to <see cref="RaftEvent.ChangeServers"/> or <see cref="RaftEvent.Transfer"/>: the reason of a refusal, or null if the change
    /// has begun.
    /// </summary>
    public string? ChangeRefused { get; internal set; }

    /// <summary>The commit index, if it has advanced.</summary>
    public long? CommitIndex { get; internal set; }

    /// <summary>Restore the state from the newest snapshot, which ends at this index.</summary>
    public long? RestoreThrough { get; internal set; }

    /// <summary>Log entries up to this index may be deleted, because a snapshot covers them.</summary>
    public long? CompactThrough { get; internal set; }

    /// <summary>True if the role, term, leader or configuration has changed, or a recovery has begun or ended.</summary>
    public bool RoleChanged { get; internal set; }

    /// <summary>Reason why this leader stepped down, for the log. Optional.</summary>
    public string? SteppedDown { get; internal set; }

    /// <summary>Description of a message that violated the protocol and was dropped. The sender is faulty or not a server at all.</summary>
    public string? Violation { get; internal set; }

    /// <summary>Id of a server of another cluster whose message was dropped. Optional.</summary>
    public string? ForeignServer { get; internal set; }

    /// <summary>A follower's loss, for the log. Optional.</summary>
    public LostEntries? Loss { get; internal set; }

    /// <summary>Latest time for the next Tick, in milliseconds; null if no timer is needed.</summary>
    public long? NextTickMs { get; internal set; }

    /// <summary>Removes all effects. The shell calls it after executing them.</summary>
    public void Clear()
    {
        Writes.Clear();
        Entries.Clear();
        Messages.Clear();
        Snapshots.Clear();
        VainSnapshots.Clear();
        Reads.Clear();
        ReadsLost = false;
        Refused = ProposalRefusal.None;
        ChangeRefused = null;
        CommitIndex = null;
        RestoreThrough = null;
        CompactThrough = null;
        RoleChanged = false;
        SteppedDown = null;
        Violation = null;
        ForeignServer = null;
        Loss = null;
        NextTickMs = null;
    }
}

/// <summary>Reason why proposals were refused. They are not in the log, so it is safe to retry them on another server.</summary>
public enum ProposalRefusal : byte
{
    /// <summary>They were accepted.</summary>
    None,

    /// <summary>This server is not the leader.</summary>
    NotLeader,

    /// <summary>Leadership is being transferred.</summary>
    Transferring,
}
