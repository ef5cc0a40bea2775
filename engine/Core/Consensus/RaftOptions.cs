namespace Praetor.Core.Consensus;

/// <summary>Settings of Raft. Times are in milliseconds. <see cref="LeaseMs"/> must not exceed <see cref="ElectionTimeoutMs"/>.</summary>
/// <param name="ElectionTimeoutMs">A follower without contact to a leader for one to two times this long starts an election. A leader
/// without contact to a majority for this long steps down.</param>
/// <param name="LeaseMs">After contact with its leader, a server promises not to vote for another one for this long. A leader relies on
/// nine tenths of the shortest promise it got, and of this value.</param>
/// <param name="HeartbeatMs">Interval of heartbeat rounds.</param>
/// <param name="TrailingEntries">Entries kept in the log after a snapshot, for followers that are slightly behind.</param>
/// <param name="MaxAppendBytes">Maximum payload of one AppendEntries message; a larger entry is sent alone.</param>
/// <param name="MaxInFlight">Maximum number of unanswered AppendEntries messages to one follower.</param>
/// <param name="DiskStallMs">A leader whose disk does not answer for this long hands over, if those of the others do.</param>
/// <param name="PreVote">Ask whether an election could be won before starting it (Raft thesis 9.6).</param>
/// <param name="LongestLeaseMs">After its start a server does not vote for this long. Before the restart it may have promised this much
/// under other options.</param>
public sealed record RaftOptions(int ElectionTimeoutMs = 600, int LeaseMs = 500, int HeartbeatMs = 100, long TrailingEntries = 10_240, int MaxAppendBytes = 512 * 1024,
    int MaxInFlight = 8, int DiskStallMs = 2000, bool PreVote = true, int LongestLeaseMs = 0)
{
    /// <summary>Most bytes of the <see cref="TrailingEntries"/>.</summary>
    public long TrailingBytes { get; init; } = 8 << 20;

    /// <summary>For a follower that catches up, a leader keeps as many bytes of entries as its snapshot has, and this many more.</summary>
    public long CatchUpBytes { get; init; } = 64 << 20;
}
