using Praetor.Core.Gossip;
using Praetor.Tests.Gossip;

namespace Praetor.Tests.Simulation.Gossip;

/// <summary>The scenarios of the simulator, each in a fresh pool. Times in the results are seconds.</summary>
internal static class GossipScenarios
{
    public const int SecondsAfterJoin = 5;

    private const int Joins = 3;
    private const int Failures = 5;
    private const int PatienceSeconds = 1800;

    /// <summary>A pool at rest, which agents then join one after the other.</summary>
    public static JoinFigures RestAndJoin(int members, int seed, int restSeconds)
    {
        MeasuredPool pool = MeasuredPool.Settled(members, seed);
        Traffic atRest = pool.Measure(restSeconds);
        var joins = new List<(double Seconds, Traffic Mean, double JoinerUdp, int JoinerQueue)>();
        for (int i = 0; i < Joins; i++)
        {
            long startUs = pool.Network.NowUs;
            VirtualMember joiner = pool.Join();
            Traffic mean = pool.Measure(SecondsAfterJoin);
            (double udp, int queue) = (pool.SentBy(joiner).Udp / SecondsAfterJoin, joiner.Pool.QueuedRumours);
            Assert.True(pool.RunUntil(() => pool.SpreadOf(MemberChangeKind.Joined, joiner).Members == pool.Members.Count, PatienceSeconds));
            joins.Add(((pool.SpreadOf(MemberChangeKind.Joined, joiner).LastUs - startUs) / 1e6, mean, udp, queue));
        }

        return new JoinFigures(atRest, [.. joins.Select(static join => join.Seconds)], joins.Average(static join => join.Mean.Udp),
            joins.Average(static join => join.JoinerUdp), joins.Max(static join => join.JoinerQueue));
    }

    /// <summary>Some client agents are killed at the same moment.</summary>
    public static FailureFigures Failure(int members, int seed)
    {
        MeasuredPool pool = MeasuredPool.Settled(members, seed);
        pool.Network.Run(TimeSpan.FromSeconds(1));
        long startUs = pool.Network.NowUs;
        List<VirtualMember> killed = pool.Members[^Failures..];
        killed.ForEach(static member => member.Kill());
        IEnumerable<Spread> spreads = killed.Select(member => pool.SpreadOf(MemberChangeKind.Failed, member));
        Assert.True(pool.RunUntil(() => spreads.All(spread => spread.Members == members - Failures), PatienceSeconds));
        Assert.Equal(Failures, pool.Failed);
        return new FailureFigures(
            [.. spreads.Select(spread => (spread.FirstUs - startUs) / 1e6)],
            [.. spreads.Select(spread => (spread.LastUs - startUs) / 1e6)]);
    }

    /// <summary>
    /// 5 % of the datagrams are lost, and every twentieth member delays what it sends and receives by up to 0.4 s. Then the network is
    /// sound until no suspicion is open, so that each one has had its chance to become a false alarm.
    /// </summary>
    public static LossFigures Loss(int members, int seed, int seconds)
    {
        MeasuredPool pool = MeasuredPool.Settled(members, seed);
        Func<Random, VirtualMember, VirtualMember, long> usual = pool.Network.DelayUs;
        pool.Network.Loss = 0.05;
        pool.Network.DelayUs = (random, from, to) =>
            usual(random, from, to) + (from.Index % 20 == 0 || to.Index % 20 == 0 ? random.Next(400_000) : 0);
        Traffic traffic = pool.Measure(seconds);
        (pool.Network.Loss, pool.Network.DelayUs) = (0, usual);
        long endUs = pool.Network.NowUs;
        Assert.True(pool.RunUntil(() => pool.Members.All(static member => member.Pool.SuspectCount == 0), PatienceSeconds));
        return new LossFigures(pool.Suspicions, pool.Failed, traffic, (pool.Network.NowUs - endUs) / 1e6);
    }

    /// <summary>All agents start, a hundred a second. Returns the time from the last start until all know all.</summary>
    public static double ColdStart(int members, int seed)
    {
        var pool = new MeasuredPool(seed);
        for (int i = 0; i < members; i++)
        {
            pool.Network.Run(TimeSpan.FromMilliseconds(10));
            pool.Join();
        }

        long startUs = pool.Network.NowUs;
        Assert.True(pool.RunUntil(() => pool.Members.All(member => member.Pool.UpCount == members), PatienceSeconds));
        return (pool.Network.NowUs - startUs) / 1e6;
    }
}

/// <summary>Traffic is in bytes a second that one member sends. JoinerQueue is what the joiner has yet to spread at the end.</summary>
internal sealed record JoinFigures(Traffic AtRest, double[] KnownToAll, double UdpAfterJoin, double JoinerUdp, int JoinerQueue);

/// <summary>For each killed member, the time until the first and until the last of the others considers it failed.</summary>
internal sealed record FailureFigures(double[] First, double[] All);

/// <summary>A false alarm is an alive member that any other member has considered failed.</summary>
internal sealed record LossFigures(int Suspicions, int FalseAlarms, Traffic Traffic, double TailSeconds);
