using Praetor.Core.Codec;

namespace Praetor.Core.Consensus;

/// <summary>Why a server that answers is not healthy. Wire format: existing values never change.</summary>
[Flags]
public enum ServerFaults : byte
{
    /// <summary>It works.</summary>
    None = 0,

    /// <summary>Its disk is new or has lost data, and no leader has caught it up yet. It counts for no majority.</summary>
    Recovering = 1,

    /// <summary>It has entries to store or to apply, and has made no progress for <see cref="Raft.NoProgressMs"/>.</summary>
    NotAdvancing = 2,

    /// <summary>Its last snapshot failed.</summary>
    SnapshotsFail = 4,

    /// <summary>It has lacked entries for <see cref="Raft.FarBehindMs"/>, and has not caught up since. Only a leader sees this.</summary>
    FarBehind = 8,

    /// <summary>Its state differs from that of the majority: <see cref="Raft.IsSetAside"/>.</summary>
    SetAside = 16,
}

/// <summary>The faults of the server with this id.</summary>
public sealed record FaultReport([Field(1)] string Id, [Field(2)] ServerFaults Faults);

/// <summary>What a leader tells a follower about its disk. Wire format: existing values never change.</summary>
public enum DiskVerdict : byte
{
    /// <summary>The leader's release gives no verdicts.</summary>
    Unknown = 0,

    /// <summary>Nothing changes.</summary>
    None = 1,

    /// <summary>The follower lacks entries that it had acknowledged.</summary>
    Lost = 2,

    /// <summary>If the follower's log matches this message, it again has all that it ever promised.</summary>
    CaughtUp = 3,
}
