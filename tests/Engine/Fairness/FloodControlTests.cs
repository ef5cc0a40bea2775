using Praetor.Core.Fairness;

namespace Praetor.Tests.Fairness;

/// <summary>Which clients are slowed and what they get, in virtual time (http-core 1.8).</summary>
public sealed class FloodControlTests
{
    private static readonly FloodLimits s_limits = new(FullLoad: 2);
    private static readonly TimeSpan s_longWait = TimeSpan.FromMilliseconds(500);

    private readonly FloodControl _control = new();
    private readonly Standing _client = new() { Load = 2 };
    private readonly Standing _other = new() { Load = 0.001, Rate = 50 };

    [Slow]
    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public void A_bulk_writer_beside_ten_reads_a_second_gets_all_that_it_gets_without_fairness(int threads) =>
        Assert.Equal(new BusyAgent(threads, 128, 60) { IsFair = false }.Run(20), new BusyAgent(threads, 128, 60).Run(20));

    [Theory]
    [InlineData(2, 128, 5000, 10)]
    [InlineData(1, 32, 20_000, 10)]
    [InlineData(8, 200, 50_000, 10)]
    [InlineData(2, 128, 50_000, 1)]
    [InlineData(2, 128, 200, 500)]
    public void A_flood_that_delays_others_is_slowed_and_gets_most_of_the_agent(int threads, int connections, long costUs, int reads)
    {
        var unfair = new BusyAgent(threads, connections, costUs) { ReadsPerSecond = reads, IsFair = false }.Run(5);
        var agent = new BusyAgent(threads, connections, costUs) { ReadsPerSecond = reads };
        agent.Run(20);

        var fair = agent.Run(60);

        Assert.InRange(fair.MeanMs, 0, unfair.MeanMs / 8);
        Assert.InRange(fair.Used, 0.8, 1);
    }

    [Fact]
    public void A_lone_client_may_use_the_whole_agent() =>
        Assert.InRange(new BusyAgent(2, 128, 5000) { ReadsPerSecond = 0 }.Run(60).Used, 0.99, 1.01);

    [Fact]
    public void A_flood_is_released_when_the_others_have_gone()
    {
        var agent = new BusyAgent(2, 128, 5000);
        agent.Run(20);
        Assert.True(agent.IsSlowed);
        agent.ReadsPerSecond = 0;
        agent.Run(6);
        Assert.False(agent.IsSlowed);
    }

    [Fact]
    public void A_client_is_released_when_its_requests_no_longer_delay_others()
    {
        var agent = new BusyAgent(2, 16, 20_000);
        agent.Run(20);
        Assert.True(agent.IsSlowed);
        agent.CostUs = 500;
        agent.Run(25);
        Assert.False(agent.IsSlowed);
    }

    [Fact]
    public void Waits_that_other_programs_cause_do_not_take_the_whole_share()
    {
        var agent = new BusyAgent(2, 128, 500) { ForeignWaitUs = 15_000 };
        agent.Run(20);
        Assert.InRange(agent.Run(30).Used, 0.5, 1);
    }

    /// <summary>A letter is a second: in F others wait, in a dot the client is idle, and after S it is slowed.</summary>
    [Theory]
    [InlineData("FFFF", "..SS")]
    [InlineData("FF....FF....FF", "..............")]
    [InlineData("FF.FF", "....S")]
    [InlineData("FFF.......", "..SSSSSS..")]
    public void A_flood_is_slowed_while_it_lasts_and_a_burst_is_not(string seconds, string expected) =>
        Assert.Equal(expected, string.Concat(seconds.Select(second =>
        {
            _client.Load = second == 'F' ? 2 : 0;
            Judge(1, s_longWait);
            return _client.IsSlowed ? 'S' : '.';
        })));

    [Fact]
    public void A_light_client_is_not_blamed_for_waits()
    {
        _client.Load = 0.04;
        Judge(10, s_longWait);
        Assert.Equal((false, false), (_client.IsSlowed, _control.IsContended));
    }

    [Theory]
    [InlineData(0.001, true)]
    [InlineData(0.1, false)]
    public void On_a_slow_machine_the_client_with_most_of_the_load_is_slowed(double otherLoad, bool isSlowed)
    {
        (_client.Load, _other.Load) = (0.15, otherLoad);
        Judge(3, s_longWait);
        Assert.Equal(isSlowed, _client.IsSlowed);
    }

    [Theory]
    [InlineData(0.001, 0.05)]
    [InlineData(0.15, 0.15)]
    public void A_slowed_client_keeps_a_least_share_and_as_much_as_all_light_ones_together(double otherLoad, double share)
    {
        _other.Load = otherLoad;
        Judge(20, s_longWait);
        Assert.Equal(share, _control.Share, 6);
    }

    [Fact]
    public void A_heavy_client_below_the_share_of_a_flood_is_not_slowed()
    {
        var modest = new Standing { Load = 0.3 };
        for (int i = 0; i < 3; i++)
            _control.Judge([_client, modest, _other], s_longWait, s_limits);
        Assert.Equal((true, false), (_client.IsSlowed, modest.IsSlowed));
    }

    [Theory]
    [InlineData(1.0, 300, true)]
    [InlineData(1.0, 6, false)]
    [InlineData(0.2, 40, false)]
    [InlineData(0.0, 300, false)]
    public void Writes_answer_for_the_part_of_the_log_that_they_keep_busy(double writeLoad, double elapsedMs, bool isSlowed)
    {
        (_client.WriteLoad, _other.TimedWriteRate, _other.TimedWriteWaiting) = (writeLoad, 10, 10 * elapsedMs / 1000);
        Judge(5, TimeSpan.Zero);
        Assert.Equal(isSlowed, _client.IsSlowed);
    }

    private void Judge(int periods, TimeSpan threadWait)
    {
        for (int i = 0; i < periods; i++)
            _control.Judge([_client, _other], threadWait, s_limits);
    }
}
