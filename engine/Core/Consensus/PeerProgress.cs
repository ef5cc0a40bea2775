namespace Praetor.Core.Consensus;

/// <summary>
/// How a leader replicates to a follower (Raft figure 2, nextIndex and matchIndex, with pipelining as in the thesis, 10.2.1).
/// </summary>
internal enum PeerState : byte
{
    /// <summary>The follower's log may differ. Send one empty message at a time.</summary>
    Probe,

    /// <summary>The follower's log matches. Send messages without waiting for answers.</summary>
    Replicate,

    /// <summary>The follower needs a snapshot, which is on its way.</summary>
    Snapshot,
}

/// <summary>A leader's knowledge of another server.</summary>
internal sealed class PeerProgress(string id, bool isVoter, long next, long nowMs)
{
    /// <summary>Maximum pause after a snapshot that could not be sent.</summary>
    private static readonly TimeSpan s_longestSnapshotPause = TimeSpan.FromMinutes(1);

    private readonly Queue<long> _inFlight = new();
    private int _snapshotFailures;
    private long _snapshotDueMs;
    private ServerFaults _reported;
    private long _lostThrough;
    private long _watchedMatch;
    private long _advancedMs = nowMs;
    private long _snapshotIndex;
    private bool _isFarBehind;
    private long _answersSinceMs = nowMs;

    /// <summary>True if a message to it was lost since it last stored an entry, or had all.</summary>
    private bool _hasMissed;

    // An earlier end of the leader's log, and its time. The time that the follower needs to get there is its lag.
    private long _markIndex = next - 1;
    private long _markMs = nowMs;
    private long _lagMs;

    public string Id { get; } = id;

    public bool IsVoter { get; set; } = isVoter;

    public PeerState State { get; private set; }

    /// <summary>The follower's log is durable and matches this one up to this index.</summary>
    public long Match { get; private set; }

    /// <summary>The follower needs the entries after this index, as far as the leader knows. A snapshot on its way counts.</summary>
    public long ContinuesAfter => Math.Max(Match, _snapshotIndex);

    /// <summary>True from the arrival of a snapshot until the follower has caught up.</summary>
    public bool IsAfterSnapshot { get; private set; }

    /// <summary>The leader's heartbeat round when <see cref="Match"/> last rose.</summary>
    public long MatchRound { get; private set; }

    /// <summary>True if the follower reports that it counts for no majority.</summary>
    public bool IsRecovering => (_reported & ServerFaults.Recovering) != 0;

    /// <summary>True if it must not be asked to lead.</summary>
    public bool IsSetAside => (_reported & ServerFaults.SetAside) != 0;

    /// <summary>True while it lacks entries that it had acknowledged to this leader.</summary>
    public bool HasLostEntries => Match < _lostThrough;

    /// <summary>The leader's heartbeat round when the follower's recovery last began or ended.</summary>
    public long RecoveryRound { get; private set; }

    /// <summary>The end of the leader's log at that time.</summary>
    public long RecoveryIndex { get; private set; }

    /// <summary>Next entry to send.</summary>
    public long Next { get; private set; } = next;

    /// <summary>The commit index that was last sent to it.</summary>
    public long CommitSent { get; set; }

    /// <summary>Newest heartbeat round it has answered.</summary>
    public long AckedRound { get; private set; }

    /// <summary>The vote promise in its last answer, in milliseconds.</summary>
    public long PromiseMs { get; private set; }

    /// <summary>Time of its last message.</summary>
    public long LastContactMs { get; private set; } = nowMs;

    /// <summary>Since when its answers say that it is leaving; otherwise null.</summary>
    public long? LeavingSinceMs { get; set; }

    /// <summary>True if its last answer says that a majority cannot call this leader.</summary>
    public bool BlamesLeader { get; set; }

    /// <summary>True while a probe waits for its answer. The next heartbeat clears it, because the probe may be lost.</summary>
    public bool IsProbing { get; set; }

    public bool HasRoom(int maxInFlight) => State switch
    {
        PeerState.Probe => !IsProbing,
        PeerState.Replicate => _inFlight.Count < maxInFlight,
        _ => false,
    };

    public void Sent(long last)
    {
        _inFlight.Enqueue(last);
        Next = last + 1;
    }

    public void Heard(long round, long promiseMs, long nowMs)
    {
        AckedRound = Math.Max(AckedRound, round);
        PromiseMs = promiseMs;
        LastContactMs = nowMs;
    }

    /// <summary>Records the faults in an answer. False for a late answer from before the begin or the end of a recovery.</summary>
    public bool TryReport(ServerFaults faults, long answeredRound, long round, long lastIndex)
    {
        if (((faults ^ _reported) & ServerFaults.Recovering) != 0)
        {
            if (answeredRound <= RecoveryRound)
                return false;
            (RecoveryRound, RecoveryIndex) = (round, lastIndex);
        }

        _reported = faults;
        return true;
    }

    /// <summary>Forgets all that the follower has acknowledged.</summary>
    public void Lost(long round, long lastIndex)
    {
        _lostThrough = Math.Max(_lostThrough, Match);
        (Match, RecoveryRound, RecoveryIndex) = (0, round, lastIndex);
    }

    /// <summary>Called regularly, to find a follower that answers but stores nothing, or too little.</summary>
    public void Watch(long lastIndex, long nowMs, int caughtUpLagMs)
    {
        if (Match >= lastIndex || Match > _watchedMatch)
            _advancedMs = nowMs;
        if (Match >= _markIndex && Match > _watchedMatch)
            _lagMs = nowMs - _markMs;
        _watchedMatch = Match;
        if (Match < _markIndex)
        {
            _isFarBehind |= nowMs - _markMs >= Raft.FarBehindMs;
            return;
        }

        if (Match >= lastIndex || (Match >= _snapshotIndex && nowMs - _markMs < caughtUpLagMs))
            _isFarBehind = IsAfterSnapshot = false;
        (_markIndex, _markMs) = (lastIndex, nowMs);
    }

    /// <summary>How long it takes to store an entry, as exactly as the calls of <see cref="Watch"/> show.</summary>
    public long LagAt(long nowMs) => Match < _markIndex ? Math.Max(_lagMs, nowMs - _markMs) : _lagMs;

    /// <summary>
    /// True if entries get lost on their way to it, and it has stored none for long although its disk is well. A slow link loses
    /// nothing: its connection breaks only when no bytes get through.
    /// </summary>
    public bool IsUnreachedAt(long nowMs) => _hasMissed && State != PeerState.Snapshot && (_reported & ServerFaults.NotAdvancing) == 0
        && nowMs - Math.Max(_advancedMs, _answersSinceMs) >= Raft.NoProgressMs;

    public ServerFaults FaultsAt(long nowMs) => _reported
        | (HasLostEntries ? ServerFaults.Recovering : ServerFaults.None)
        | (_isFarBehind ? ServerFaults.FarBehind : ServerFaults.None)
        | (nowMs - _advancedMs >= Raft.NoProgressMs ? ServerFaults.NotAdvancing : ServerFaults.None);

    /// <summary>Records that the follower's log matches up to an index.</summary>
    public void Matched(long index, long lastIndex, long round)
    {
        _hasMissed &= index <= Match && index < lastIndex;
        if (index > Match)
            (Match, MatchRound) = (index, round);
        while (_inFlight.Count > 0 && _inFlight.Peek() <= Match)
            _inFlight.Dequeue();
        if (State == PeerState.Snapshot)
            return;
        IsProbing = false;
        if (State == PeerState.Probe)
        {
            State = PeerState.Replicate;
            // The answer to a heartbeat from before a snapshot's arrival must not cause another snapshot.
            Next = ContinuesAfter + 1;
        }

        Next = Math.Min(Math.Max(Next, Match + 1), lastIndex + 1);
    }

    /// <summary>Continues at an index after the follower has refused entries.</summary>
    public void Probe(long next)
    {
        State = PeerState.Probe;
        IsProbing = false;
        _hasMissed = true;
        _inFlight.Clear();
        Next = Math.Max(next, Match + 1);
        if (Next <= _snapshotIndex)
            _snapshotIndex = 0;
    }

    /// <summary>True, once, if the log has dropped entries that the follower needs to catch up from its snapshot.</summary>
    public bool TakeVainSnapshot(long baseIndex)
    {
        bool wasInVain = IsAfterSnapshot && _snapshotIndex > 0 && ContinuesAfter < baseIndex;
        IsAfterSnapshot = false;
        return wasInVain;
    }

    /// <summary>
    /// Starts a snapshot, because the log no longer has the entries that the follower needs. False during the pause after a failed
    /// snapshot; the follower then only gets probes.
    /// </summary>
    public bool TryBeginSnapshot(long index, long nowMs)
    {
        if (nowMs < _snapshotDueMs)
        {
            Probe(Match + 1);
            IsProbing = true;
            return false;
        }

        State = PeerState.Snapshot;
        _snapshotIndex = index;
        _inFlight.Clear();
        return true;
    }

    /// <summary>
    /// The follower answers again after a silence. Ends the pause before the next snapshot and makes later pauses short again.
    /// </summary>
    public void CameBack(long nowMs)
    {
        _answersSinceMs = nowMs;
        _snapshotDueMs = 0;
        _snapshotFailures = 0;
    }

    /// <summary>
    /// Records the end of a snapshot. Each failure doubles the pause before the next attempt, because a server may be down for days.
    /// </summary>
    public void SnapshotEnded(long index, bool isOk, long nowMs, int firstPauseMs)
    {
        (_snapshotIndex, IsAfterSnapshot) = (isOk ? index : 0, isOk);
        Probe(ContinuesAfter + 1);
        IsProbing = !isOk;
        _hasMissed = !isOk;
        _snapshotFailures = isOk ? 0 : _snapshotFailures + 1;
        var backoff = new Backoff(TimeSpan.FromMilliseconds(firstPauseMs), s_longestSnapshotPause);
        _snapshotDueMs = nowMs + (long)backoff.After(_snapshotFailures).TotalMilliseconds;
    }
}
