using System.Collections.Concurrent;
using System.Diagnostics.Metrics;
using Microsoft.Extensions.Logging;
using Praetor.Api.Http.Agent;
using Praetor.Api.Http.Pipeline;
using Praetor.Api.Logging;
using Praetor.Core.Acl;
using Praetor.Runtime.Telemetry;
using Praetor.Tests.Support;

namespace Praetor.Tests.Http.Agent;

/// <summary>The streams of an agent end with the right of their token (acl 7).</summary>
public sealed class StreamRightsTests : IAsyncLifetime
{
    private readonly ConcurrentDictionary<string, string> _rules = new() { ["t"] = """agent_prefix "" { policy = "read" }""" };
    private readonly ManualTime _time = new();
    private readonly Meter _meter = new("streams");
    private readonly LogMonitor _monitor = new(LogLevel.Information, json: false, static _ => { });
    private RuledCallers _callers = null!;
    private MetricStore _metrics = null!;
    private TestServer _server = null!;

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    public async ValueTask InitializeAsync()
    {
        (_callers, _metrics) = (new RuledCallers(_rules), new MetricStore(_meter, new MetricOptions(), new ManualTime()));
        _server = await TestServer.StartAsync(new TestServerOptions
        {
            Callers = _callers,
            Time = _time,
            Map = (routes, _) =>
            {
                RouteRules read = RouteRules.Agent.Needing(AclResource.Agent, AclLevel.Read);
                routes.Map("GET", "/monitor", new MonitorEndpoint((_, _) => _monitor).StreamAsync, read);
                routes.Map("GET", "/metrics", new MetricsEndpoints(_metrics).StreamAsync, read);
            },
        });
    }

    public async ValueTask DisposeAsync()
    {
        await _server.DisposeAsync();
        _metrics.Dispose();
        _meter.Dispose();
    }

    [Theory]
    [InlineData("/monitor", true)]
    [InlineData("/monitor", false)]
    [InlineData("/metrics", true)]
    [InlineData("/metrics", false)]
    public async Task A_silent_stream_ends_when_its_token_is_gone_or_has_lost_the_right(string path, bool isGone)
    {
        using StreamReader stream = await OpenAsync(path);
        Revoke(isGone);

        Task<string> rest = stream.ReadToEndAsync(Cancellation).WaitAsync(TimeSpan.FromMinutes(1), Cancellation);
        for (; !rest.IsCompleted; await Task.Yield())
            _time.Advance(TimeSpan.FromMilliseconds(10));

        Assert.Equal("", await rest);
    }

    [Fact]
    public async Task No_line_is_sent_after_the_end_of_the_token()
    {
        using StreamReader stream = await OpenAsync("/monitor");
        _monitor.Add("before\n"u8.ToArray());
        Assert.Equal("before", await stream.ReadLineAsync(Cancellation));

        Revoke(isGone: true);
        _monitor.Add("after\n"u8.ToArray());

        Assert.Null(await stream.ReadLineAsync(Cancellation));
    }

    private async Task<StreamReader> OpenAsync(string path) =>
        new(await _server.Client.GetStreamAsync(new Uri($"{path}?token=t", UriKind.Relative), Cancellation));

    private void Revoke(bool isGone)
    {
        _rules["t"] = """node_prefix "" { policy = "read" }""";
        if (isGone)
            _rules.Clear();
        _callers.Forget();
    }
}
