using System.Collections.Concurrent;
using Praetor.Core.Background;
using Praetor.Tests.Agent;
using Praetor.Tests.Support;

namespace Praetor.Tests.Background;

/// <summary>The loops, timers and tasks of a part outlive their failures, and end with the part.</summary>
public sealed class DutiesTests
{
    private static readonly TimeSpan s_second = TimeSpan.FromSeconds(1);

    private readonly ManualTime _time = new();
    private readonly ConcurrentQueue<DutyFailure> _reported = new();
    private readonly InvalidOperationException _fault = new("planted");
    private readonly Duties _duties;
    private int _runs;

    public DutiesTests() => _duties = new Duties(_time, _reported.Enqueue);

    [Fact]
    public async Task A_failed_loop_is_reported_and_begins_again_after_growing_pauses()
    {
        Task loop = _duties.Loop("sweep", _ => ++_runs < 3 ? throw _fault : Task.CompletedTask);
        foreach (TimeSpan pause in new[] { s_second, 2 * s_second })
        {
            await AgentHarness.UntilAsync(() => _time.TimesLeft.Contains(pause), $"the loop does not pause for {pause}");
            _time.Advance(pause);
        }

        await loop;
        Assert.Equal(Enumerable.Repeat(new DutyFailure("sweep", _fault, DutyOutcome.Restarted), 2), _reported);
    }

    [Fact]
    public async Task A_stopped_loop_ends_without_a_report()
    {
        _ = _duties.Loop("sweep", stopping => _time.Delay(Timeout.InfiniteTimeSpan, stopping));
        await _duties.DisposeAsync();
        Assert.Empty(_reported);
    }

    [Fact]
    public async Task A_loop_that_pauses_after_a_failure_does_not_run_after_the_stop()
    {
        _ = _duties.Loop("sweep", _ => ++_runs > 0 ? throw _fault : Task.CompletedTask, beginsHere: true);
        await _duties.DisposeAsync();
        Assert.Equal(1, _runs);
    }

    [Fact]
    public async Task Nothing_begins_after_the_stop()
    {
        _duties.Timer("earlier", () => _runs++).Every(s_second);
        await _duties.DisposeAsync();
        _duties.Timer("later", () => _runs++).Every(s_second);
        await _duties.Loop("later", _ => Task.FromResult(_runs++));
        Assert.Equal((0, 0), (_runs, _time.ActiveTimers));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task The_stop_waits_for_loops_and_tasks(bool isLoop)
    {
        var work = new TaskCompletionSource();
        if (isLoop)
            _ = _duties.Loop("work", _ => work.Task);
        else
            _duties.Track("work", work.Task);
        Task stopped = _duties.DisposeAsync().AsTask();
        Assert.False(stopped.IsCompleted);
        work.SetResult();
        await stopped;
    }

    [Fact]
    public void The_stop_waits_for_the_running_action_of_a_timer()
    {
        bool? hasStopped = null;
        _duties.Timer("sweep", () => hasStopped = _duties.DisposeAsync().AsTask().IsCompleted).After(s_second);
        _time.Advance(s_second);
        Assert.False(hasStopped);
    }

    [Fact]
    public void A_task_reports_its_exception_but_not_its_cancellation()
    {
        _duties.Track("call", Task.FromException(_fault));
        _duties.Track("call", Task.FromCanceled(new CancellationToken(canceled: true)));
        Assert.Equal([new DutyFailure("call", _fault, DutyOutcome.Dropped)], _reported);
    }

    [Theory]
    [InlineData(false, false)]
    [InlineData(true, false)]
    [InlineData(false, true)]
    [InlineData(true, true)]
    public void A_vital_task_that_breaks_off_is_fatal_unless_its_part_stops(bool isCancelled, bool isStopping)
    {
        if (isStopping)
            _duties.Dispose();
        Task ended = isCancelled ? Task.FromCanceled(new CancellationToken(canceled: true)) : Task.FromException(_fault);
        _duties.Track("write", ended, isVital: true);
        Assert.Equal(isStopping ? [] : [DutyOutcome.Fatal], _reported.Select(failure => failure.Outcome));
    }

    [Fact]
    public void A_failing_timer_is_reported_and_keeps_its_period()
    {
        _duties.Timer("sweep", () => throw _fault).Every(10 * s_second);
        _time.Advance(30 * s_second);
        Assert.Equal(Enumerable.Repeat(new DutyFailure("sweep", _fault, DutyOutcome.Dropped), 3), _reported);
    }

    [Fact]
    public void A_timer_that_is_set_once_runs_until_it_succeeds()
    {
        _duties.Timer("expiry", () => _ = ++_runs < 3 ? throw _fault : 0).After(s_second);
        _time.Advance(60 * s_second);
        Assert.Equal(3, _runs);
    }

    [Fact]
    public void A_vital_timer_lets_its_exception_pass()
    {
        _duties.Timer("sessions", () => throw _fault, isVital: true).After(s_second);
        Assert.Same(_fault, Record.Exception(() => _time.Advance(s_second)));
    }

    [Fact]
    public void A_timer_keeps_a_period_of_100_years()
    {
        TimeSpan century = TimeSpan.FromDays(36_500);
        List<TimeSpan> runs = [];
        long begun = _time.GetTimestamp();
        _duties.Timer("rare", () => runs.Add(_time.GetElapsedTime(begun))).Every(century);
        _time.Advance(2.5 * century);
        Assert.Equal([century, 2 * century], runs);
    }
}
