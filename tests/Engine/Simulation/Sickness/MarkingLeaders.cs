using Praetor.Core.Consensus;
using Praetor.Core.Gossip;

namespace Praetor.Tests.Simulation.Sickness;

/// <summary>
/// The leaders' duty to mark failed members, with the product's <see cref="GossipTrust"/>. Gossip is a model: each server learns of a dead
/// host, and one whose gossip is broken loses healthy hosts, too.
/// </summary>
internal sealed class MarkingLeaders(SickWorld world)
{
    private const int RetryMs = 200;
    private const int ProbePatienceMs = 3000;

    /// <summary>From this time on, a server without gossip holds healthy hosts to be failed.</summary>
    public long LosesHealthyAtMs { get; set; } = long.MaxValue;

    /// <summary>From this time on, all servers know of the dead host.</summary>
    public long KnowsDeadAtMs { get; set; } = long.MaxValue;

    public bool HasMarkedHealthy { get; private set; }

    public bool HasMarkedDead { get; private set; }

    public void Start(SickServer server)
    {
        var trust = new GossipTrust();
        bool hasProbed = false;
        world.Repeat(() =>
        {
            bool losesHealthy = server.Ailment == Ailment.NoGossip && world.NowMs >= LosesHealthyAtMs;
            bool knowsDead = world.NowMs >= KnowsDeadAtMs;
            if (!server.IsReadyLeader || ((!losesHealthy || HasMarkedHealthy) && (!knowsDead || HasMarkedDead)))
                return RetryMs;
            List<PeerView> voters = [.. server.Core.Peers.Where(peer => world.NowMs - peer.LastContactMs <= 1000)];
            int lost = voters.Count(peer => server.Ailment == Ailment.NoGossip || world.Find(peer.Id).Ailment == Ailment.NoGossip);
            hasProbed = !hasProbed && GossipTrust.IsMost(lost, voters.Count);
            if (hasProbed)
                return ProbePatienceMs;
            GossipVerdict verdict = world.Missing switch
            {
                MissingRepair.GossipTrusted => GossipVerdict.Mark,
                MissingRepair.GivesWayAgain => new GossipTrust().Judge(voters.Count, lost, lost, world.NowMs),
                _ => trust.Judge(voters.Count, lost, lost, world.NowMs),
            };
            if (verdict == GossipVerdict.GiveWay)
                server.Step(RaftEvent.GiveWay(world.NowMs, "no gossip"));
            HasMarkedHealthy |= verdict == GossipVerdict.Mark && losesHealthy;
            HasMarkedDead |= verdict == GossipVerdict.Mark && knowsDead;
            return RetryMs;
        });
    }
}
