using Praetor.Core.Gossip;

namespace Praetor.Tests.Gossip;

/// <summary>When a server calls another datacenter silent (datacenters 2.2). The seeded tests probe through a real pool.</summary>
public sealed class DatacenterSilenceTests
{
    private const int Seeds = 100;

    private readonly DatacenterSilence _silence = new(GossipProfile.Wan);

    [Fact]
    public void Nothing_is_probed_before_a_call_has_failed() => Assert.False(_silence.BeginRound(hasLeader: true, isAliveInPool: true));

    [Theory]
    [InlineData(7, true, false)]
    [InlineData(8, true, true)]
    [InlineData(100, false, false)]
    public void Seven_whole_rounds_with_a_leader_and_without_an_answer_are_silence(int begun, bool hasLeader, bool isSilent)
    {
        Doubt(begun, hasLeader);

        Assert.Equal(isSilent, _silence.IsSilent);
    }

    [Fact]
    public void An_election_does_not_begin_the_count_anew()
    {
        Doubt(4, hasLeader: true);
        Doubt(1, hasLeader: false);
        Doubt(4, hasLeader: true);

        Assert.True(_silence.IsSilent);
    }

    [Fact]
    public void A_datacenter_that_the_pool_has_failed_returns_without_its_old_silence()
    {
        Doubt(8, hasLeader: true);
        _silence.BeginRound(hasLeader: true, isAliveInPool: false);
        Doubt(1, hasLeader: true);

        Assert.False(_silence.IsSilent);
    }

    [Fact]
    public void A_cut_is_found_after_35_s_with_any_number_of_servers() => ForEachSeed(static wan =>
    {
        wan.Pool.Passes = (from, to) => wan.IsFar(from) == wan.IsFar(to);

        Assert.Equal(35, wan.SecondsUntilSilent(within: 35));
    });

    [Fact]
    public void A_server_without_calls_hears_a_suspicion_within_30_s_of_a_cut() => ForEachSeed(static wan =>
    {
        bool hasHeard = false;
        wan.Pool.Passes = (from, to) => wan.IsFar(from) == wan.IsFar(to);
        wan.Pool.OnStep = (member, effects) => hasHeard |= member == wan.Asker && effects.Suspects.Count > 0;

        Assert.True(wan.Pool.RunUntil(() => hasHeard, TimeSpan.FromSeconds(30)));
    });

    [Fact]
    public void A_shorter_cut_is_no_silence() => ForEachSeed(static wan =>
    {
        long healedUs = wan.Pool.NowUs + wan.Random.Next(30_000_000);
        wan.Pool.Passes = (from, to) => wan.IsFar(from) == wan.IsFar(to) || wan.Pool.NowUs >= healedUs;

        Assert.Null(wan.SecondsUntilSilent(within: 300));
    });

    [Fact]
    public void One_living_server_is_enough_also_over_a_slow_link_with_loss() => ForEachSeed(static wan =>
    {
        VirtualMember survivor = wan.Far[wan.Random.Next(wan.Far.Length)];
        Array.ForEach([.. wan.Far.Where(each => each != survivor)], static each => each.Kill());
        wan.Pool.Loss = wan.Random.NextDouble() / 4;
        wan.Pool.DelayUs = (random, from, to) => wan.IsFar(from) == wan.IsFar(to) ? 1000 : random.Next(3_000_000);

        Assert.Null(wan.SecondsUntilSilent(within: 300));
    });

    [Fact]
    public void A_server_whose_neighbours_reach_the_datacenter_finds_no_silence() => ForEachSeed(fewestNear: 3, check: static wan =>
    {
        wan.Pool.Passes = (from, to) => wan.IsFar(from) == wan.IsFar(to) || (from != wan.Asker && to != wan.Asker);

        Assert.Null(wan.SecondsUntilSilent(within: 300));
    });

    private static void ForEachSeed(Action<TwoSites> check, int fewestNear = 1) =>
        Assert.All(Enumerable.Range(1, Seeds), seed => check(new TwoSites(seed, fewestNear)));

    private void Doubt(int rounds, bool hasLeader)
    {
        _silence.OnFailure();
        for (int i = 0; i < rounds; i++)
            _silence.BeginRound(hasLeader, isAliveInPool: true);
    }

    /// <summary>Two datacenters of up to five servers. All calls of the first server fail, so only its probes can end the doubt.</summary>
    private sealed class TwoSites
    {
        public TwoSites(int seed, int fewestNear)
        {
            Random = new Random(seed);
            int near = Random.Next(fewestNear, 6);
            Pool = VirtualPool.Of(near + Random.Next(1, 6), seed, GossipProfile.Wan);
            Far = [.. Pool.Members.Skip(near)];
        }

        public Random Random { get; }

        public VirtualPool Pool { get; }

        public VirtualMember[] Far { get; }

        public VirtualMember Asker => Pool.Members[0];

        public bool IsFar(VirtualMember member) => Far.Contains(member);

        public int? SecondsUntilSilent(int within)
        {
            var silence = new DatacenterSilence(Pool.Profile);
            Pool.OnStep = (_, effects) => effects.Reached.ForEach(_ => silence.OnAnswer());
            int roundSeconds = Pool.Profile.ProbeIntervalMs / 1000;
            for (int seconds = 0; seconds <= within; seconds += roundSeconds)
            {
                silence.OnFailure();
                silence.BeginRound(hasLeader: true, isAliveInPool: true);
                if (silence.IsSilent)
                    return seconds;
                foreach (VirtualMember server in Far)
                    Asker.Do((gossip, _, effects) => gossip.Reach(server.Name, effects));
                Pool.Run(TimeSpan.FromSeconds(roundSeconds));
            }

            return null;
        }
    }
}
