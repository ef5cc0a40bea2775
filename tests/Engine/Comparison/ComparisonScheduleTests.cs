using Praetor.Core.Comparison;

namespace Praetor.Tests.Comparison;

public sealed class ComparisonScheduleTests
{
    private readonly ComparisonSchedule _schedule = new(startMs: 1000);

    [Fact]
    public void A_server_compares_soon_after_its_start_and_then_hourly()
    {
        long first = _schedule.DueMs;

        _schedule.OnMarker(first);

        Assert.Equal((4000, 3_604_000), (first, _schedule.DueMs));
    }

    [Theory]
    [InlineData(10, 1900, false)]
    [InlineData(10, 2000, true)]
    [InlineData(30_000, 590_000, false)]
    [InlineData(30_000, 600_000, true)]
    public void Callers_cannot_keep_the_servers_busy(long workMs, long askedMs, bool isCompared)
    {
        _schedule.OnMarker(0);
        _schedule.OnDigest(workMs);

        Assert.Equal(isCompared, _schedule.TryWant(askedMs));
    }

    [Fact]
    public void Unclear_comparisons_are_repeated_with_growing_pauses()
    {
        List<long> pauses = [];
        for (int round = 0; round < 3; round++)
        {
            _schedule.OnMarker(0);
            _schedule.OnJudged(isWorthRepeating: true, nowMs: 0);
            pauses.Add(_schedule.DueMs);
        }

        Assert.Equal([5000, 10_000, 20_000], pauses);
    }
}
