using Praetor.Core.Ports;

namespace Praetor.Core.Consensus;

/// <summary>Leader election (Raft section 5.2), after a pre-vote (Raft thesis 9.6).</summary>
public sealed partial class Raft
{
    private readonly HashSet<string> _votes = [];
    private int _wholeVotes;
    private bool _isTransferElection;

    /// <summary>Until its removal is committed, a former voter may have the only log that can win (Raft thesis 4.2.2).</summary>
    private bool MayCampaign =>
        Servers.IsVoter(_id) || (ServersIndex > CommitIndex && _configurations.Count > 1 && _configurations[^2].Servers.IsVoter(_id));

    private bool HeardFromLeaderLately =>
        // A broken connection shows earlier that the leader is gone, but the promise made to it must still run out.
        _nowMs < _promisedUntilMs || (!_isLeaderGone && _nowMs - _leaderContactMs < _options.ElectionTimeoutMs);

    /// <summary>Renews the promise that every answer to the leader carries. An older, longer promise stays in force.</summary>
    private void Promise() => _promisedUntilMs = Math.Max(_promisedUntilMs, _leaderContactMs + _options.LeaseMs);

    private long RandomElectionTimeoutMs() => _options.ElectionTimeoutMs + _random.Next(_options.ElectionTimeoutMs);

    private bool IsUpToDate(in RaftMessage candidate) =>
        candidate.LogTerm > _log.LastTerm || (candidate.LogTerm == _log.LastTerm && candidate.Index >= _log.LastIndex);

    /// <summary>This server has not heard from the leader for an election timeout.</summary>
    private void ElectionTick(RaftEffects effects)
    {
        bool stoodStill = _nowMs - _electionDueMs >= _options.HeartbeatMs;
        if (!stoodStill || LeaderId is null || _isLeaderGone)
        {
            AskForElection(effects);
            return;
        }

        // The leader's messages may wait behind this late tick, or the leader was paused on the same machine. Wait for one more heartbeat
        // round.
        _isLeaderGone = true;
        _electionDueMs = SoonAfter(_nowMs + _options.HeartbeatMs);
    }

    /// <summary>Adds a random delay, so that the servers do not campaign at the same time.</summary>
    private long SoonAfter(long atMs) => atMs + _random.Next((_options.ElectionTimeoutMs / 4) + 1);

    private void AskForElection(RaftEffects effects)
    {
        _electionDueMs = _nowMs + RandomElectionTimeoutMs();
        // The configuration of a recovering server may be an old one, from the time when it was alone.
        if (IsRecovering && IsLoneVoter)
            return;
        // Without a pre-vote, a recovering server might win a term that it has led and forgotten. A removed one would depose leaders.
        if ((!_options.PreVote && !IsRecovering && Servers.IsVoter(_id)) || IsLoneVoter)
        {
            Campaign(isTransfer: false, effects);
            return;
        }

        Role = RaftRole.PreCandidate;
        LeaderId = null;
        effects.RoleChanged = true;
        ClearVotes();
        AddVote(_id, Faults);
        AskAll(RaftMessageKind.PreVote, Term + 1, effects);
    }

    /// <summary>Starts an election: votes for itself in a new term and requests votes, both after the vote is durable.</summary>
    private void Campaign(bool isTransfer, RaftEffects effects)
    {
        _electionDueMs = _nowMs + RandomElectionTimeoutMs();
        _isTransferElection = isTransfer;
        Role = RaftRole.Candidate;
        LeaderId = null;
        effects.RoleChanged = true;
        ClearVotes();
        Save(_hardState with { Term = Term + 1, VotedFor = _id }, effects);
        AskAll(RaftMessageKind.Vote, Term, effects);
    }

    private void AskAll(RaftMessageKind kind, long term, RaftEffects effects)
    {
        foreach (ServerMember server in Servers.Servers)
        {
            if (!server.IsVoter || server.Id == _id)
                continue;
            Send(new RaftMessage(kind, _id, server.Id, term) { Index = _log.LastIndex, LogTerm = _log.LastTerm, IsTransfer = _isTransferElection && kind == RaftMessageKind.Vote }, effects);
        }
    }

    private void OnPreVote(in RaftMessage message, RaftEffects effects)
    {
        bool granted = message.Term > Term && Role != RaftRole.Leader && !HeardFromLeaderLately && IsUpToDate(message);
        Send(new RaftMessage(RaftMessageKind.PreVoteReply, _id, message.From, granted ? message.Term : Term) { IsGranted = granted }, effects);
    }

    private void OnPreVoteReply(in RaftMessage message, RaftEffects effects)
    {
        if (!message.IsGranted)
        {
            if (message.Term > Term)
                Follow(message.Term, leader: null, effects);
            return;
        }

        if (Role != RaftRole.PreCandidate || message.Term != Term + 1 || !Servers.IsVoter(message.From))
            return;
        if (AddVote(message.From, message.Faults))
            Campaign(isTransfer: false, effects);
    }

    /// <summary>
    /// Handles a vote request. The candidate need not be in this server's configuration: that may be outdated, and the server added last
    /// may be the only one that can win.
    /// </summary>
    private void OnVote(in RaftMessage message, RaftEffects effects)
    {
        // Reject votes while the leader is alive (Raft section 6); its lease depends on this.
        bool isPatient = !message.IsTransfer && (Role == RaftRole.Leader || HeardFromLeaderLately);
        if (message.Term > Term && !isPatient)
            Follow(message.Term, leader: null, effects);
        bool granted = message.Term == Term && !isPatient && Role == RaftRole.Follower
            && (_hardState.VotedFor is null || _hardState.VotedFor == message.From) && IsUpToDate(message);
        if (granted)
        {
            if (_hardState.VotedFor is null)
                Save(_hardState with { VotedFor = message.From }, effects);
            _electionDueMs = _nowMs + RandomElectionTimeoutMs();
        }

        Send(new RaftMessage(RaftMessageKind.VoteReply, _id, message.From, Term) { IsGranted = granted }, effects);
    }

    private void OnVoteReply(in RaftMessage message, RaftEffects effects)
    {
        if (message.Term > Term)
            Follow(message.Term, leader: null, effects);
        else if (message.Term == Term && message.IsGranted && Role == RaftRole.Candidate && Servers.IsVoter(message.From))
            CountVote(message.From, message.Faults, effects);
    }

    private void CountVote(string from, ServerFaults faults, RaftEffects effects)
    {
        // The votes of others may arrive before this server's own vote is durable.
        if (AddVote(from, faults) && IsHardStateDurable)
            Lead(effects);
    }

    /// <summary>Returns true if the votes suffice. That of a recovering server counts only if all voters agree.</summary>
    private bool AddVote(string from, ServerFaults faults)
    {
        if (Servers.IsVoter(from) && _votes.Add(from) && (faults & ServerFaults.Recovering) == 0)
            _wholeVotes++;
        return _wholeVotes >= Servers.Majority || _votes.Count >= Servers.VoterCount;
    }

    private void ClearVotes()
    {
        _votes.Clear();
        _wholeVotes = 0;
    }

    private void OnTimeoutNow(in RaftMessage message, RaftEffects effects)
    {
        if (message.Term == Term && Role != RaftRole.Leader && Servers.IsVoter(_id) && !IsRecovering)
            Campaign(isTransfer: true, effects);
    }

    /// <summary>The connection to a server broke. If it was the leader, do not wait for the election timeout, only for the lease.</summary>
    private void OnPeerUnreachable(string peer)
    {
        if (Role == RaftRole.Leader)
        {
            // The end of a running snapshot is reported separately.
            if (Peer(peer) is { State: not PeerState.Snapshot } cutOff)
                cutOff.Probe(0);
            return;
        }

        if (peer != LeaderId || _isLeaderGone)
            return;
        _isLeaderGone = true;
        _electionDueMs = Math.Min(_electionDueMs, SoonAfter(Math.Max(_nowMs, _promisedUntilMs)));
    }
}
