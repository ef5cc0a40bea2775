using Praetor.Runtime.Telemetry;
using Praetor.Tests.Support;

namespace Praetor.Tests.Runtime.Telemetry;

/// <summary>What a server remembers of its own disk (ui 4.13).</summary>
public sealed class SyncTimesTests
{
    private readonly ManualTime _time = new();

    [Theory]
    [InlineData(1, 1, 0.4)]
    [InlineData(1, 2, 40)]
    [InlineData(99, 1, 0.4)]
    [InlineData(99, 2, 40)]
    [InlineData(990, 10, 0.4)]
    [InlineData(990, 11, 40)]
    public void One_slow_sync_in_a_hundred_does_not_count(int quick, int slow, double expected)
    {
        var syncs = new SyncTimes(_time);
        Assert.Null(syncs.Percentile99);

        for (int i = 0; i < quick + slow; i++)
            syncs.Add(i < quick ? 0.4 : 40);

        Assert.InRange(syncs.Percentile99!.Value.TotalMilliseconds, expected * 0.95, expected * 1.05);
    }

    [Fact]
    public void A_disk_that_has_recovered_is_no_longer_slow_after_some_minutes()
    {
        var syncs = new SyncTimes(_time);
        syncs.Add(40);
        syncs.Add(40);

        _time.Advance(TimeSpan.FromMinutes(2));
        syncs.Add(1);
        Assert.InRange(syncs.Percentile99!.Value.TotalMilliseconds, 38, 42);

        _time.Advance(TimeSpan.FromMinutes(2));
        Assert.InRange(syncs.Percentile99!.Value.TotalMilliseconds, 0.9, 1.1);

        _time.Advance(TimeSpan.FromMinutes(4));
        Assert.Null(syncs.Percentile99);
    }
}
