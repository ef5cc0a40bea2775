using Praetor.Core.Ports;

namespace Praetor.Core.Consensus;

/// <summary>
/// A leader's work: proposals, replication, commit (Raft sections 5.3 and 5.4.2), heartbeats, quorum check (Raft section 6).
/// </summary>
public sealed partial class Raft
{
    /// <summary>Limits the memory that one message takes on a follower.</summary>
    private const int MaxAppendEntries = 4096;

    private readonly List<PeerProgress> _peers = [];
    private long[] _ranking = [];
    private long _heartbeatDueMs;

    /// <summary>Progress of the other servers; empty unless this server leads.</summary>
    public IEnumerable<PeerView> Peers
    {
        get
        {
            foreach (PeerProgress peer in _peers)
                yield return new PeerView(peer.Id, peer.Match, peer.LastContactMs, peer.FaultsAt(_nowMs), peer.LeavingSinceMs);
        }
    }

    /// <summary>Entries up to here are committed, and no server is known to lack them. On a follower, this is the commit index.</summary>
    public long ReplicatedIndex
    {
        get
        {
            long index = CommitIndex;
            foreach (PeerProgress peer in _peers)
                index = Math.Min(index, peer.Match);
            return index;
        }
    }

    private PeerProgress? Peer(string id)
    {
        foreach (PeerProgress peer in _peers)
        {
            if (peer.Id == id)
                return peer;
        }

        return null;
    }

    private void Lead(RaftEffects effects)
    {
        Role = RaftRole.Leader;
        LeaderId = _id;
        _votes = null;
        effects.RoleChanged = true;
        // It has won without its own vote, or with that of every voter. So no log has more than its own.
        if (IsRecovering)
            EndRecovery(effects);
        _heartbeatDueMs = _nowMs;
        _peers.Clear();
        FollowConfiguration();
        BeginReads();
        // A leader can commit entries of older terms only together with one of its own term (Raft 5.4.2).
        TermStartIndex = _log.LastIndex + 1;
        int firstEntry = effects.Entries.Count;
        AddEntry(new EntryShape(Term, LogEntryKind.NoOp, 0), isProposed: false, effects);
        WriteEntries(firstEntry, truncateFrom: null, effects);
    }

    private void StopLeading(RaftEffects effects)
    {
        _peers.Clear();
        EndReads(effects);
        EndTransfer();
    }

    private void StepDown(string reason, RaftEffects effects)
    {
        effects.SteppedDown = reason;
        Follow(Term, leader: null, effects);
        _electionDueMs = _nowMs + RandomElectionTimeoutMs();
    }

    private void LeaderTick(RaftEffects effects)
    {
        // This tick is late if the process was paused, and answers may wait behind it. Allow one heartbeat round before judging the quorum.
        if (!HasQuorumContact(Math.Min(_nowMs, _heartbeatDueMs)))
        {
            LoseQuorum(effects);
            return;
        }

        foreach (PeerProgress peer in _peers)
            peer.Watch(_log.LastIndex, _nowMs, _options.ElectionTimeoutMs);
        TransferTick(effects);
        SicknessTick(effects);
        if (Role == RaftRole.Leader && _nowMs >= _heartbeatDueMs)
            BeginHeartbeats();
    }

    /// <summary>Without contact to a majority for an election timeout, another server may already lead (Raft thesis 6.2).</summary>
    private bool HasQuorumContact(long atMs) => atMs - RankOfMajority(atMs, static peer => peer.LastContactMs) < _options.ElectionTimeoutMs;

    private void OnPropose(ReadOnlySpan<int> sizes, RaftEffects effects)
    {
        if (Role != RaftRole.Leader || IsTransferring || IsSetAside)
        {
            effects.Refused = Role == RaftRole.Leader ? ProposalRefusal.Transferring : ProposalRefusal.NotLeader;
            return;
        }

        int firstEntry = effects.Entries.Count;
        foreach (int size in sizes)
            AddEntry(new EntryShape(Term, LogEntryKind.Command, size), isProposed: true, effects);
        WriteEntries(firstEntry, truncateFrom: null, effects);
    }

    /// <summary>Sends each follower the entries it lacks. In a heartbeat round, each follower gets at least a heartbeat.</summary>
    private void Replicate(RaftEffects effects)
    {
        bool isRound = _isRoundDue;
        _isRoundDue = false;
        foreach (PeerProgress peer in _peers)
        {
            if (isRound)
                peer.IsProbing = false;
            // The log no longer has the entry sent last, so no acknowledgement will arrive.
            if (isRound && peer.State == PeerState.Replicate && _log.TermAt(peer.Next - 1) < 0)
                peer.Probe(peer.ContinuesAfter + 1);
            bool sent = SendEntries(peer, effects);
            if (!sent && (isRound || (peer.CommitSent < CommitIndex && peer.State == PeerState.Replicate)))
                SendHeartbeat(peer, effects);
            if (isRound && IsOvertaking(peer))
                SendAppend(peer, previous: 0, count: 0, effects);
        }
    }

    /// <summary>
    /// True if long entries on a slow network may delay the heartbeats behind them. A heartbeat that matches every log may then overtake both, so that
    /// the follower does not start an election. It cannot detect lost messages, so it does not replace the others.
    /// </summary>
    private bool IsOvertaking(PeerProgress peer) =>
        peer.State == PeerState.Replicate && peer.Next - 1 > peer.Match && _nowMs - peer.LastContactMs >= 2 * _options.HeartbeatMs;

    private bool SendEntries(PeerProgress peer, RaftEffects effects)
    {
        bool sent = false;
        while (peer.HasRoom(_options.MaxInFlight) && peer.Next <= _log.LastIndex)
        {
            if (_log.TermAt(peer.Next - 1) < 0)
            {
                if (peer.TakeVainSnapshot(_log.BaseIndex))
                    effects.VainSnapshots.Add(peer.Id);
                if (!IsSetAside && peer.TryBeginSnapshot(_snapshotIndex, _nowMs))
                    effects.Snapshots.Add(peer.Id);
                break;
            }

            // A probe has no entries. Its answer would wait for a slow link or disk, and no heartbeat may overtake it.
            if (peer.State == PeerState.Probe)
            {
                SendAppend(peer, peer.Next - 1, count: 0, effects);
                peer.IsProbing = true;
                return true;
            }

            long last = _log.LastWithin(peer.Next, _options.MaxAppendBytes, MaxAppendEntries);
            SendAppend(peer, peer.Next - 1, (int)(last - peer.Next + 1), effects);
            peer.Sent(last);
            sent = true;
        }

        return sent;
    }

    /// <summary>
    /// Sends a message without entries. It also detects lost messages: a follower that lacks the previous entries refuses it.
    /// </summary>
    private void SendHeartbeat(PeerProgress peer, RaftEffects effects)
    {
        // A follower that waits for a snapshot gets a heartbeat that matches every log.
        long previous = peer.State == PeerState.Snapshot || _log.TermAt(peer.Next - 1) < 0 ? 0 : peer.Next - 1;
        SendAppend(peer, previous, 0, effects);
    }

    private void SendAppend(PeerProgress peer, long previous, int count, RaftEffects effects)
    {
        peer.CommitSent = CommitIndex;
        Send(new RaftMessage(RaftMessageKind.Append, _id, peer.Id, Term)
        {
            Index = previous,
            LogTerm = previous == 0 ? 0 : _log.TermAt(previous),
            CommitIndex = CommitIndex,
            Round = _round,
            Count = count,
            Verdict = VerdictFor(peer, previous),
        }, effects);
    }

    private void OnAppendReply(in RaftMessage message, RaftEffects effects)
    {
        if (message.Term > Term)
        {
            Follow(message.Term, leader: null, effects);
            return;
        }

        if (Role != RaftRole.Leader || message.Term < Term || Peer(message.From) is not { } peer)
            return;
        if (!peer.TryReport(message.Faults, message.Round, _round, _log.LastIndex))
            return;
        if (_nowMs - peer.LastContactMs > _options.ElectionTimeoutMs)
            peer.CameBack(_nowMs);
        peer.Heard(message.Round, message.PromiseMs, _nowMs);
        peer.LeavingSinceMs = message.IsLeaving ? peer.LeavingSinceMs ?? _nowMs : null;
        peer.BlamesLeader = message.BlamesLeader;
        if (message.IsGranted)
        {
            peer.Matched(message.Index, _log.LastIndex, _round);
            AdvanceCommit(effects);
        }
        else if (message.Index <= peer.Match && peer.State != PeerState.Snapshot)
        {
            OnRefusalOfMatched(peer, message, effects);
        }
        else if (message.Index <= _log.LastIndex + 1 && peer.State != PeerState.Snapshot)
        {
            // Skip the whole conflicting term, except the part that this log has as well (Raft section 5.3, end).
            long next = message.LogTerm == 0 ? message.Index : Math.Min(message.Index, _log.LastOfTermUpTo(message.LogTerm) + 1);
            peer.Probe(next);
        }

        ConfirmRounds(effects);
        ContinueTransfer(peer, effects);
    }

    /// <summary>Commits by counting copies, and only entries of the leader's own term (Raft 5.4.2, figure 8).</summary>
    private void AdvanceCommit(RaftEffects effects)
    {
        long index = RankOfMajority(_durableIndex, static peer => peer.Match);
        if (index <= CommitIndex || index < TermStartIndex)
            return;
        Commit(index, effects);
        if (!Servers.IsVoter(_id) && ServersIndex <= CommitIndex)
            StepDown("removed from the configuration", effects);
        else
            GiveIdentity(effects);
    }

    /// <summary>The highest value that a majority of the voters has reached. Recovering ones count only if all have reached it.</summary>
    private long RankOfMajority(long own, Func<PeerProgress, long> of)
    {
        if (_ranking.Length < _peers.Count + 1)
            _ranking = new long[_peers.Count + 1];
        int count = 0;
        long least = own;
        if (Servers.IsVoter(_id))
            _ranking[count++] = own;
        foreach (PeerProgress peer in _peers)
        {
            if (!peer.IsVoter)
                continue;
            long value = of(peer);
            least = Math.Min(least, value);
            value = peer.IsRecovering ? long.MinValue : value;
            // Sorted by insertion: there are few, and Sort allocates.
            int at = count++;
            for (; at > 0 && _ranking[at - 1] > value; at--)
                _ranking[at] = _ranking[at - 1];
            _ranking[at] = value;
        }

        return Math.Max(least, _ranking[count - Servers.Majority]);
    }

    private void OnSnapshotSent(string id, long index, bool isOk)
    {
        if (Role == RaftRole.Leader && Peer(id) is { State: PeerState.Snapshot } peer)
            peer.SnapshotEnded(index, isOk, _nowMs, _options.HeartbeatMs * 2);
    }
}

/// <summary>A follower's state for operators and autopilot.</summary>
/// <param name="Id">Server id.</param>
/// <param name="Match">Its log is durable and matches the leader's up to this index.</param>
/// <param name="LastContactMs">Time of its last message.</param>
/// <param name="Faults">What it reports, and what the leader sees.</param>
/// <param name="LeavingSinceMs">Since when it says that it is leaving; otherwise null.</param>
public readonly record struct PeerView(string Id, long Match, long LastContactMs, ServerFaults Faults, long? LeavingSinceMs);
