using Praetor.Runtime.Telemetry;
using Praetor.Tests.Support;

namespace Praetor.Tests.Runtime.Telemetry;

/// <summary>A series that busy threads measure in stripes of their own.</summary>
public sealed class StripedSeriesTests
{
    private readonly MetricSeries _series = new(MetricKind.Sample, "time", [], isCumulative: true);

    [Fact]
    public void The_stripes_add_up_to_the_figures_of_one_series()
    {
        foreach (int value in (int[])[1, 4, 16])
            Measure(value, 10_000, isWait: value == 16).Join();

        QuantileSketch? withoutWaits = null;
        Assert.Equal(4, _series.CopyNewTo(ref withoutWaits));
        Assert.Equal(20_000, withoutWaits!.Count);
        Assert.Equal(new MetricSummary(30_000, 210_000, 1, 16, 2_730_000), _series.TakeInterval(0));
        Assert.InRange(_series.Quantile(0.5), 3.88, 4.12);
    }

    [Fact]
    public void No_measurement_is_lost_while_intervals_end()
    {
        Thread[] threads = [.. Enumerable.Range(0, 4).Select(_ => Measure(1, 500_000))];

        long counted = 0;
        while (threads.Any(static thread => thread.IsAlive))
        {
            counted += _series.TakeInterval(0).Count;
            Thread.Yield();
        }

        Assert.Equal((2_000_000, 2_000_000), (counted + _series.TakeInterval(0).Count, _series.Total.Count));
    }

    [Slow]
    [Fact]
    public void Threads_that_have_ended_leave_no_memory_after_an_idle_interval()
    {
        _series.Measure(1, isWait: false);
        long before = ReachableBytes.Of(_series);
        for (int i = 0; i < 256; i++)
            Measure(1, 2048).Join();

        _series.TakeInterval(0);
        _series.TakeInterval(0);

        Assert.Equal(before, ReachableBytes.Of(_series));
    }

    private Thread Measure(double value, int times, bool isWait = false)
    {
        var thread = new Thread(() =>
        {
            for (int i = 0; i < times; i++)
                _series.Measure(value, isWait);
        });
        thread.Start();
        return thread;
    }
}
