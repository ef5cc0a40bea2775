using Praetor.Core.Gossip;

namespace Praetor.Tests.Gossip;

/// <summary>After a cut of the network all members see each other alive again within seconds, whatever was said of them meanwhile.</summary>
public sealed class HealedCutTests
{
    private static readonly TimeSpan s_seconds = TimeSpan.FromSeconds(5);

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    [InlineData(4)]
    [InlineData(5)]
    public void Two_members_isolated_together_return_although_one_was_forced_to_leave(int seed)
    {
        var pool = VirtualPool.Of(5, seed);
        CutOff(pool, (from, to) => Number(pool, from) >= 3 == Number(pool, to) >= 3);
        RemoveFailed(pool, "n5");

        pool.Passes = static (_, _) => true;

        Assert.True(pool.RunUntil(() => IsWhole(pool), s_seconds), Describe(pool));
        pool.Run(TimeSpan.FromMinutes(3));
        Assert.True(IsWhole(pool), Describe(pool));
    }

    [Theory]
    [InlineData(6)]
    [InlineData(7)]
    [InlineData(8)]
    public void A_member_that_could_not_send_returns_although_it_was_forced_to_leave(int seed)
    {
        var pool = VirtualPool.Of(3, seed);
        CutOff(pool, (from, _) => from != pool.Members[2]);
        RemoveFailed(pool, "n3");

        pool.Passes = static (_, _) => true;

        Assert.True(pool.RunUntil(() => IsWhole(pool), s_seconds), Describe(pool));
    }

    [Slow]
    [Fact]
    public void A_pool_recovers_within_seconds_from_an_hour_long_partition()
    {
        var pool = VirtualPool.Of(40, seed: 9);
        CutOff(pool, (from, to) => Number(pool, from) < 20 == Number(pool, to) < 20);
        pool.Run(TimeSpan.FromHours(1));

        pool.Passes = static (_, _) => true;

        Assert.True(pool.RunUntil(() => IsWhole(pool), TimeSpan.FromSeconds(20)), Describe(pool));
    }

    [Fact]
    public void A_member_considered_dead_is_notified_so_that_it_registers_again()
    {
        var pool = VirtualPool.Of(3, seed: 10);
        CutOff(pool, (from, _) => from != pool.Members[2]);
        RemoveFailed(pool, "n3");

        pool.Passes = static (_, _) => true;
        pool.Run(s_seconds);

        Assert.True(pool.Members[2].TimesHeldDead > 0);
    }

    /// <summary>
    /// The restarted n2 hears that n5 was removed before it meets n5, and n5 has forgotten its own logical time. So n5 must learn from n2 that it
    /// is seen as leaving, and refute that.
    /// </summary>
    [Theory]
    [InlineData(11)]
    [InlineData(12)]
    [InlineData(13)]
    [InlineData(14)]
    [InlineData(15)]
    [InlineData(16)]
    [InlineData(17)]
    [InlineData(18)]
    [InlineData(19)]
    [InlineData(20)]
    [InlineData(21)]
    [InlineData(22)]
    [InlineData(23)]
    [InlineData(24)]
    [InlineData(25)]
    [InlineData(26)]
    [InlineData(27)]
    [InlineData(28)]
    [InlineData(29)]
    [InlineData(30)]
    [InlineData(31)]
    [InlineData(32)]
    [InlineData(33)]
    [InlineData(34)]
    [InlineData(35)]
    [InlineData(36)]
    [InlineData(37)]
    [InlineData(38)]
    [InlineData(39)]
    [InlineData(40)]
    [InlineData(41)]
    [InlineData(42)]
    [InlineData(43)]
    [InlineData(44)]
    [InlineData(45)]
    [InlineData(46)]
    [InlineData(47)]
    [InlineData(48)]
    [InlineData(49)]
    [InlineData(50)]
    public void Members_that_restart_on_both_sides_of_a_cut_see_each_other_alive(int seed)
    {
        var pool = VirtualPool.Of(5, seed);
        CutOff(pool, static (from, to) => from.Name is "n3" or "n5" == to.Name is "n3" or "n5");
        RemoveFailed(pool, "n5");
        Restart(pool, "n2", seedName: "n1");
        Restart(pool, "n5", seedName: "n3");
        pool.Run(s_seconds);

        pool.Passes = static (_, _) => true;

        Assert.True(pool.RunUntil(() => IsWhole(pool), s_seconds), Describe(pool));
    }

    private static void Restart(VirtualPool pool, string name, string seedName)
    {
        VirtualMember old = pool.Members.Single(member => member.Name == name);
        old.Kill();
        pool.Members.Remove(old);
        pool.Add(name, address: old.EndPoint.Address.ToString(), incarnation: 1000).Join(pool.Members.Single(member => member.Name == seedName));
    }

    private static void CutOff(VirtualPool pool, Func<VirtualMember, VirtualMember, bool> passes)
    {
        pool.Passes = passes;
        Assert.True(pool.RunUntil(() => pool.Members[0].StatusOf(pool.Members[^1].Name) == MemberStatus.Failed, TimeSpan.FromSeconds(60)), Describe(pool));
    }

    /// <summary>What the autopilot does with a dead server.</summary>
    private static void RemoveFailed(VirtualPool pool, string name)
    {
        pool.Members[0].Do((gossip, now, effects) => gossip.ForceLeave(now, name, prune: false, effects));
        pool.Run(TimeSpan.FromSeconds(15));
    }

    private static int Number(VirtualPool pool, VirtualMember member) => pool.Members.IndexOf(member);

    private static bool IsWhole(VirtualPool pool) => pool.Members.All(member => member.Pool.Members.Count(static other => other.Status == MemberStatus.Alive) == pool.Members.Count);

    private static string Describe(VirtualPool pool) =>
        string.Join("; ", pool.Members.Select(member => $"{member.Name}: {string.Join(' ', pool.Members.Select(other => member.StatusOf(other.Name)))}"));
}
