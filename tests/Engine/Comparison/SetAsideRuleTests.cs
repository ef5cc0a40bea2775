using Praetor.Core.Comparison;
using Praetor.Core.Consensus;

namespace Praetor.Tests.Comparison;

/// <summary>Each letter is a verdict: Equal, Outvoted, Undecided or Not compared. "R" is an operator's release.</summary>
public sealed class SetAsideRuleTests
{
    [Theory]
    [InlineData("O", false)]
    [InlineData("OO", true)]
    [InlineData("ONO", true)]
    [InlineData("OEO", false)]
    [InlineData("OUO", false)]
    [InlineData("UUU", false)]
    [InlineData("OONU", true)]
    [InlineData("OOE", false)]
    [InlineData("OOROO", false)]
    [InlineData("OOREOO", true)]
    public void Two_defeats_running_set_a_server_aside_until_it_is_equal_or_released(string events, bool isSetAside) =>
        Assert.Equal(isSetAside, After(events).IsSetAside);

    [Theory]
    [InlineData("EN", Likeness.NotCompared)]
    [InlineData("ON", Likeness.Outvoted)]
    public void A_comparison_without_a_result_proves_no_equality_and_hides_no_difference(string events, Likeness shown) =>
        Assert.Equal(shown, After(events).Last.Likeness);

    [Theory]
    [InlineData("O", true)]
    [InlineData("OOR", true)]
    [InlineData("OOU", false)]
    [InlineData("E", false)]
    public void Only_a_server_that_is_outvoted_is_healed(string events, bool isHealed) =>
        Assert.Equal(isHealed, After(events).TryBeginHealing());

    [Fact]
    public void A_healed_server_stays_aside_and_forgets_the_verdicts_of_its_old_state()
    {
        SetAsideRule rule = After("OO");
        rule.Healed(index: 10);

        rule.Take(VerdictOf('O', index: 10));

        Assert.Equal((true, Likeness.NotCompared), (rule.IsSetAside, rule.Last.Likeness));
    }

    [Theory]
    [InlineData("", false)]
    [InlineData("11", true)]
    [InlineData("11 11", true)]
    [InlineData("11a 11", false)]
    [InlineData("11a 11 11 11", true)]
    public void It_ends_when_most_voters_are_set_aside(string others, bool stays)
    {
        Dictionary<string, ComparisonReport> reports = others.Split(' ', StringSplitOptions.RemoveEmptyEntries).Index()
            .ToDictionary(static each => $"s{each.Index}", static each => VerdictTests.ReportOf(each.Item));
        var servers = new ClusterConfiguration([.. reports.Keys.Append("own").Select(static id => new ServerMember(id, "", true))]);
        var rule = new SetAsideRule(wasSetAside: true);

        rule.KeepMinority("own", servers, reports);

        Assert.Equal(stays, rule.IsSetAside);
    }

    private static SetAsideRule After(string events)
    {
        var rule = new SetAsideRule(wasSetAside: false);
        foreach ((int place, char happened) in events.Index())
        {
            if (happened == 'R')
                rule.Release();
            else
                rule.Take(VerdictOf(happened, place + 1));
        }

        return rule;
    }

    private static Verdict VerdictOf(char letter, long index) => letter switch
    {
        'E' => new(Likeness.Equal, index, [], []),
        'O' => new(Likeness.Outvoted, index, ["kv"], ["s1", "s2"]),
        'U' => new(Likeness.Undecided, index, ["kv"], []),
        _ => Verdict.None with { Index = index },
    };
}
