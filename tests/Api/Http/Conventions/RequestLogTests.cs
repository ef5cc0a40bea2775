using System.Text.RegularExpressions;
using Microsoft.Extensions.Logging;
using Praetor.Api.Http.ConfigEntries;
using Praetor.Api.Http.Forwarding;
using Praetor.Api.Http.Pipeline;
using Praetor.Core.Ports;
using Praetor.Runtime;
using Praetor.Runtime.Datacenters;
using Praetor.Runtime.Routing;
using Praetor.Tests.Host;
using Praetor.Tests.Storage;
using Praetor.Tests.Support;

namespace Praetor.Tests.Http.Conventions;

/// <summary>What the log says about requests.</summary>
public sealed class RequestLogTests
{
    [Fact]
    public async Task A_finished_request_is_logged_with_method_url_client_and_latency()
    {
        using var log = new LogLines();
        await using TestServer server = await StartAsync(log);
        await server.GetAsync("/v1/kv/a?recurse&separator=%2F");
        await UntilLoggedAsync(log, "Request finished");
        Assert.Matches("^\\[DEBUG\\] http: Request finished: method=GET url=\"/v1/kv/a\\?recurse&separator=%2F\" from=127\\.0\\.0\\.1:[0-9]+ latency=[0-9.]+[a-z\u00b5]+$",
            Assert.Single(log.All, static line => line.Contains("Request", StringComparison.Ordinal)));
    }

    [Fact]
    public async Task A_long_target_is_cut()
    {
        using var log = new LogLines();
        await using TestServer server = await StartAsync(log);

        await server.GetAsync("/v1/kv/a?dc=" + new string('d', 30_000));

        await UntilLoggedAsync(log, "Request finished");
        Assert.All(log.All, static line => Assert.InRange(line.Length, 0, 9000));
    }

    [Fact]
    public async Task Nothing_is_logged_of_good_requests_above_debug()
    {
        using var log = new LogLines(LogLevel.Information);
        await using TestServer server = await StartAsync(log);
        await server.PutAsync("/v1/kv/a", "1");
        await server.GetAsync("/v1/kv/none");
        Assert.DoesNotContain(log.All, static line => line.Contains("Request", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("/v1/kv/a?token=s3cret", "/v1/kv/a?token=<hidden>")]
    [InlineData("/v1/kv/a?raw&token=s3cret&stale", "/v1/kv/a?raw&token=<hidden>&stale")]
    [InlineData("/v1/kv/a?%74oken=s3cret", "/v1/kv/a?%74oken=<hidden>")]
    [InlineData("/v1/kv/a?token=s3%63ret&token=s3cret", "/v1/kv/a?token=<hidden>&token=<hidden>")]
    public async Task Tokens_are_hidden(string target, string logged)
    {
        using var log = new LogLines();
        await using TestServer server = await StartAsync(log);
        await server.RawAsync($"GET {target} HTTP/1.1\r\nHost: a\r\nX-Consul-Token: s3cret\r\nAuthorization: Bearer s3cret\r\n\r\n");
        await UntilLoggedAsync(log, $"url=\"{logged}\"");
        Assert.DoesNotContain(log.All, static line => line.Contains("s3", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("GET", "/v1/fault", "[ERROR]", "the handler fell over")]
    [InlineData("GET", "/v1/overload", "[WARN] ", "rate limit exceeded, try again later or against a different server")]
    [InlineData("PUT", "/v1/kv/a?cas=x", "[WARN] ", "strconv.ParseUint")]
    [InlineData("DELETE", "/v1/probe", "[INFO] ", "method DELETE not allowed")]
    [InlineData("PUT", "/v1/kv/", "[INFO] ", "Missing key name")]
    public async Task A_failure_is_logged_with_its_client_and_only_a_fault_as_error(string method, string path, string level, string error)
    {
        using var log = new LogLines(LogLevel.Information);
        await using TestServer server = await StartAsync(log);
        await server.SendAsync(method, path);

        string line = Assert.Single(log.All, static line => line.Contains("Request", StringComparison.Ordinal));
        Assert.StartsWith($"{level} http: Request error: method={method} url=", line, StringComparison.Ordinal);
        Assert.Matches($"{Regex.Escape(path)}\"? from=127\\.0\\.0\\.1:[0-9]+ error=\"{error}", line);
    }

    [Fact]
    public async Task A_value_that_is_too_large_is_no_error()
    {
        using var log = new LogLines(LogLevel.Information);
        await using TestServer server = await StartAsync(log);
        Assert.Equal(413, (await server.PutAsync("/v1/kv/a", new string('x', 600_000))).Status);
        string line = Assert.Single(log.All, static line => line.Contains("too large", StringComparison.Ordinal));
        Assert.StartsWith("[INFO] ", line, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_join_of_a_wan_pool_that_is_switched_off_is_no_error()
    {
        using var log = new LogLines(LogLevel.Information);
        string address = Loopback.FreshAddress();
        using var data = new TemporaryDirectory();
        await using HostedAgent agent = await HostedAgent.StartAsync(TimeProvider.System, log, "n1", address, isServer: true, [$$"""
            bind_addr = "{{address}}", client_addr = "{{address}}", server = true, data_dir = "{{data.Path}}", ports { serf_wan = -1 }
            """]);

        Assert.Equal(500, (await agent.SendAsync("PUT", $"/v1/agent/join/{address}?wan=1")).Status);

        string line = Assert.Single(log.All, static line => line.Contains("WAN Federation is disabled", StringComparison.Ordinal));
        Assert.StartsWith("[WARN] ", line, StringComparison.Ordinal);
    }

    [Fact]
    public void Elections_stops_and_lost_servers_are_warnings()
    {
        Exception[] expected =
        [
            new NoLeaderException(), new LeadershipLostException(), new ServerStoppedException(null), new NoServersException(),
            new IOException("rpc error making call", new ServerCallException("no answer", mayHaveRun: true)),
        ];
        Assert.All(expected, static cause => Assert.Equal(LogLevel.Warning, FailureLevel.Of(500, cause)));
    }

    [Fact]
    public void A_failure_of_the_disk_is_an_error()
    {
        IOException full = Assert.Throws<IOException>(static () => File.WriteAllText("/dev/full", "x"));
        Exception[] faults = [full, new IOException("cannot save", full), new InvalidDataException("a record is damaged")];
        Assert.All(faults, static cause => Assert.Equal(LogLevel.Error, FailureLevel.Of(500, cause)));
    }

    [Fact]
    public async Task An_agent_logs_itself_what_came_of_its_own_requests()
    {
        using var log = new LogLines(LogLevel.Information);
        await using TestServer server = await StartAsync(log);
        var routes = new RouteTable();
        ProbeServer.Map(routes, server.Services);
        var forwarded = new ForwardedHttp(new ApiApplication(server.Services, routes));
        var own = new OwnRequests((request, _, _, cancellation) => forwarded.AnswerAsync(request, cancellation), "n1");

        DatacenterAnswer answer = await own.SendAsync(new DatacenterRequest("GET", "/v1/fault"), CancellationToken.None);

        Assert.Equal((500, "the handler fell over"), (answer.Status, answer.Text));
        Assert.DoesNotContain(log.All, static line => line.Contains("url=", StringComparison.Ordinal));
    }

    /// <summary>Operators are woken by errors in the log.</summary>
    [Fact]
    public async Task What_is_not_found_is_no_error()
    {
        using var log = new LogLines(LogLevel.Information);
        await using TestServer server = await TestServer.StartAsync(new TestServerOptions { Map = static (routes, _) => ConfigEntryEndpoints.Map(routes), Loggers = log });
        Assert.Equal(404, (await server.GetAsync("/v1/config/service-defaults/web")).Status);
        Assert.StartsWith("[INFO]  http: Not found: method=GET url=/v1/config/service-defaults/web from=", Assert.Single(log.All, static line => line.Contains("url=", StringComparison.Ordinal)), StringComparison.Ordinal);
    }

    private static Task<TestServer> StartAsync(LogLines log) => TestServer.StartAsync(new TestServerOptions { Map = ProbeServer.Map, Loggers = log });

    /// <summary>The line is written after the answer.</summary>
    private static async Task UntilLoggedAsync(LogLines log, string text)
    {
        using var limit = new CancellationTokenSource(TimeSpan.FromSeconds(30));
        while (!log.All.Any(line => line.Contains(text, StringComparison.Ordinal)))
        {
            Assert.False(limit.IsCancellationRequested, string.Join('\n', log.All));
            await Task.Delay(1);
        }
    }
}
