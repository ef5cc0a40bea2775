using Praetor.Core.Views;

namespace Praetor.Tests.Runtime.Cluster;

/// <summary>When a server lets others answer in its place (gossip-raft 8.2).</summary>
public sealed class AsideRuleTests
{
    private const long Silent = -1;

    [Theory]
    [InlineData(true, 0L)]
    [InlineData(true, 0L, 100L)]
    [InlineData(true, 0L, Silent)]
    [InlineData(true, Silent, Silent)]
    [InlineData(true, 0L, 0L, 0L, 9000L)]
    [InlineData(false)]
    [InlineData(false, 0L, 3000L)]
    [InlineData(false, 0L, 0L, 9000L, 9000L)]
    [InlineData(false, 0L, 9000L, Silent, Silent)]
    public void A_server_that_is_behind_stands_aside_unless_most_are(bool expected, params long[] agesMs)
    {
        LeaderContact?[] others = Array.ConvertAll(agesMs, static ms => ms == Silent ? null : (LeaderContact?)new LeaderContact(true, ms));

        Assert.Equal(expected, AsideRule.StandsAside(new LeaderContact(true, 5000), others));
    }

    [Fact]
    public void A_server_that_is_cut_off_from_all_goes_on_answering_stale_reads() =>
        Assert.False(AsideRule.StandsAside(new LeaderContact(false, 60_000), [null, null]));

    [Theory]
    [InlineData(4999, false, false)]
    [InlineData(5000, false, true)]
    [InlineData(1000, true, true)]
    [InlineData(999, true, false)]
    public void It_returns_only_when_it_has_caught_up(long ageMs, bool isAside, bool expected) =>
        Assert.Equal(expected, AsideRule.IsBehind(new LeaderContact(true, ageMs), isAside));

    [Fact]
    public void Behind_is_not_leaderless()
    {
        LeaderContact behind = LeaderContact.Of("leader", silenceMs: 50, ageMs: 60_000);

        Assert.Equal((true, false, false), (behind.IsKnown, behind.IsLost, behind.IsCurrent));
    }
}
