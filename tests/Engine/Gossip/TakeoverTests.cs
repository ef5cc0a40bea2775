using Praetor.Core.Gossip;

namespace Praetor.Tests.Gossip;

/// <summary>A node that comes with the name or the address of another (gossip-raft 2). Each test tries several seeds.</summary>
public sealed class TakeoverTests
{
    private const string Elsewhere = "10.9.9.9";

    private static readonly TimeSpan s_failureTime = TimeSpan.FromSeconds(40);

    [Theory]
    [InlineData(3, 0)]
    [InlineData(5, 0)]
    [InlineData(5, 3)]
    [InlineData(5, 15)]
    [InlineData(20, 0)]
    public void A_successor_has_the_name_everywhere_as_soon_as_its_owner_has_failed(int size, int pauseSeconds)
    {
        foreach (VirtualPool pool in Pools(size))
        {
            VirtualMember[] others = [.. pool.Members.Skip(1)];
            pool.Members[0].Kill();
            pool.Run(TimeSpan.FromSeconds(pauseSeconds));

            AddNamesake(pool);

            Assert.True(pool.RunUntil(() => others.All(HasSeenFailure), s_failureTime));
            Assert.True(pool.RunUntil(() => AllSeeAt(others, Elsewhere), TimeSpan.FromSeconds(2)));
        }
    }

    [Fact]
    public void Two_living_nodes_with_one_name_never_take_turns()
    {
        foreach (VirtualPool pool in Pools(4))
        {
            VirtualMember[] others = [.. pool.Members.Skip(1)];
            Array.ForEach(others, static other => other.Changes.Clear());

            AddNamesake(pool);
            pool.Run(TimeSpan.FromMinutes(5));

            Assert.All(others, static other => Assert.Empty(other.Changes));
        }
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_member_that_was_only_paused_or_cut_off_gets_its_name_back_for_good(bool isPaused)
    {
        foreach (VirtualPool pool in Pools(4))
        {
            (VirtualMember owner, VirtualMember[] others) = (pool.Members[0], [.. pool.Members.Skip(1)]);
            AddNamesake(pool);
            long endUs = long.MaxValue;
            pool.Passes = (from, to) => pool.NowUs >= endUs || (from != owner && to != owner);
            Assert.True(pool.RunUntil(() => AllSeeAt(others, Elsewhere), s_failureTime));

            endUs = pool.NowUs + 5_000_000;
            owner.PausedUntilUs = isPaused ? endUs : 0;

            Assert.True(pool.RunUntil(() => AllSeeAt(others, owner.EndPoint.Address.ToString()), TimeSpan.FromSeconds(30)));
            Assert.False(pool.RunUntil(() => others.Any(other => AllSeeAt([other], Elsewhere)), TimeSpan.FromMinutes(3)));
        }
    }

    [Fact]
    public void A_node_that_returns_long_after_its_failure_does_not_push_its_successor_out()
    {
        foreach (VirtualPool pool in Pools(4))
        {
            (VirtualMember owner, VirtualMember[] others) = (pool.Members[0], [.. pool.Members.Skip(1)]);
            owner.Kill();
            AddNamesake(pool);
            pool.Run(TimeSpan.FromSeconds(90));

            pool.Add("n1", address: owner.EndPoint.Address.ToString(), incarnation: 2000).Join(others[0]);

            Assert.False(pool.RunUntil(() => !AllSeeAt(others, Elsewhere), TimeSpan.FromMinutes(2)));
        }
    }

    [Fact]
    public void Another_member_at_the_address_of_a_dead_one_does_not_keep_it_alive()
    {
        foreach (VirtualPool pool in Pools(3))
        {
            (VirtualMember dead, VirtualMember[] others) = (pool.Members[0], [.. pool.Members.Skip(1)]);
            pool.Add("n4", address: Elsewhere).Join(others[0]);
            pool.Run(TimeSpan.FromSeconds(5));
            dead.Kill();
            pool.Members[^1].Kill();

            // The suspicion of both stays unconfirmed, so their addresses are asked a last time.
            pool.Add("n5", address: dead.EndPoint.Address.ToString());
            pool.Passes = (from, to) => from != others[1] && to != others[1];

            Assert.True(pool.RunUntil(() => HasSeenFailure(others[0]), TimeSpan.FromMinutes(2)));
        }
    }

    private static IEnumerable<VirtualPool> Pools(int size) => Enumerable.Range(1, 10).Select(seed => VirtualPool.Of(size, seed));

    private static void AddNamesake(VirtualPool pool) =>
        pool.Add("n1", static tags => tags["id"] = "other", Elsewhere, incarnation: 1000).Join(pool.Members[1]);

    private static bool HasSeenFailure(VirtualMember member) =>
        member.Changes.Exists(static change => change is { Kind: MemberChangeKind.Failed, Member.Name: "n1" });

    private static bool AllSeeAt(VirtualMember[] members, string address) =>
        members.All(member => member.Pool.Find("n1") is { Status: MemberStatus.Alive } found && found.Addr == address);
}
