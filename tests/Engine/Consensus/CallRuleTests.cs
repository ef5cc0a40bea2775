using Praetor.Core.Consensus;

namespace Praetor.Tests.Consensus;

public sealed class CallRuleTests
{
    [Theory]
    [InlineData(2, "s1", 0, CallFault.Follower)]
    [InlineData(3, "s1", 0, CallFault.Follower)]
    [InlineData(3, "s1", 1, CallFault.Leader)]
    [InlineData(4, "s1", 1, CallFault.Follower)]
    [InlineData(5, "s1", 1, CallFault.Follower)]
    [InlineData(5, "s1", 2, CallFault.Leader)]
    [InlineData(1, "no voter", 0, CallFault.Follower)]
    [InlineData(3, "no voter", 1, CallFault.Follower)]
    [InlineData(3, "no voter", 2, CallFault.Leader)]
    public void Only_a_majority_of_the_voters_blames_the_leader(int voters, string follower, int witnesses, CallFault expected)
    {
        var servers = new ClusterConfiguration([.. Enumerable.Range(1, voters).Select(each => new ServerMember($"s{each}", "", true))]);

        Assert.Equal(expected, CallRule.Blame(servers, follower, witnesses));
    }

    [Theory]
    [InlineData(CallFault.None, CallFault.Follower, false)]
    [InlineData(CallFault.Follower, CallFault.None, true)]
    [InlineData(CallFault.Leader, CallFault.None, false)]
    [InlineData(CallFault.Leader, CallFault.Leader, true)]
    public void Agents_leave_unless_the_leader_is_about_to_give_way(CallFault now, CallFault before, bool expected) =>
        Assert.Equal(expected, CallRule.SendsAgentsAway(now, before));
}
