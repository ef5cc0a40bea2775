using Praetor.Core.Ports;

namespace Praetor.Core.Consensus;

/// <summary>Leader election (Raft section 5.2), after a pre-vote (Raft thesis 9.6).</summary>
public sealed partial class Raft
{
    /// <summary>The longest wait for the disks of other voters, in election timeouts. This disk may have hung for an hour.</summary>
    private const int MaxDiskAllowance = 20;

    /// <summary>The votes for this server in the current term; null unless it has campaigned in it, and knows no winner.</summary>
    private VoteTally? _votes;
    private VoteTally _preVotes = new();
    private bool _isTransferElection;

    /// <summary>True while its part in an election waits for its disk. No timeout runs meanwhile.</summary>
    private bool IsSavingVote => !IsHardStateDurable && _hardState.VotedFor is not null && LeaderId is null;

    /// <summary>Until its removal is committed, a former voter may have the only log that can win (Raft thesis 4.2.2).</summary>
    private bool MayCampaign =>
        Servers.IsVoter(_id) || (ServersIndex > CommitIndex && _configurations.Count > 1 && _configurations[^2].Servers.IsVoter(_id));

    private bool HeardFromLeaderLately =>
        // A broken connection shows earlier that the leader is gone, but the promise made to it must still run out.
        _nowMs < _promisedUntilMs || (!_isLeaderGone && _nowMs - _leaderContactMs < _options.ElectionTimeoutMs);

    /// <summary>Renews the promise that every answer to the leader carries. An older, longer promise stays in force.</summary>
    private void Promise() => _promisedUntilMs = Math.Max(_promisedUntilMs, _leaderContactMs + _options.LeaseMs);

    private long RandomElectionTimeoutMs() => _options.ElectionTimeoutMs + _random.Next(_options.ElectionTimeoutMs) + ReluctanceMs;

    /// <summary>Starts the timeout again when a vote is durable. The other voters' disks may be as slow, and get twice that time.</summary>
    private void AwaitOtherVotes(long savedInMs) =>
        _electionDueMs = _nowMs + RandomElectionTimeoutMs() + Math.Min(2 * savedInMs, (long)MaxDiskAllowance * _options.ElectionTimeoutMs);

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
    private long SoonAfter(long atMs) => atMs + _random.Next((_options.ElectionTimeoutMs / 4) + 1) + ReluctanceMs;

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
        _preVotes = new VoteTally();
        _preVotes.Add(_id, Faults, Servers);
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
        _votes = new VoteTally();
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
        // The election for which it is saving a vote may still succeed.
        bool granted = message.Term > Term && Role != RaftRole.Leader && !HeardFromLeaderLately && !IsSavingVote && IsUpToDate(message);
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
        if (_preVotes.Add(message.From, message.Faults, Servers))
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
        else if (message.Term == Term && message.IsGranted && Servers.IsVoter(message.From))
            CountVote(message.From, message.Faults, effects);
    }

    /// <summary>A vote that a slow disk has delayed still counts while this server asks for the next election.</summary>
    private void CountVote(string from, ServerFaults faults, RaftEffects effects)
    {
        // The votes of others may arrive before this server's own vote is durable.
        if (_votes?.Add(from, faults, Servers) == true && IsHardStateDurable)
            Lead(effects);
    }

    private void OnTimeoutNow(in RaftMessage message, RaftEffects effects)
    {
        if (message.Term == Term && Role != RaftRole.Leader && Servers.IsVoter(_id) && !IsRecovering && !IsSetAside)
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
