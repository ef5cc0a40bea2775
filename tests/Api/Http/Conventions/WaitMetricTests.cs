using System.Diagnostics.Metrics;
using System.Net;
using Microsoft.Extensions.Logging.Abstractions;
using Praetor.Api.Http;
using Praetor.Api.Http.Connections;
using Praetor.Api.Http.Pipeline;
using Praetor.Runtime.Telemetry;
using Praetor.Tests.Agent;
using Praetor.Tests.Support;

namespace Praetor.Tests.Http.Conventions;

/// <summary>Which requests the chart of slow requests leaves out (ui 4.14).</summary>
public sealed class WaitMetricTests
{
    [Theory]
    [InlineData("/v1/probe?stale", false)]
    [InlineData("/v1/probe?index=7", true)]
    [InlineData("/v1/probe?hash=a", true)]
    [InlineData("/v1/stream", true)]
    public async Task Blocking_queries_and_streams_are_counted_without_their_time(string target, bool isWait)
    {
        var time = new ManualTime();
        using var meter = new Meter("waits");
        using var store = new MetricStore(meter, new MetricOptions(), time);
        var routes = new RouteTable();
        routes.Map("GET", "/v1/probe", static request => request.RespondTrueAsync(), RouteRules.Public);
        routes.Map("GET", "/v1/stream", static request => request.RespondTrueAsync(), RouteRules.Public, isStream: true);
        var services = new ApiServices(null, new HttpOptions(), time, NullLoggerFactory.Instance, new HttpMeters(meter, "n1"));
        await using var server = new HttpServer(services, routes);
        server.Start([new IPEndPoint(IPAddress.Loopback, 0)]);
        using var client = new HttpClient();

        await client.GetStringAsync($"http://{server.EndPoints[0]}{target}", TestContext.Current.CancellationToken);
        await AgentHarness.UntilAsync(() => store.Latest.Values.Count > 0, "nothing is measured");
        time.Advance(MetricStore.IntervalLength);

        MetricLine line = Assert.Single(store.History.Lines);
        Assert.Equal((1, isWait), (line.Values[0], float.IsNaN(line.Worst[0])));
    }
}
