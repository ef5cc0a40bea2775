using Praetor.Core.Background;

namespace Praetor.Tests.Background;

public sealed class FailureTimesTests
{
    [Theory]
    [InlineData(new[] { 0, 1 }, 1, false)]
    [InlineData(new[] { 0, 0, 0, 0 }, 0, false)]
    [InlineData(new[] { 0, 1, 3 }, 7, true)]
    [InlineData(new[] { 0, 1, 3 }, 13, false)]
    [InlineData(new[] { 0, 300, 600 }, 900, true)]
    [InlineData(new int[0], 0, false)]
    [InlineData(new[] { 0, 3600, 7200 }, 7200, false)]
    public void A_duty_keeps_failing_from_its_third_failure_until_the_next_is_overdue(int[] failedAt, int second, bool keepsFailing)
    {
        var times = new FailureTimes();
        Array.ForEach(failedAt, each => times.Add(each * 1000));
        Assert.Equal(keepsFailing, times.KeepsFailing(second * 1000));
    }
}
