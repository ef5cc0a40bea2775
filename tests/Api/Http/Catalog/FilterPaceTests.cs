using Praetor.Api.Http;
using Praetor.Tests.Support;

namespace Praetor.Tests.Http.Catalog;

public sealed class FilterPaceTests
{
    private readonly ManualTime _time = new();
    private readonly FilterPace _pace;

    public FilterPaceTests() => _pace = new FilterPace(cores: 0.25, _time);

    [Theory]
    [InlineData(1000, 9, false)]
    [InlineData(1, 50, false)]
    [InlineData(3, 50, true)]
    public void Only_a_series_of_slow_filters_makes_the_next_one_wait(int count, int milliseconds, bool waits)
    {
        for (int i = 0; i < count; i++)
            Run("a", milliseconds);

        Assert.Equal(waits, _pace.Wait > TimeSpan.Zero);
    }

    [Fact]
    public void A_flood_gets_its_share()
    {
        long begun = _time.GetTimestamp();
        for (int i = 0; i < 100; i++)
        {
            Run($"{i}", 100);
            _time.Advance(_pace.Wait);
        }

        Assert.InRange(_time.GetElapsedTime(begun).TotalSeconds, 39, 40);
    }

    [Fact]
    public void A_filter_counts_as_quick_until_it_is_slow()
    {
        Run("a", 1);
        Assert.True(_pace.IsQuick("a"));
        Run("a", 20);
        Assert.False(_pace.IsQuick("a"));
    }

    private void Run(string filter, int milliseconds)
    {
        using (_pace.Measure(filter))
            _time.Advance(TimeSpan.FromMilliseconds(milliseconds));
    }
}
