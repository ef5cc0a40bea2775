using Microsoft.Extensions.Logging.Abstractions;
using Praetor.Core.Background;
using Praetor.Runtime.Agent.Checks;
using Praetor.Tests.Support;

namespace Praetor.Tests.Agent.Checks;

/// <summary>Checks with an interval of a second, whose first runs are spread evenly.</summary>
public class ManyChecksTests
{
    private static readonly TimeSpan s_interval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan s_watched = TimeSpan.FromSeconds(7);

    private readonly ManualTime _time = new();

    [Fact]
    public async Task Each_of_2000_checks_runs_on_time_while_a_tenth_of_them_hang()
    {
        TimedProbe[] probes = await RunAsync(2000, static number => number % 10 == 0 ? s_timeout : TimeSpan.Zero);

        Assert.All(probes, static probe =>
        {
            TimeSpan period = s_interval + probe.Duration;
            Assert.InRange(probe.Starts[0], TimeSpan.Zero, s_interval);
            Assert.All(probe.Gaps, gap => Assert.InRange(gap, period - IntervalRunner.Beat, period));
            Assert.InRange(s_watched - probe.Starts[^1], TimeSpan.Zero, period);
        });
    }

    [Fact]
    public async Task Checks_share_their_wakeups_and_stay_spread_over_the_interval()
    {
        TimedProbe[] probes = await RunAsync(200, static _ => TimeSpan.FromMilliseconds(3));

        int beats = (int)(s_interval / IntervalRunner.Beat);
        int[] together = [.. probes.CountBy(static probe => probe.Starts[^1].Ticks % s_interval.Ticks).Select(static each => each.Value)];
        Assert.Equal(Enumerable.Repeat(probes.Length / beats, beats), together);
    }

    [Fact]
    public async Task A_timer_that_fires_early_does_not_make_a_check_run_more_often()
    {
        // Timers drop the fraction of a millisecond, so each run begins and ends before its beat.
        _time.Advance(TimeSpan.FromMilliseconds(0.5));

        TimedProbe[] probes = await RunAsync(1, static _ => TimeSpan.Zero);

        Assert.Equal([s_interval], probes[0].Gaps.Skip(1).Distinct());
    }

    /// <summary>Off the test's own context, all that a timer sets going ends before the clock moves on.</summary>
    private Task<TimedProbe[]> RunAsync(int count, Func<int, TimeSpan> durationOf) => Task.Run(async () =>
    {
        TimedProbe[] probes = [.. Enumerable.Range(0, count).Select(number => new TimedProbe(_time, durationOf(number)))];
        var options = new CheckRunnerOptions();
        var reports = new ReportLog();
        var spec = new CheckSpec { Interval = s_interval };
        List<IntervalRunner> runners = [];
        foreach ((int number, TimedProbe probe) in probes.Index())
        {
            var firstDelay = new FixedRandom(TimeSpan.FromMilliseconds(1 + (number * 1000 / count)));
            runners.Add(new IntervalRunner(spec, probe, options, reports, _time, firstDelay, NullLogger.Instance));
        }

        runners.ForEach(static runner => runner.Start());
        _time.Advance(s_watched);
        foreach (IntervalRunner runner in runners)
            await runner.DisposeAsync();
        return probes;
    });

    private sealed class FixedRandom(TimeSpan drawn) : Random
    {
        public override long NextInt64(long maxValue) => drawn.Ticks;
    }

    /// <summary>Notes when its runs begin. One that takes the whole timeout ends only by its deadline.</summary>
    private sealed class TimedProbe(ManualTime time, TimeSpan duration) : ICheckProbe
    {
        private readonly long _created = time.GetTimestamp();

        public TimeSpan Timeout => s_timeout;

        public TimeSpan Duration => duration;

        public List<TimeSpan> Starts { get; } = [];

        public IEnumerable<TimeSpan> Gaps => Starts.Zip(Starts.Skip(1), static (before, after) => after - before);

        public async ValueTask<CheckResult> RunAsync(CancellationToken deadline)
        {
            Starts.Add(time.GetElapsedTime(_created));
            Task answer = duration < Timeout ? time.Delay(duration, CancellationToken.None) : new TaskCompletionSource().Task;
            await answer.WaitAsync(deadline).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            return answer.IsCompleted ? CheckResult.Passing("ok") : CheckResult.Critical("late");
        }
    }
}
