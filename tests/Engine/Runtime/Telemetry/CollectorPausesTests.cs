using System.Diagnostics.Metrics;
using Praetor.Runtime.Telemetry;
using Praetor.Tests.Agent;
using Praetor.Tests.Support;

namespace Praetor.Tests.Runtime.Telemetry;

/// <summary>The longest pause of the collector (config 8). The collections are real, and their lengths are made up.</summary>
public sealed class CollectorPausesTests : IDisposable
{
    private readonly Meter _meter = new("pauses");
    private readonly ManualTime _time = new();
    private readonly MetricStore _store;
    private readonly CollectorPauses _pauses;
    private long _totalMs = 5000;
    private long _seenMs;

    public CollectorPausesTests()
    {
        _store = new MetricStore(_meter, new MetricOptions(), _time);
        _pauses = new CollectorPauses(_meter, _time, () =>
        {
            long total = Volatile.Read(ref _totalMs);
            Volatile.Write(ref _seenMs, total);
            return TimeSpan.FromMilliseconds(total);
        });
    }

    public void Dispose()
    {
        _pauses.Dispose();
        _store.Dispose();
        _meter.Dispose();
    }

    [Fact]
    public async Task A_long_pause_between_short_ones_is_told_though_no_gauge_was_read_meanwhile()
    {
        foreach (int milliseconds in (int[])[3, 400, 2, 1])
            await PauseAsync(milliseconds);

        Assert.Equal(TimeSpan.FromMilliseconds(400), _pauses.Longest());
        MetricSummary SummaryOf(string name) => _store.Latest.Values.Single(each => each.Series.Name == name).Summary;
        Assert.Equal(400e6, SummaryOf("runtime.max_gc_pause_ns").Max);
        Assert.Equal((4, 400e6), (SummaryOf("runtime.gc_pause_ns").Count, SummaryOf("runtime.gc_pause_ns").Max));
    }

    [Fact]
    public async Task A_pause_is_kept_for_an_hour()
    {
        await PauseAsync(400);
        _time.Advance(TimeSpan.FromMinutes(60));
        await PauseAsync(7);
        Assert.Equal(TimeSpan.FromMilliseconds(400), _pauses.Longest());

        _time.Advance(TimeSpan.FromMinutes(1));
        Assert.Equal(TimeSpan.FromMilliseconds(7), _pauses.Longest());
    }

    private Task PauseAsync(int milliseconds)
    {
        long total = Interlocked.Add(ref _totalMs, milliseconds);
        // Other tests collect, too, and may do so just while the next garbage is made.
        return AgentHarness.UntilAsync(() =>
        {
            GC.Collect(1);
            GC.WaitForPendingFinalizers();
            return Volatile.Read(ref _seenMs) == total;
        }, "no collection is noticed");
    }
}
