using Praetor.Api.Http.Mesh;

namespace Praetor.Tests.Http.Mesh;

/// <summary>The leader's memory of what proxies report (mesh 14).</summary>
public sealed class ProxyReportsTests
{
    [Fact]
    public void Reports_take_bounded_memory_and_old_ones_make_room()
    {
        var reports = new ProxyReports();
        var first = new ProxyReport("n", "a", "web", new byte[ProxyReports.MaxBytes / 2], DateTimeOffset.UnixEpoch);
        DateTimeOffset later = first.Arrived + (2 * ProxyReports.Lifetime);
        Assert.Equal((true, true, false), (reports.TryPut(first), reports.TryPut(first), reports.TryPut(first with { Id = "b" })));
        Assert.Empty(reports.Of("web", later));
        Assert.True(reports.TryPut(first with { Id = "b", Arrived = later }));
    }
}
