using Praetor.Core.Ports;

namespace Praetor.Core.Consensus;

/// <summary>Membership changes, one server at a time (Raft thesis 4.1), and leadership transfer (Raft thesis 3.10).</summary>
public sealed partial class Raft
{
    /// <summary>Far more than the voters that are away at one time.</summary>
    private const int MaxFormerVoters = 32;

    private readonly List<string> _formerVoters = [];
    private string _newClusterId;
    private string? _transferTo;
    private long _transferUntilMs;
    private bool _isTransferSent;

    /// <summary>
    /// Set by the shell when this server is about to stop. It tells its leader so. As leader it hands over to a voter that stays, and
    /// removes no server: the last of several servers that stop together would otherwise be the only one that can start the cluster.
    /// </summary>
    public bool IsLeaving { get; set; }

    private bool IsTransferring => _transferTo is not null;

    /// <summary>True if a server has lost its vote lately, as far as this server's log and its own run reach back.</summary>
    public bool WasVoter(string id) => _formerVoters.Contains(id);

    private void OnChangeServers(ClusterConfiguration servers, RaftEffects effects)
    {
        effects.ChangeRefused = ReasonAgainst(servers);
        if (effects.ChangeRefused is null)
            WriteConfiguration(Term, servers.After(Servers), effects);
    }

    private void WriteConfiguration(long term, ClusterConfiguration servers, RaftEffects effects)
    {
        int firstEntry = effects.Entries.Count;
        AddEntry(new EntryShape(term, LogEntryKind.Configuration, servers.Encode().Length, servers), isProposed: false, effects);
        WriteEntries(firstEntry, truncateFrom: null, effects);
    }

    /// <summary>
    /// As leader, gives a cluster id to a cluster formed by a release without them. If another server already knows one, uses that.
    /// </summary>
    private void GiveIdentity(RaftEffects effects)
    {
        if (Servers.ClusterId.Length == 0 && _newClusterId.Length > 0 && ReasonAgainst(Servers) is null)
            WriteConfiguration(Term, Servers with { ClusterId = _newClusterId }, effects);
    }

    private string? ReasonAgainst(ClusterConfiguration servers)
    {
        if (Role != RaftRole.Leader)
            return "node is not the leader";
        if (IsTransferring || IsSetAside)
            return "leadership transfer in progress";
        // Until this leader has committed an entry of its own term, a membership change of its predecessor may still win (Raft thesis 4.1,
        // and the fix of 2015).
        if (CommitIndex < TermStartIndex || ServersIndex > CommitIndex)
            return "a configuration change is under way";
        if (servers.VoterCount == 0)
            return "need at least one voter in configuration";
        if (IsLeaving && (servers.VoterCount < Servers.VoterCount || servers.Servers.Count < Servers.Servers.Count))
            return "the leader is leaving";
        // It would have no leader to catch it up.
        if (_peers.Exists(peer => peer.IsRecovering && servers.IsOnlyVoter(peer.Id)))
            return "the only remaining voter has lost data, and is not caught up yet";
        return servers.IsOneStepFrom(Servers) ? null : "configuration changes go one voter at a time";
    }

    /// <summary>
    /// Bootstraps a new cluster: all its servers write the same first entry, in term 1. A server with log entries or a vote already belongs
    /// to a cluster.
    /// </summary>
    private void OnBootstrap(ClusterConfiguration servers, RaftEffects effects)
    {
        if (_log.LastIndex > 0 || Servers.Servers.Count > 0 || Term > 0)
        {
            effects.ChangeRefused = "bootstrap only works on new clusters";
            return;
        }

        Save(new HardState(1, null), effects);
        WriteConfiguration(term: 1, servers, effects);
        _electionDueMs = IsLoneVoter ? _nowMs : _nowMs + _random.Next(_options.ElectionTimeoutMs);
    }

    /// <summary>Applies a configuration as soon as it is in the log (Raft section 6).</summary>
    private void Adopt(long index, ClusterConfiguration servers, RaftEffects effects)
    {
        AddConfiguration(index, servers);
        effects.RoleChanged = true;
        if (Role == RaftRole.Leader)
            FollowConfiguration();
    }

    private void AddConfiguration(long index, ClusterConfiguration servers)
    {
        _formerVoters.RemoveAll(servers.IsVoter);
        _formerVoters.AddRange(Servers.Servers.Where(each => each.IsVoter && !servers.IsVoter(each.Id)).Select(static each => each.Id));
        _formerVoters.RemoveRange(0, Math.Max(0, _formerVoters.Count - MaxFormerVoters));
        _configurations.Add((index, servers.After(Servers)));
    }

    /// <summary>Matches the list of peers to the configuration.</summary>
    private void FollowConfiguration()
    {
        _peers.RemoveAll(peer => !Servers.Contains(peer.Id));
        foreach (ServerMember server in Servers.Servers)
        {
            if (server.Id == _id)
                continue;
            if (Peer(server.Id) is { } known)
                known.IsVoter = server.IsVoter;
            else
                _peers.Add(new PeerProgress(server.Id, server.IsVoter, Math.Max(_log.BaseIndex + 1, _log.LastIndex), _nowMs));
        }
    }

    private void OnTransfer(string? to, RaftEffects effects)
    {
        effects.ChangeRefused = BeginTransfer(to, effects);
    }

    private string? BeginTransfer(string? to, RaftEffects effects)
    {
        if (Role != RaftRole.Leader)
            return "node is not the leader";
        // The answer of the leader before can be lost: then the request is repeated here.
        if (to == _id)
            return null;
        if (IsTransferring)
            return "leadership transfer in progress";
        PeerProgress? target = to is null ? Furthest() : Peer(to);
        if (target is null || !target.IsVoter || target.IsRecovering)
            return "cannot find peer";
        if (target.IsSetAside)
            return "that server is set aside, because its state differs";
        _transferTo = target.Id;
        _isTransferSent = false;
        _transferUntilMs = _nowMs + _options.ElectionTimeoutMs;
        ContinueTransfer(target, effects);
        return null;
    }

    /// <summary>True for a voter that answers, and stays.</summary>
    private bool IsEligible(PeerProgress peer) =>
        peer is { IsVoter: true, IsRecovering: false, LeavingSinceMs: null } && _nowMs - peer.LastContactMs < _options.ElectionTimeoutMs;

    private bool MayLead(PeerProgress peer) => IsEligible(peer) && !peer.IsSetAside;

    private PeerProgress? Furthest()
    {
        PeerProgress? best = null;
        foreach (PeerProgress peer in _peers)
        {
            if (MayLead(peer) && (best is null || peer.Match > best.Match))
                best = peer;
        }

        return best;
    }

    /// <summary>
    /// Asks the follower to campaign once it has all entries. This ends the leader's lease, because the message may arrive at any time.
    /// </summary>
    private void ContinueTransfer(PeerProgress peer, RaftEffects effects)
    {
        if (peer.Id != _transferTo || _isTransferSent || peer.Match < _log.LastIndex)
            return;
        _isTransferSent = true;
        _isLeaseLost = true;
        Send(new RaftMessage(RaftMessageKind.TimeoutNow, _id, peer.Id, Term), effects);
    }

    private void TransferTick(RaftEffects effects)
    {
        if (IsTransferring && _nowMs >= _transferUntilMs)
            EndTransfer();
        // A peer that has not answered yet may be leaving, too.
        if ((IsLeaving || IsSetAside) && !IsTransferring && Furthest() is { Match: > 0 } staying)
            BeginTransfer(staying.Id, effects);
    }

    private void EndTransfer() => _transferTo = null;
}
