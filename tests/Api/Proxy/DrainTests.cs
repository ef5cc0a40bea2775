using Praetor.Api.Proxy;

namespace Praetor.Tests.Proxy;

/// <summary>A drain loses no request that is on its way, and says what it cuts (mesh 14).</summary>
public sealed class DrainTests : ProxyTest
{
    private const string Preface = "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n" + Settings;
    private const string Settings = "\0\0\0\u0004\0\0\0\0\0";
    private const string HalfAnUpload = "PUT / HTTP/1.1\r\nHost: db\r\nContent-Length: 9\r\n\r\nfirst";
    private const string ClusterName = "db.default.dc1.internal.1f.consul";
    private const string OfEnvoy = "x-envoy-expected-rq-timeout-ms: 15000\r\n";
    private const string GoAway = "\0\0\b\a\0\0\0\0\0";

    [Theory]
    [InlineData("praetor-proxy-http/1.1", "", "")]
    [InlineData("http/1.1", ClusterName, OfEnvoy)]
    [InlineData("http/1.1", "near.default.dc1.query.1f.consul", OfEnvoy)]
    public async Task A_rested_connection_of_a_proxy_is_warned_and_serves_a_request_that_crosses_the_warning(
        string protocol, string serverName, string header)
    {
        Wire caller = await RestedInDrainAsync(protocol, serverName, header);
        Assert.StartsWith("HTTP/1.1 102 ", await caller.ReadAsync());
        await caller.SendAsync(Get);
        Assert.StartsWith("HTTP/1.1 200 OK\r\nConnection: close\r\n", await caller.ReadAsync("served"));
    }

    [Theory]
    [InlineData(null, "", "")]
    [InlineData(null, ClusterName, OfEnvoy)]
    [InlineData("http/1.1", "", OfEnvoy)]
    [InlineData("http/1.1", "db.service.consul", OfEnvoy)]
    [InlineData("http/1.1", ClusterName, "x-request-id: 1\r\nx-forwarded-proto: http\r\n")]
    public async Task A_program_gets_nothing_unasked_whatever_headers_it_passes_on(string? protocol, string serverName, string header)
    {
        Wire caller = await RestedInDrainAsync(protocol, serverName, header);
        Assert.Equal("", await AsTimePassesAsync(caller.ReadToEndAsync()));
    }

    [Fact]
    public async Task An_idle_connection_of_http_2_is_warned_and_serves_a_request_that_crosses_the_warning()
    {
        Wire caller = await WarnedOverHttp2Async();
        await caller.SendAsync(GetOn(3));
        await caller.ReadAsync("served");
    }

    [Fact]
    public async Task A_client_of_http_2_that_ignores_the_warning_is_closed()
    {
        Wire caller = await WarnedOverHttp2Async();
        Task<string> rest = caller.ReadToEndAsync();
        // A clock that runs on would reach later limits, which may cut the connection before its last frame is read.
        await UntilAsync(() =>
        {
            if (Time.TimesLeft.Contains(ProxyLimits.IdleWhileDraining))
                Time.Advance(ProxyLimits.IdleWhileDraining);
            return rest.IsCompleted;
        });
        Assert.Contains(GoAway + "\0\0\0\u0001", await rest, StringComparison.Ordinal);
    }

    [Slow]
    [Theory]
    [InlineData("http")]
    [InlineData("http2")]
    public async Task No_write_is_lost_or_repeated_when_it_meets_the_start_of_a_drain(string protocol)
    {
        const int Rounds = 50;
        int writes = 0;
        await StartAsync(protocol, await ServeAsync(context =>
        {
            Interlocked.Increment(ref writes);
            return context.Request.Body.CopyToAsync(context.Response.Body);
        }, isHttp2: protocol == "http2"));
        string body = new('a', 50_000);
        for (int round = 0; round < Rounds; round++)
        {
            var reply = CallAsync(body: new StringContent(body));
            await Task.Run(Db.Proxy.DrainPresent);
            Assert.True(body == (await reply).Body, string.Join('\n', Log.Lines));
        }

        Assert.Equal(Rounds, writes);
    }

    [Slow]
    [Fact]
    public async Task A_stream_that_is_refused_in_the_middle_of_its_body_is_sent_again()
    {
        static string Id(int stream) => $"\0\0{(char)(stream >> 8)}{(char)(stream & 255)}";
        static string Refusal(int stream) => $"\0\0\u0004\u0003\0{Id(stream)}\0\0\0\u0007";
        static string Ok(int stream) => $"\0\0\u0001\u0001\u0005{Id(stream)}\u0088";
        await StartAsync("http2");
        Wire? served = null;
        // The refusal races with the upload that it cancels. Each round takes two streams.
        for (int stream = 1; stream < 4000; stream += 4)
        {
            using Wire caller = await ConnectAsync(Web.Db, HalfAnUpload);
            served ??= await App.AcceptAsync();
            await served.ReadAsync("first");
            await served.SendAsync(Settings + Refusal(stream));
            Task<string> answer = caller.ReadAsync();
            Assert.EndsWith("first", await await Task.WhenAny(served.ReadAsync("first"), answer));
            await caller.SendAsync("last");
            await served.ReadAsync("last");
            await served.SendAsync(Ok(stream + 2));
            Assert.StartsWith("HTTP/1.1 200 ", await answer);
        }
    }

    [Fact]
    public async Task An_upload_that_is_sent_again_does_not_keep_the_draining_connection()
    {
        await StartAsync("http2");
        using Wire caller = await ConnectAsync(Web.Db, HalfAnUpload);
        Wire draining = await App.AcceptAsync();
        await draining.ReadAsync("first");
        await draining.SendAsync(Settings + GoAway + new string('\0', 8));
        await (await App.AcceptAsync()).ReadAsync("first");
        Assert.DoesNotContain("first", await draining.ReadToEndAsync(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_end_of_a_drain_logs_its_setting_and_how_many_connections_it_cuts()
    {
        await StartAsync("http");
        await OpenStreamAsync();
        await OpenStreamAsync();
        Task drained = Db.Proxy.DrainAsync(ProxyLimits.Tick);
        Time.Advance(ProxyLimits.Tick);
        await drained.WaitAsync(Wire.Patience);
        Assert.True(Log.Contains("count=2 limit=connect.drain_time"));
    }

    /// <summary>The frame for GET http://db/.</summary>
    private static string GetOn(int stream) => $"\0\0\a\u0001\u0005\0\0\0{(char)stream}\u0082\u0086\u0084\u0001\u0002db";

    private async Task<Wire> RestedInDrainAsync(string? protocol, string serverName, string header)
    {
        await StartAsync("http", await ServeAsync("served"));
        Wire caller = await (await ConnectAsync(Db.Public)).SecureAsync(TestRoot.Local.LeafOf("web"), serverName, protocol);
        await caller.SendAsync($"GET / HTTP/1.1\r\nhost: db\r\n{header}\r\n");
        await caller.ReadAsync("served");
        Db.Proxy.DrainPresent();
        await UntilAsync(() => Time.TimesLeft.Contains(ProxyLimits.IdleWhileDraining));
        Time.Advance(ProxyLimits.IdleWhileDraining);
        return caller;
    }

    private async Task<Wire> WarnedOverHttp2Async()
    {
        await StartAsync("http", await ServeAsync("served"));
        Wire caller = await ConnectAsync(Web.Db, Preface + GetOn(1));
        await caller.ReadAsync("served");
        Web.Proxy.DrainPresent();
        await caller.ReadAsync(GoAway + "\u007f\u00ff\u00ff\u00ff");
        return caller;
    }
}
