namespace Praetor.Core.Consensus;

/// <summary>
/// Servers whose disks have less than they had. Such a server may have forgotten votes and acknowledgements, so it counts for no majority
/// until a leader has caught it up. The README has the argument.
/// </summary>
public sealed partial class Raft
{
    /// <summary>Time without progress after which a server is unhealthy. No pause of a busy machine is this long.</summary>
    public const int NoProgressMs = 5000;

    /// <summary>A follower that lacks entries of this age is far behind.</summary>
    public const int FarBehindMs = 10_000;

    /// <summary>Faults that only the shell sees. The leader receives them with each answer.</summary>
    public ServerFaults ShellFaults { get; set; }

    /// <summary>True while this server counts for no majority.</summary>
    public bool IsRecovering => _hardState.IsRecovering;

    /// <summary>The faults of this server.</summary>
    public ServerFaults Faults
    {
        get
        {
            ServerFaults faults = IsRecovering ? ShellFaults | ServerFaults.Recovering : ShellFaults;
            if (IsSetAside)
                faults |= ServerFaults.SetAside;
            return IsDiskSilentFor(NoProgressMs) ? faults | ServerFaults.NotAdvancing : faults;
        }
    }

    private void BeginRecovery(RaftEffects effects)
    {
        Save(_hardState with { IsRecovering = true }, effects);
        effects.RoleChanged = true;
    }

    /// <summary>
    /// Records a vote for this term's leader, because a forgotten vote may have elected it. The write follows those of the entries, so the
    /// recovery ends on disk only after they are durable.
    /// </summary>
    private void EndRecovery(RaftEffects effects)
    {
        Save(_hardState with { VotedFor = LeaderId, IsRecovering = false }, effects);
        effects.RoleChanged = true;
    }

    /// <summary>A leader of an older release gives no verdict. Then all that it has committed must suffice.</summary>
    private bool IsCaughtUpBy(in RaftMessage append, long through) => append.Verdict == DiskVerdict.CaughtUp
        || (append.Verdict == DiskVerdict.Unknown && through >= append.CommitIndex && _log.TermAt(append.CommitIndex) == Term);

    /// <summary>
    /// A follower is caught up when it has the log as it was when its loss became known. A later heartbeat round must also show that this
    /// server still leads, because the follower may have helped to elect another one.
    /// </summary>
    private DiskVerdict VerdictFor(PeerProgress peer, long previous)
    {
        if (!peer.IsRecovering)
            return peer.HasLostEntries ? DiskVerdict.Lost : DiskVerdict.None;
        bool isConfirmed = RankOfMajority(_round, static each => each.AckedRound) > peer.RecoveryRound;
        return isConfirmed && previous >= peer.RecoveryIndex ? DiskVerdict.CaughtUp : DiskVerdict.None;
    }

    /// <summary>Handles a refusal that names an index which the follower has acknowledged.</summary>
    private void OnRefusalOfMatched(PeerProgress peer, in RaftMessage refusal, RaftEffects effects)
    {
        // An answer to a message that is older than the acknowledgement says nothing about the disk.
        if (refusal.Round <= peer.MatchRound)
            return;
        // A conflict names the first entry of a term. If the last matching entry has that term, the conflict lies behind it.
        long matchedTerm = _log.TermAt(peer.Match);
        if (refusal.LogTerm == 0 || (matchedTerm >= 0 && refusal.LogTerm != matchedTerm))
        {
            effects.Loss = new LostEntries(peer.Id, peer.Match);
            peer.Lost(_round, _log.LastIndex);
        }

        peer.Probe(refusal.Index);
    }
}
