namespace Praetor.Core.Consensus;

/// <summary>A leader that is alive, but cannot do its work: it hands over or gives way. The README has the reasons.</summary>
public sealed partial class Raft
{
    /// <summary>A server that has given way campaigns last for this long.</summary>
    private const int CampaignsLastMs = 60_000;

    /// <summary>A server that is elected again although it gave way leads at least until this time has passed.</summary>
    private const int GiveWayPauseMs = 10_000;

    private long? _gaveWayMs;
    private long _campaignsLastUntilMs;

    /// <summary>The term whose leader this follower asks to give way; 0 for none.</summary>
    private long _blamedTerm;

    /// <summary>How long its last writes to the log took.</summary>
    public WriteTimes WriteTimes { get; } = new();

    /// <summary>When the oldest write was requested that is not durable yet; null without one.</summary>
    public long? WritingSinceMs => _openWrites.TryPeek(out OpenWrite open) ? open.StartedMs : null;

    /// <summary>
    /// Set by the shell while this server's state differs from that of the majority. It votes and stores the log. It leads only if no
    /// other server can win, and then takes no proposal, sends no snapshot, and hands over.
    /// </summary>
    public bool IsSetAside { get; set; }

    /// <summary>True for a while after it could not do the work of a leader, and while it is set aside.</summary>
    public bool CampaignsLast => IsSetAside || _nowMs < _campaignsLastUntilMs;

    /// <summary>The time by which it lets the others campaign first. Their timeouts have all run out before its own.</summary>
    private long ReluctanceMs => CampaignsLast ? 2 * _options.ElectionTimeoutMs : 0;

    private bool IsDiskSilentFor(int ms) => _nowMs - WritingSinceMs >= ms;

    /// <summary>Steps down, and lets the others campaign first. The only voter has no successor.</summary>
    private void GiveWay(string reason, RaftEffects effects)
    {
        if (Role != RaftRole.Leader || IsLoneVoter || _nowMs - _gaveWayMs < GiveWayPauseMs)
            return;
        _gaveWayMs = _nowMs;
        _campaignsLastUntilMs = _nowMs + CampaignsLastMs;
        StepDown($"{reason}, giving way to another server", effects);
    }

    /// <summary>A leader that has committed nothing campaigns last. It may win again and again if only its votes get through.</summary>
    private void LoseQuorum(RaftEffects effects)
    {
        if (CommitIndex < TermStartIndex)
            _campaignsLastUntilMs = _nowMs + CampaignsLastMs;
        StepDown("failed to contact quorum of nodes, stepping down", effects);
    }

    private void SicknessTick(RaftEffects effects)
    {
        if (IsDiskSilentFor(_options.DiskStallMs) && !IsTransferring && QuickSuccessor() is { } successor)
        {
            BeginTransfer(successor.Id, effects);
            effects.SteppedDown = "the disk does not answer, handing leadership over";
        }

        if (CommitIndex < _log.LastIndex && ReachesNoMajority() && OthersCanElect())
            GiveWay("the followers answer, but entries do not reach them", effects);
        if (IsBlamed() && OthersCanElect())
            GiveWay("the followers answer, but most cannot call it", effects);
    }

    /// <summary>
    /// Returns the follower to hand over to, if a majority without this server has quickly stored the entry that its disk holds up.
    /// Among disks that are all slow, an election would only cost time.
    /// </summary>
    private PeerProgress? QuickSuccessor()
    {
        long stalled = Math.Min(_durableIndex + 1, _log.LastIndex);
        bool IsQuick(PeerProgress peer) => IsEligible(peer) && peer.Match >= stalled && peer.LagAt(_nowMs) <= _options.DiskStallMs / 4;
        List<PeerProgress> quick = _peers.FindAll(IsQuick);
        return quick.Count >= Servers.Majority ? quick.FindAll(MayLead).MaxBy(static peer => peer.Match) : null;
    }

    /// <summary>True if this server's entries get to no majority.</summary>
    private bool ReachesNoMajority()
    {
        int unreached = 0;
        foreach (PeerProgress peer in _peers)
            unreached += peer.IsVoter && peer.IsUnreachedAt(_nowMs) ? 1 : 0;
        return Servers.VoterCount - unreached < Servers.Majority;
    }

    /// <summary>A follower that has fallen silent cannot take its blame back, so that no longer counts.</summary>
    private bool IsBlamed()
    {
        foreach (PeerProgress peer in _peers)
        {
            if (peer.BlamesLeader && _nowMs - peer.LastContactMs < _options.ElectionTimeoutMs)
                return true;
        }

        return false;
    }

    private bool OthersCanElect() => _peers.FindAll(IsEligible).Count >= Servers.Majority && _peers.Exists(MayLead);
}
