using Praetor.Core.Gossip;

namespace Praetor.Tests.Gossip;

/// <summary>A leader tests its own gossip before it marks members (gossip-raft 4).</summary>
public sealed class GossipTrustTests
{
    private readonly GossipTrust _trust = new();

    [Theory]
    [InlineData(0, 0, GossipVerdict.Mark)]
    [InlineData(1, 1, GossipVerdict.Mark)]
    [InlineData(2, 1, GossipVerdict.Mark)]
    [InlineData(2, 2, GossipVerdict.GiveWay)]
    [InlineData(4, 2, GossipVerdict.Mark)]
    [InlineData(4, 3, GossipVerdict.GiveWay)]
    public void It_distrusts_gossip_that_has_lost_most_voters_and_at_least_two(int voters, int lost, GossipVerdict expected) =>
        Assert.Equal(expected, _trust.Judge(voters, lost, lost, nowMs: 0));

    [Fact]
    public void It_gives_way_once_and_marks_again_after_a_minute()
    {
        IEnumerable<GossipVerdict> verdicts = Enumerable.Range(0, 5).Select(round => _trust.Judge(2, 2, 2, round * 20_000));

        Assert.Equal([GossipVerdict.GiveWay, GossipVerdict.Wait, GossipVerdict.Wait, GossipVerdict.Mark, GossipVerdict.Mark], verdicts);
    }

    [Fact]
    public void It_gives_way_again_after_a_successor_has_done_better()
    {
        _trust.Judge(2, 2, 2, nowMs: 0);

        Assert.Equal(GossipVerdict.GiveWay, _trust.Judge(2, 2, 2, nowMs: 3_600_000));
    }

    [Fact]
    public void It_only_waits_for_gossip_that_is_healing() =>
        Assert.Equal(GossipVerdict.Wait, _trust.Judge(voters: 2, unreached: 0, lost: 2, nowMs: 0));

    [Theory]
    [InlineData("nothing", true)]
    [InlineData("datagrams", true)]
    [InlineData("the direct way", true)]
    [InlineData("everything", false)]
    public void A_probe_out_of_turn_finds_any_way_that_gossip_has(string blocked, bool isReached)
    {
        var pool = VirtualPool.Of(3, seed: 1);
        VirtualMember leader = pool.Members[0];
        VirtualMember voter = pool.Members[1];
        List<string> reached = [];
        pool.OnStep = (_, effects) => reached.AddRange(effects.Reached);
        pool.DatagramsPass = (_, _) => blocked != "datagrams";
        pool.Passes = (from, to) => blocked switch
        {
            "the direct way" => (from, to) != (leader, voter) && (from, to) != (voter, leader),
            _ => blocked != "everything",
        };

        leader.Do((gossip, _, effects) => gossip.Reach(voter.Name, effects));
        pool.Run(TimeSpan.FromSeconds(1));

        Assert.Equal(isReached ? [voter.Name] : [], reached);
    }
}
