using Praetor.Core.Codec;
using Praetor.Core.Views;

namespace Praetor.Tests.Runtime.Cluster;

/// <summary>When a server lets others answer in its place (gossip-raft 8.2).</summary>
public sealed class AsideRuleTests
{
    private static readonly LeaderContact s_behind = new(true, 5000);

    [Theory]
    [InlineData("current", true, true)]
    [InlineData("current current", true, true)]
    [InlineData("current current current lagging", true, true)]
    [InlineData("", false, false)]
    [InlineData("current lagging", false, false)]
    [InlineData("current current lagging lagging", false, false)]
    [InlineData("current silent", false, true)]
    [InlineData("silent silent", false, true)]
    [InlineData("leaderless", false, false)]
    public void A_server_that_is_behind_stands_aside_unless_most_may_be(string others, bool withBacklog, bool withoutEntries)
    {
        bool StandsAside(bool hasBacklog) => AsideRule.StandsAside(s_behind, isAside: false, hasBacklog, Answers(others));

        Assert.Equal((withBacklog, withoutEntries), (StandsAside(hasBacklog: true), StandsAside(hasBacklog: false)));
    }

    [Fact]
    public void An_election_does_not_bring_a_server_back() =>
        Assert.True(AsideRule.StandsAside(s_behind, isAside: true, hasBacklog: true, Answers("leaderless leaderless")));

    [Fact]
    public void A_server_that_is_cut_off_from_all_goes_on_answering_stale_reads() =>
        Assert.False(AsideRule.StandsAside(new LeaderContact(false, 60_000), isAside: false, hasBacklog: false, Answers("silent silent")));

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

    private static LeaderAnswer?[] Answers(string kinds) => [.. kinds.Split(' ', StringSplitOptions.RemoveEmptyEntries).Select(Answer)];

    private static LeaderAnswer? Answer(string kind) => kind switch
    {
        "current" => new LeaderAnswer(new LeaderContact(true, 100)),
        "lagging" => new LeaderAnswer(new LeaderContact(true, 3000)),
        "leaderless" => new LeaderAnswer(new LeaderContact(false, 1200)),
        _ => null,
    };
}
