namespace Praetor.Tests.Simulation.Move;

/// <summary>Faults that the switch must not have, and that the simulation must detect.</summary>
public enum MoveSabotage
{
    None,

    /// <summary>The last snapshot is taken while the fronts hold, and Consul's servers are killed after it.</summary>
    SnapshotBeforeFence,

    /// <summary>The survivor is believed that it leads.</summary>
    NoConfirmingRead,

    /// <summary>Term and voters are not compared with those before the attempt.</summary>
    NoCheckOfTermOrVoters,

    /// <summary>The survivor's voters count although they are not committed.</summary>
    VotersNotCommitted,

    /// <summary>A snapshot counts although the survivor has committed more than it has applied.</summary>
    SnapshotBehindCommit,

    /// <summary>A snapshot counts although the removal of a voter can commit more.</summary>
    QuorumShrinksAfterSnapshot,

    /// <summary>A server forgets its fence when it restarts.</summary>
    FenceNotStored,

    /// <summary>A fenced server that hears nothing for a while starts Consul.</summary>
    FenceTimesOut,

    /// <summary>A datacenter that is ready aborts when it has a new leader or waits too long.</summary>
    ReadyAbortsByItself,

    /// <summary>A new leader leaves the attempt of the former one alone.</summary>
    AttemptOrphaned,

    /// <summary>The survivor answers held reads while other servers of Consul run.</summary>
    ReadsBeforeFreeze,

    /// <summary>A leader passes on the survivor's answer without a consistent read of the move.</summary>
    DeposedLeaderReads,

    /// <summary>A survivor that still leads confirms a renewal from its state, while the session's timer runs on.</summary>
    RenewsWithoutTimer,

    /// <summary>A blocking read that the survivor has confirmed once waits until the hold ends.</summary>
    WatchOutlastsContact,
}
