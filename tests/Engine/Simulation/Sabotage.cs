namespace Praetor.Tests.Simulation;

/// <summary>Faults that the product must not have. The simulation must detect each of them.</summary>
public enum Sabotage
{
    None,

    /// <summary>Term and vote are reported durable but are not.</summary>
    VoteNotPersisted,

    /// <summary>Writes are reported durable too early.</summary>
    AckedBeforeSync,

    /// <summary>Conflicting entries stay on disk.</summary>
    TruncationLost,

    /// <summary>A crash loses a synced entry.</summary>
    SyncedEntryLost,

    /// <summary>Entries are applied when durable on this server instead of when committed.</summary>
    AppliedBeforeCommit,

    /// <summary>A leader answers reads without confirming its leadership.</summary>
    ReadWithoutQuorum,

    /// <summary>A leader relies on its lease for too long.</summary>
    LeaseTooLong,

    /// <summary>A leader relies on its own lease time and ignores the promises of others.</summary>
    OwnLeaseTrusted,

    /// <summary>Clocks differ more than the lease allows for.</summary>
    ClocksBeyondBound,

    /// <summary>A follower answers default reads from its local state.</summary>
    StaleReadAsDefault,

    /// <summary>A leader reads, and reports to followers, the applied index instead of the committed one.</summary>
    AppliedTakenForCommitted,

    /// <summary>Writers and other servers learn of a commit before the leader's readers.</summary>
    ToldBeforePublished,

    /// <summary>A leader relies on its lease before it knows all entries that its predecessors committed.</summary>
    TermStartIgnored,

    /// <summary>A follower's reads share an answer to a request that is older than they are.</summary>
    AnswerOlderThanQuestion,

    /// <summary>A write covered by a snapshot is reported to its client as not written.</summary>
    CoveredTakenForDropped,

    /// <summary>All clusters have the same id.</summary>
    IdentityIgnored,

    /// <summary>A retried write is applied twice.</summary>
    AppliedTwice,

    /// <summary>Snapshots lack the newest command.</summary>
    SnapshotTooOld,

    /// <summary>A server keeps the rights of tokens when access control changes.</summary>
    CallersKept,

    /// <summary>A server checks no rights for writes that it forwards to the leader.</summary>
    ForwardedUnchecked,

    /// <summary>A server checks rights in an older state than it has applied.</summary>
    OlderRightsChecked,

    /// <summary>Sessions expire too early.</summary>
    SessionsEndEarly,

    /// <summary>A leader that returns continues its old session timers.</summary>
    SessionTimesOutliveTerms,

    /// <summary>A server that wrongly believes to lead renews a session.</summary>
    RenewedByDeposed,

    /// <summary>A session is renewed while it is being ended.</summary>
    RenewedWhileEnding,

    /// <summary>Lock-delays end at once.</summary>
    LockDelayForgotten,

    /// <summary>A leader ignores a follower that refuses what it had acknowledged.</summary>
    LostEntriesIgnored,

    /// <summary>The vote of a server that has lost data counts in full.</summary>
    RecoveringServerVotes,

    /// <summary>A recovery ends with the first message that matches.</summary>
    CaughtUpTooEarly,

    /// <summary>A damaged end of the log is dropped as if it had never been acknowledged.</summary>
    DamageTakenForCrash,

    /// <summary>A leader does not replace its damaged snapshot.</summary>
    DamagedSnapshotKept,

    /// <summary>A leader cuts its log without a look at the followers that catch up.</summary>
    CompactedBehindSnapshot,

    /// <summary>A follower keeps its state while it loads a snapshot, whatever their sizes.</summary>
    OldStateKept,

    /// <summary>A follower keeps in memory all entries that arrive while it loads a snapshot.</summary>
    BacklogKept,

    /// <summary>Only the number of entries makes a snapshot due.</summary>
    SnapshotsByCount,
}
