namespace Praetor.Core.Gossip;

/// <summary>
/// Decides when another datacenter is silent: one of its servers has missed a call or a probe, and since then none has answered either
/// (datacenters 2.2). A WAN pool of several servers takes minutes to call them all failed: it suspects them one by one, and many who could
/// confirm a suspicion are gone. It counts rounds and not time, because a pause of this process proves nothing. Not thread-safe.
/// </summary>
/// <param name="wan">The profile of the WAN pool. A round lasts for its probe interval.</param>
public sealed class DatacenterSilence(GossipProfile wan)
{
    /// <summary>As long as the quickest pool, that of two servers, needs: one probe, and the shortest suspicion.</summary>
    private readonly int _roundsOfPatience = wan.SuspicionMult + 1;

    private int _rounds;

    /// <summary>True from a failure to the next answer. Only then are the servers probed.</summary>
    public bool IsDoubted { get; private set; }

    /// <summary>True once the doubt has lasted for all rounds of patience, until the next answer.</summary>
    public bool IsSilent => _rounds > _roundsOfPatience;

    /// <summary>A call to one of its servers has failed, or the pool suspects one.</summary>
    public void OnFailure() => IsDoubted = true;

    /// <summary>One of its servers has answered, to this server or to one that probed for it.</summary>
    public void OnAnswer()
    {
        IsDoubted = false;
        _rounds = 0;
    }

    /// <summary>Begins a round. Returns true if all its servers are to be probed.</summary>
    /// <param name="hasLeader">False if this server has lost its leader. It may be cut off itself, so the round does not count.</param>
    /// <param name="isAliveInPool">False if the pool has no living server there. Its verdict then takes the place of this one.</param>
    public bool BeginRound(bool hasLeader, bool isAliveInPool)
    {
        if (!isAliveInPool)
            OnAnswer();
        if (IsDoubted && hasLeader && !IsSilent)
            _rounds++;
        return IsDoubted;
    }
}
