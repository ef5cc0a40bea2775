using Praetor.Api.Http.Mesh;

namespace Praetor.Tests.Http.Mesh;

/// <summary>The leader's memory of what proxies report (mesh 14).</summary>
public sealed class ProxyReportsTests
{
    [Fact]
    public void Reports_take_bounded_memory_and_old_ones_make_room()
    {
        var reports = new ProxyReports(ProxyReports.Lifetime);
        var first = new ProxyReport("n", "a", "web", "token", new byte[ProxyReports.MaxBytes / 3], DateTimeOffset.UnixEpoch);
        DateTimeOffset later = first.Arrived + (2 * ProxyReports.Lifetime);
        Assert.Equal((true, true, false), (reports.TryPut(first), reports.TryPut(first), reports.TryPut(first with { Id = "b" })));
        Assert.Empty(reports.Of("web", later));
        Assert.True(reports.TryPut(first with { Id = "b", Arrived = later }));
    }

    [Fact]
    public void One_token_cannot_take_the_room_of_the_others()
    {
        var reports = new ProxyReports(ProxyReports.Lifetime);
        var report = new ProxyReport("n", "a", "web", "modest", new byte[ProxyReports.MaxBytes / 100], DateTimeOffset.UnixEpoch);
        Assert.Equal(49, Enumerable.Range(0, 100).Count(id => reports.TryPut(report with { Id = $"{id}", Sender = "greedy" })));
        Assert.True(reports.TryPut(report));
    }
}
