using Praetor.Core.Ports;

namespace Praetor.Core.Consensus;

/// <summary>Kinds of messages between servers. Wire format: existing values never change.</summary>
public enum RaftMessageKind : byte
{
    /// <summary>Asks whether the receiver would vote for the sender. Changes no state (Raft thesis 9.6).</summary>
    PreVote = 0,

    /// <summary>Answer to <see cref="PreVote"/>.</summary>
    PreVoteReply = 1,

    /// <summary>RequestVote.</summary>
    Vote = 2,

    /// <summary>Answer to <see cref="Vote"/>.</summary>
    VoteReply = 3,

    /// <summary>AppendEntries; without entries it is a heartbeat.</summary>
    Append = 4,

    /// <summary>Answer to <see cref="Append"/>.</summary>
    AppendReply = 5,

    /// <summary>Start an election at once: the leader transfers its leadership (Raft thesis 3.10).</summary>
    TimeoutNow = 6,
}

/// <summary>An entry without its payload; Raft needs no more.</summary>
/// <param name="Term">Term of the leader that created it.</param>
/// <param name="Kind">Type of its payload.</param>
/// <param name="SizeBytes">Length of its payload.</param>
/// <param name="Servers">The configuration in the entry, for <see cref="LogEntryKind.Configuration"/>.</param>
public readonly record struct EntryShape(long Term, LogEntryKind Kind, int SizeBytes, ClusterConfiguration? Servers = null);

/// <summary>One Raft message. The shell adds the payloads of the entries when sending and removes them when receiving.</summary>
/// <param name="Kind">Type of the message.</param>
/// <param name="From">Id of the sender.</param>
/// <param name="To">Id of the receiver.</param>
/// <param name="Term">Term of the sender. In a <see cref="RaftMessageKind.PreVote"/> and a granted answer to it: the term of the possible
/// election.</param>
public readonly record struct RaftMessage(RaftMessageKind Kind, string From, string To, long Term)
{
    /// <summary>
    /// Vote: last index of the candidate. Append: index before the first entry. AppendReply: last durable index that matches the leader's
    /// log or, if refused, the index to continue at.
    /// </summary>
    public long Index { get; init; }

    /// <summary>
    /// Vote: term of the candidate's last entry. Append: term of the entry at <see cref="Index"/>. Refused AppendReply: term of the
    /// conflicting entry, or 0 without one.
    /// </summary>
    public long LogTerm { get; init; }

    /// <summary>Append: the leader's commit index.</summary>
    public long CommitIndex { get; init; }

    /// <summary>
    /// Append: the leader's heartbeat round, which the answer repeats. It proves that the sender still led after the round began.
    /// </summary>
    public long Round { get; init; }

    /// <summary>
    /// AppendReply: time in milliseconds for which the sender votes for no other leader, counted from the arrival of the answered message.
    /// 0 promises nothing.
    /// </summary>
    public long PromiseMs { get; init; }

    /// <summary>Id of the sender's cluster, as verified by its connection; empty if it has none. Not part of the wire format.</summary>
    public string ClusterId { get; init; } = "";

    /// <summary>Answers: true if the request was granted.</summary>
    public bool IsGranted { get; init; }

    /// <summary>Answers: the faults of the sender.</summary>
    public ServerFaults Faults { get; init; }

    /// <summary>AppendReply: true if the sender is about to stop, and asks to give up its vote.</summary>
    public bool IsLeaving { get; init; }

    /// <summary>AppendReply: true if the sender has found that a majority cannot call the leader (<see cref="CallRule"/>).</summary>
    public bool BlamesLeader { get; init; }

    /// <summary>Append: what the leader knows of the receiver's disk.</summary>
    public DiskVerdict Verdict { get; init; }

    /// <summary>True for answers.</summary>
    public bool IsReply => Kind is RaftMessageKind.PreVoteReply or RaftMessageKind.VoteReply or RaftMessageKind.AppendReply;

    /// <summary>Votes: true if the leader itself requested this election. The receiver then votes although the leader is alive.</summary>
    public bool IsTransfer { get; init; }

    /// <summary>Append: number of entries after <see cref="Index"/>.</summary>
    public int Count { get; init; }

    /// <summary>
    /// Append, received: the entries, valid only during the step. Empty in messages that the core sends, as the shell has the entries.
    /// </summary>
    public ReadOnlyMemory<EntryShape> Entries { get; init; }
}
