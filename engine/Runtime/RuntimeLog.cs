using Microsoft.Extensions.Logging;
using Praetor.Core.Consensus;

namespace Praetor.Runtime;

/// <summary>Log events of the server loops.</summary>
internal static partial class RuntimeLog
{
    [LoggerMessage(100, LogLevel.Information, "recovered: snapshot_index={SnapshotIndex} last_index={LastIndex} term={Term}")]
    public static partial void Recovered(ILogger logger, long snapshotIndex, long lastIndex, long term);

    [LoggerMessage(101, LogLevel.Information, "entering {Role} state: term={Term}")]
    public static partial void RoleChanged(ILogger logger, RaftRole role, long term);

    [LoggerMessage(120, LogLevel.Warning, "heartbeat timeout reached, starting election: last-leader-addr={Address} last-leader-id={Id}")]
    public static partial void LeaderSilent(ILogger logger, string address, string id);

    [LoggerMessage(102, LogLevel.Information, "snapshot complete up to: index={Index}")]
    public static partial void SnapshotTaken(ILogger logger, long index);

    [LoggerMessage(118, LogLevel.Error, "failed to take snapshot, trying again later: error={Error}")]
    public static partial void SnapshotFailed(ILogger logger, string error);

    [LoggerMessage(110, LogLevel.Error, "failed to compact the log, trying again after the next snapshot: error={Error}")]
    public static partial void CompactionFailed(ILogger logger, string error);

    [LoggerMessage(119, LogLevel.Warning, "the vote file is empty, missing or older than the log; this server is the only voter and goes on: path={Path}")]
    public static partial void VoteLost(ILogger logger, string path);

    [LoggerMessage(121, LogLevel.Error, "the last write to the log or the vote file is damaged and was dropped; this server is the only "
        + "voter and goes on, so an acknowledged write may be lost. Check the disk: last_index={LastIndex}")]
    public static partial void WritesLost(ILogger logger, long lastIndex);

    [LoggerMessage(122, LogLevel.Warning, "this server has lost data, and counts for no majority until a leader has caught it up: {Cause}")]
    public static partial void Recovering(ILogger logger, string cause);

    [LoggerMessage(123, LogLevel.Information, "caught up, this server now counts for majorities: last_index={LastIndex}")]
    public static partial void CaughtUp(ILogger logger, long lastIndex);

    [LoggerMessage(124, LogLevel.Warning, "a follower has lost entries that it had acknowledged, sending them again. Check its disk: "
        + "id={Id} address={Address} acknowledged={Acknowledged}")]
    public static partial void FollowerLostEntries(ILogger logger, string id, string address, long acknowledged);

    [LoggerMessage(125, LogLevel.Error, "the newest snapshot cannot be used, taking a new one. Check the disk: error={Error}")]
    public static partial void SnapshotReplaced(ILogger logger, string error);

    [LoggerMessage(126, LogLevel.Error, "a snapshot is set aside, the older one and the log replace it. Check the disk: error={Error}")]
    public static partial void SnapshotSetAside(ILogger logger, string error);

    [LoggerMessage(103, LogLevel.Critical, "server loop died, stopping")]
    public static partial void LoopDied(ILogger logger, Exception cause);

    [LoggerMessage(104, LogLevel.Warning, "leadership given up: {Reason}")]
    public static partial void SteppedDown(ILogger logger, string reason);

    [LoggerMessage(105, LogLevel.Error, "a message that the protocol forbids was dropped: {Violation}")]
    public static partial void Violated(ILogger logger, string violation);

    [LoggerMessage(109, LogLevel.Error, "Messages of server {From} are dropped: it belongs to another cluster, and clusters are "
        + "never merged. To move it here, stop it, move its data directory away (it may be the last copy of that cluster), and start it "
        + "without bootstrap. One with -dev has neither: start it again with -join, which drops its data")]
    public static partial void ForeignServer(ILogger logger, string from);

    [LoggerMessage(106, LogLevel.Information, "snapshot received: index={Index} from={From}")]
    public static partial void SnapshotReceived(ILogger logger, long index, string from);

    [LoggerMessage(127, LogLevel.Warning, "a snapshot was sent in vain: the writes since then are more than the log keeps, so it is sent "
        + "again. The follower's network or disk is too slow for the rate of writes: id={Id} address={Address}")]
    public static partial void SnapshotInVain(ILogger logger, string id, string address);

    [LoggerMessage(128, LogLevel.Information, "the old state is released to make room for the leader's snapshot, requests wait until it "
        + "is loaded: bytes={Bytes}")]
    public static partial void StateReleased(ILogger logger, long bytes);

    [LoggerMessage(129, LogLevel.Warning, "a slow request still holds the old state, so the leader's snapshot may lack memory")]
    public static partial void StateStillRead(ILogger logger);

    [LoggerMessage(107, LogLevel.Warning, "failed to send snapshot: to={To} error={Error}")]
    public static partial void SnapshotNotSent(ILogger logger, string to, string error);
}
