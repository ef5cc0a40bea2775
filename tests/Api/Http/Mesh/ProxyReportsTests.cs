using Praetor.Api.Http.Mesh;
using Praetor.Runtime;
using Praetor.Tests.Support;

namespace Praetor.Tests.Http.Mesh;

/// <summary>The leader's memory of what proxies report (mesh 14).</summary>
public sealed class ProxyReportsTests
{
    [Fact]
    public void Reports_take_bounded_memory_and_old_ones_make_room()
    {
        var reports = new ProxyReports(ProxyReports.Lifetime);
        var first = new ProxyReport("n", "a", "web", "token", new byte[ProxyReports.MaxBytes / 3], Moment.Of(new ManualTime()));
        Moment later = first.Arrived + (2 * ProxyReports.Lifetime);
        Assert.Equal((true, true, false), (reports.TryPut(first), reports.TryPut(first), reports.TryPut(first with { Id = "b" })));
        Assert.Empty(reports.Of("web", later));
        Assert.True(reports.TryPut(first with { Id = "b", Arrived = later }));
    }

    [Theory]
    [InlineData(-1, 36, 0)]
    [InlineData(1, 34, 1)]
    public void A_step_of_the_wall_clock_does_not_change_how_long_a_report_counts(int stepHours, int passedSeconds, int count)
    {
        var time = new ManualTime();
        var reports = new ProxyReports(ProxyReports.Lifetime);
        reports.TryPut(new ProxyReport("n", "a", "web", "token", [], Moment.Of(time)));

        time.StepWallClock(TimeSpan.FromHours(stepHours));
        time.Advance(TimeSpan.FromSeconds(passedSeconds));

        Assert.Equal(count, reports.All(Moment.Of(time)).Length);
    }

    [Fact]
    public void One_token_cannot_take_the_room_of_the_others()
    {
        var reports = new ProxyReports(ProxyReports.Lifetime);
        var report = new ProxyReport("n", "a", "web", "modest", new byte[ProxyReports.MaxBytes / 100], Moment.Of(new ManualTime()));
        Assert.Equal(49, Enumerable.Range(0, 100).Count(id => reports.TryPut(report with { Id = $"{id}", Sender = "greedy" })));
        Assert.True(reports.TryPut(report));
    }
}
