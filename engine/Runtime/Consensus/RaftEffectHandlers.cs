using Praetor.Core.Consensus;
using Praetor.Core.Ports;

namespace Praetor.Runtime.Consensus;

/// <summary>
/// Receivers of Raft's effects. Called on the thread that is running the Raft step, possibly a request thread. Must not block.
/// </summary>
internal sealed record RaftEffectHandlers
{
    /// <summary>Writes the log.</summary>
    public required LogWriter Log { get; init; }

    /// <summary>Applies committed entries.</summary>
    public required ApplyLoop Apply { get; init; }

    /// <summary>Connections to the other servers; null for a server that is always alone.</summary>
    public required IRaftLinks? Links { get; init; }

    /// <summary>Called when the role, term, leader or configuration has changed.</summary>
    public required Action<Raft> RoleChanged { get; init; }

    /// <summary>Called after each turn, before any client learns of its commits.</summary>
    public required Action<Raft> Turned { get; init; }

    /// <summary>Called with the reason when this leader steps down.</summary>
    public required Action<string> SteppedDown { get; init; }

    /// <summary>Called when another server violates the protocol.</summary>
    public required Action<string> Violated { get; init; }

    /// <summary>Called when a follower lacks entries that it had acknowledged.</summary>
    public required Action<LostEntries> Lost { get; init; }

    /// <summary>Called with the id of a follower that could not catch up from its snapshot.</summary>
    public required Action<string> SentInVain { get; init; }

    /// <summary>Called when a server of another cluster has sent a message.</summary>
    public required Action<string> ForeignServer { get; init; }
}

/// <summary>Sends Raft traffic to the other servers. Never blocks; drops messages that cannot be sent.</summary>
internal interface IRaftLinks
{
    /// <summary>Sends a message. The entries are only valid during the call.</summary>
    void Send(in RaftMessage message, ReadOnlySpan<LogEntry> entries);

    /// <summary>Starts to send the newest snapshot. Its end is reported as <see cref="RaftEventKind.SnapshotSent"/>.</summary>
    void SendSnapshot(string serverId, long term);
}
