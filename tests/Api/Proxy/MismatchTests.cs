using Praetor.Api.Proxy;

namespace Praetor.Tests.Proxy;

/// <summary>Clients and services that speak no HTTP where it is expected (dataplane 12.1).</summary>
public sealed class MismatchTests : ProxyTest
{
    private ListenerStatus Upstream => Web.Proxy.Status.Listeners.Single(listener => listener.Address == Web.Db);

    [Theory]
    [InlineData("*1\r\n$4\r\nPING\r\n", "something else")]
    [InlineData("\0\0\0\b\u0004\u00d2\u0016/", "something else")]
    [InlineData("SSH-2.0-OpenSSH\r\n", "something else")]
    [InlineData("\u0016\u0003\u0001\u0002\0", "TLS")]
    public async Task A_client_of_another_protocol_is_refused_at_once_and_reported(string sent, string name)
    {
        await StartAsync("http");
        Assert.StartsWith("HTTP/1.1 400", await (await ConnectAsync(Web.Db, sent)).ReadToEndAsync());
        Assert.Equal(1, Upstream.Mismatches);
        Assert.StartsWith($"protocol mismatch: the listener expects HTTP, but a client sent {name};", Upstream.Mismatch);
        Assert.Single(Log.Lines, line => line.Text.Contains(Upstream.Mismatch, StringComparison.Ordinal));
    }

    [Fact]
    public async Task Malformed_http_is_no_mismatch()
    {
        await StartAsync("http");
        Assert.StartsWith("HTTP/1.1 400", await (await ConnectAsync(Web.Db, "GET / HTTP/1.1\r\n: a\r\n\r\n")).ReadToEndAsync());
        Assert.Equal(0, Upstream.Mismatches);
    }

    [Fact]
    public async Task A_client_that_waits_for_a_greeting_is_reported_and_stays_connected()
    {
        await StartAsync("http");
        Wire client = await ConnectAsync(Web.Db);
        await UntilAsync(() =>
        {
            Time.Advance(TimeSpan.FromMilliseconds(500));
            return Upstream.Mismatches == 1;
        });
        Assert.Contains("sent nothing, as if it waited for a greeting", Upstream.Mismatch, StringComparison.Ordinal);
        await client.SendAsync(Get);
        await (await App.AcceptRequestAsync()).SendAsync(Ok);
        Assert.Equal(Ok, await client.ReadAsync("ok"));
    }

    [Fact]
    public async Task A_spare_connection_beside_served_requests_is_no_mismatch()
    {
        await StartAsync("http", await ServeAsync("db"));
        int timers = Time.ActiveTimers;
        await ConnectAsync(Web.Db);
        // Its watchdog, and the timer for its silence.
        await UntilAsync(() => Time.ActiveTimers == timers + 2);
        await AskOftenAsync(2);
        Time.Advance(TimeSpan.FromMinutes(1));
        Assert.Equal(0, Upstream.Mismatches);
    }

    [Theory]
    [InlineData("http", "220 mail.example ESMTP\r\n", "HTTP/1.1 was expected, but it answered with something else")]
    [InlineData("http", "\u0015\u0003\u0003\0\u0002\u0002\u0016", "HTTP/1.1 was expected, but it answered with TLS")]
    [InlineData("http", "\0\0\0\u0004\0\0\0\0\0", "HTTP/1.1 was expected, but it answered with HTTP/2")]
    [InlineData("grpc", "HTTP/1.1 400 Bad Request\r\n\r\n", "HTTP/2 was expected, but it answered with something else")]
    public async Task A_service_of_another_protocol_fails_at_once_and_is_the_last_error(string protocol, string sent, string expected)
    {
        await StartAsync(protocol);
        Task<string> answer = AskAsync();
        await (await App.AcceptRequestAsync()).SendAsync(sent);
        Assert.Contains(NoResponse, await answer, StringComparison.Ordinal);
        ClusterStatus local = Assert.Single(Db.Proxy.Status.Clusters);
        Assert.Equal(($"127.0.0.1:{App.Port}: protocol mismatch: {expected}", 1), (local.LastError, local.Failures));
    }
}
