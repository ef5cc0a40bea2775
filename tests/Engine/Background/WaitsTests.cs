using Praetor.Core.Background;
using Praetor.Tests.Agent;
using Praetor.Tests.Support;

namespace Praetor.Tests.Background;

/// <summary>Waits take any duration, and a paced loop cannot spin.</summary>
public sealed class WaitsTests
{
    private readonly ManualTime _time = new();

    [Theory]
    [InlineData(0, true)]
    [InlineData(-1, true)]
    [InlineData(-36_500, true)]
    [InlineData(36_500, false)]
    public async Task The_system_clock_takes_any_duration(int days, bool hasPassed)
    {
        TimeSpan span = TimeSpan.FromDays(days);
        TimeProvider time = TimeProvider.System;
        using CancellationTokenSource deadline = time.Deadline(span);
        using PeriodicTimer ticker = time.Ticker(span);
        using DutyTimer timer = new DutyTimer(time, "sample", () => { }).After(span).Every(span);
        deadline.SetDeadline(span);
        Assert.Equal(hasPassed, deadline.IsCancellationRequested);
        using var ended = new CancellationTokenSource();
        Assert.Equal(hasPassed, time.Delay(span, ended.Token).IsCompleted);
        Assert.Equal(hasPassed, new TaskCompletionSource().Task.WithinAsync(span, time, ended.Token).IsCompleted);
        await ended.CancelAsync();
    }

    [Fact]
    public async Task A_long_delay_takes_its_whole_time()
    {
        Task delay = _time.Delay(TimeSpan.FromDays(60));
        _time.Advance(TimeSpan.FromDays(49));
        await AgentHarness.UntilAsync(() => _time.TimesLeft.Contains(TimeSpan.FromDays(11)), "the rest is not waited for");
        _time.Advance(TimeSpan.FromDays(11));
        await delay;
    }

    [Fact]
    public void A_loop_that_never_waits_is_paused_after_a_burst()
    {
        var pace = new LoopPace(_time, CancellationToken.None);
        Assert.Equal(1000, Enumerable.Range(0, 5000).TakeWhile(_ => pace.NextRoundAsync().AsTask().IsCompleted).Count());
    }

    [Fact]
    public void A_loop_with_200_rounds_a_second_is_never_paused()
    {
        var pace = new LoopPace(_time, CancellationToken.None);
        for (int round = 0; round < 5000; round++)
        {
            Assert.True(pace.NextRoundAsync().AsTask().IsCompleted);
            _time.Advance(TimeSpan.FromMilliseconds(5));
        }
    }

    [Fact]
    public Task A_cancelled_loop_gets_no_round() => Assert.ThrowsAnyAsync<OperationCanceledException>(
        async () => await new LoopPace(_time, new CancellationToken(canceled: true)).NextRoundAsync());
}
