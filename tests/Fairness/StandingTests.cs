using Praetor.Core.Fairness;

namespace Praetor.Tests.Fairness;

/// <summary>Which clients are slowed, on two processors (http-core 1.8).</summary>
public sealed class StandingTests
{
    private readonly Standing _client = new();
    private readonly Standing _other = new() { Load = 0.001, Rate = 50 };

    /// <summary>A letter is a second: F floods, a dot is calm, S is slowed after it.</summary>
    [Theory]
    [InlineData("FFFF", "..SS")]
    [InlineData("FF....FF....FF", "..............")]
    [InlineData("FF.FF", "....S")]
    [InlineData("FFF....", "..SSS..")]
    public void A_flood_is_slowed_while_it_lasts_and_a_burst_is_not(string seconds, string expected) => Assert.Equal(expected, Run(seconds));

    [Theory]
    [InlineData(0)]
    [InlineData(4)]
    public void A_lone_client_may_use_the_whole_agent(double probesPerSecond)
    {
        _other.Rate = probesPerSecond;
        Assert.DoesNotContain('S', Run(new string('F', 600)));
    }

    [Fact]
    public void No_client_is_slowed_while_the_process_uses_little_of_the_machine() => Assert.Equal("......", Run("FFFFFF", processLoad: 0.7));

    [Fact]
    public void A_light_client_is_not_blamed_for_other_work_of_the_process() => Assert.Equal("......", Run("FFFFFF", load: 0.19));

    [Fact]
    public void A_client_is_not_slowed_unless_it_costs_twice_as_much_as_all_others()
    {
        _other.Load = 0.19;
        Assert.Equal("......", Run("FFFFFF", load: 0.3));
    }

    [Fact]
    public void A_slowed_client_gets_as_much_as_all_others_together()
    {
        Run("FFF");
        _other.Load = 0.15;
        Assert.Equal(0.15, Standing.Judge([_client, _other], 1, FloodLimits.Of(2)));
    }

    [Fact]
    public void A_flood_is_released_when_the_others_have_gone()
    {
        Run("FFF");
        _other.Rate = 0;
        Assert.Equal("SS...", Run("FFFFF"));
    }

    [Fact]
    public void A_client_that_needs_more_than_its_share_but_no_longer_floods_is_released()
    {
        Run("FFF");
        Assert.Equal(new string('S', 14) + "......", Run(new string('F', 20), load: 0.1));
    }

    [Fact]
    public void An_endless_flood_is_free_for_less_than_a_hundredth_of_an_hour() => Assert.InRange(Run(new string('F', 3600)).Count(static second => second == '.'), 3, 35);

    private string Run(string seconds, double load = 1, double processLoad = 1.5) => string.Concat(seconds.Select(second =>
    {
        _client.WasHeld = second == 'F' && _client.IsSlowed;
        _client.Load = second != 'F' ? 0 : _client.IsSlowed ? 0.05 : load;
        _client.Rate = _client.Load * 60_000;
        Standing.Judge([_client, _other], processLoad, FloodLimits.Of(2));
        Assert.False(_other.IsSlowed);
        return _client.IsSlowed ? 'S' : '.';
    }));
}
