using Praetor.Core;

namespace Praetor.Tests.Runtime;

public class BackoffTests
{
    private static readonly Backoff s_backoff = new(TimeSpan.FromSeconds(5), TimeSpan.FromSeconds(60));

    [Theory]
    [InlineData(null, "0 0 5 10 20 40 60 60")]
    [InlineData(1, "0 0 5 10 15 20 25 60")]
    [InlineData(2, "0 0 5 20 45 60 60 60")]
    public void Pauses_grow_from_the_first_to_the_longest(int? power, string seconds)
    {
        int[] failures = [-1, 0, 1, 2, 3, 4, 5, int.MaxValue];
        Assert.Equal(seconds, string.Join(' ', failures.Select(count => (s_backoff with { Power = power }).After(count).TotalSeconds)));
    }

    [Fact]
    public void The_limit_also_holds_for_the_first_pause() =>
        Assert.Equal(TimeSpan.FromSeconds(1), (s_backoff with { Longest = TimeSpan.FromSeconds(1) }).After(1));

    [Theory]
    [InlineData(1, 0, 2.5)]
    [InlineData(1, 0.5, 5)]
    [InlineData(9, 0.75, 75)]
    public void Jitter_spreads_every_pause_over_its_range(int failures, double random, double seconds) =>
        Assert.Equal(seconds, (s_backoff with { Jitter = (0.5, 1.5) }).After(failures, random).TotalSeconds);
}
