using Microsoft.AspNetCore.Http;
using Praetor.Api.Proxy;
using Praetor.Api.Proxy.Observing;

namespace Praetor.Tests.Proxy;

/// <summary>Which calls count as failed in the reports of both sidecars (mesh 14).</summary>
public sealed class CallCountTests : ProxyTest
{
    [Theory]
    [InlineData("")]
    [InlineData("no size\r\n")]
    public async Task A_body_that_the_service_cuts_is_a_failure(string last)
    {
        await StartAsync("http");
        (_, Wire served) = await OpenStreamAsync();
        await served.SendAsync(last);
        served.Dispose();
        await AssertCountsAsync(1, 1, "the response broke off");
    }

    [Fact]
    public async Task A_stream_of_http_2_that_the_service_resets_is_a_failure()
    {
        var seen = new TaskCompletionSource();
        await StartAsync("http2", await ServeAsync(async context =>
        {
            await context.Response.WriteAsync("event");
            await seen.Task;
            context.Abort();
        }, isHttp2: true));
        await (await ConnectAsync(Web.Db, Get)).ReadAsync("event");
        seen.SetResult();
        await AssertCountsAsync(1, 1, "the response broke off");
    }

    [Theory]
    [InlineData(200)]
    [InlineData(403)]
    [InlineData(500)]
    public async Task A_probe_is_not_counted(int status)
    {
        await StartAsync("http", await ServeAsync("db", status));
        await AskAsync(header: $"{CallCounts.ProbeHeader}: true");
        await AskAsync();
        await AssertCountsAsync(1, status == 500 ? 1 : 0);
    }

    [Fact]
    public async Task A_forbidden_call_is_counted_apart()
    {
        await StartAsync("http", await ServeAsync("db", 403));
        await AskAsync();
        await AssertCountsAsync(1, 0);
        Assert.Equal(1, Called()[0].Forbidden);
    }

    [Theory]
    [InlineData("'local_request_timeout_ms':500")]
    [InlineData("'local_idle_timeout_ms':500")]
    public async Task A_body_that_a_timeout_cuts_is_a_failure(string config)
    {
        await StartAsync("http", config: config);
        await OpenStreamAsync();
        Time.Advance(TimeSpan.FromMilliseconds(500));
        await AssertCountsAsync(1, 1);
    }

    [Theory]
    [InlineData("http")]
    [InlineData("http2")]
    public async Task A_caller_that_leaves_a_stream_is_no_failure(string protocol)
    {
        await StartAsync(protocol, await ServeAsync(static async context =>
        {
            while (!context.RequestAborted.IsCancellationRequested)
                await context.Response.WriteAsync("event");
        }, isHttp2: protocol == "http2"));
        using (Wire client = await ConnectAsync(Web.Db, Get))
            await client.ReadAsync("event");
        await AssertCountsAsync(1, 0);
    }

    [Fact]
    public async Task An_open_stream_counts_once_as_a_good_call()
    {
        await StartAsync("http");
        (_, Wire served) = await OpenStreamAsync();
        await AsTimePassesAsync(Task.WhenAny(UntilAsync(() => Called().Length == 2)));
        await served.SendAsync("0\r\n\r\n");
        await AssertCountsAsync(1, 0);
    }

    [Theory]
    [InlineData("14", true, true, 1)]
    [InlineData("14", false, true, 1)]
    [InlineData("14", true, false, 1)]
    [InlineData("0", true, true, 0)]
    [InlineData("5", false, true, 0)]
    [InlineData("5", true, false, 0)]
    public async Task A_grpc_status_is_a_failure_if_it_blames_the_server(string status, bool isTrailer, bool isHttp2, int failures)
    {
        await StartAsync("grpc", await ServeAsync(context =>
        {
            if (isTrailer)
                context.Response.AppendTrailer("grpc-status", status);
            else
                context.Response.Headers["grpc-status"] = status;
            return context.Request.Body.CopyToAsync(isTrailer ? context.Response.Body : Stream.Null);
        }, isHttp2: true));
        await CallAsync(body: new ByteArrayContent([1]) { Headers = { ContentType = new("application/grpc") } }, isHttp2: isHttp2);
        await AssertCountsAsync(1, failures, failures > 0 ? "gRPC status UNAVAILABLE" : "");
    }

    [Fact]
    public async Task The_429_of_a_rate_limit_is_a_failure_and_that_of_a_service_is_not()
    {
        await StartAsync("http", await ServeAsync("db", 429));
        await WriteAsync("'Kind':'service-defaults','Name':'db','RateLimits':{'InstanceLevel':{'RequestsPerSecond':1}}");
        await AskOftenAsync(3);
        await AssertCountsAsync(3, 2, "RateLimits");
        Assert.All(Called(), static cluster => Assert.Equal(TroubleCause.RateLimit, cluster.LastCause));
    }

    [Fact]
    public async Task A_call_that_a_retry_saves_is_no_failure_for_its_caller()
    {
        int tries = 0;
        await StartAsync("http", await ServeAsync(context =>
        {
            context.Response.StatusCode = ++tries == 1 ? 500 : 200;
            return Task.CompletedTask;
        }));
        await RouteAsync("'RetryOn':['5xx']");
        await AskAsync();
        await UntilEndedAsync();
        Assert.Equal([(1L, 0L), (2L, 1L)], Called().Select(static cluster => (cluster.Calls, cluster.Failures)));
    }

    [Fact]
    public async Task An_idle_session_is_cut_with_the_name_of_its_setting_and_is_no_failure()
    {
        Options = new ProxyOptions(TimeSpan.FromSeconds(4));
        await StartAsync("tcp");
        await (await ConnectAsync(Web.Db)).TalkToAsync(await App.AcceptAsync());
        Time.Advance(TimeSpan.FromSeconds(4));
        await AssertCountsAsync(1, 0);
        Assert.True(Log.Contains("no byte moved for 4s, as set by connect.tcp_idle_timeout (or -tcp-idle-timeout) total=1"));
    }

    /// <summary>That of the caller, then that of the callee.</summary>
    private ClusterStatus[] Called() =>
        [.. Web.Proxy.Status.Clusters.Concat(Db.Proxy.Status.Clusters).Where(static each => each.Calls > 0)];

    private Task UntilEndedAsync() => UntilAsync(() => Called().Count(static cluster => cluster.Instances[0].Active == 0) == 2);

    private async Task AssertCountsAsync(long calls, long failures, string error = "")
    {
        await UntilEndedAsync();
        Assert.All(Called(), cluster => Assert.Equal((calls, failures), (cluster.Calls, cluster.Failures)));
        Assert.All(Called(), cluster => Assert.Contains(error, cluster.LastError, StringComparison.Ordinal));
    }
}
