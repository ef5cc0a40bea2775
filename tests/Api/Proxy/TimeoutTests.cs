using Praetor.Tests.Mesh.Entries;

namespace Praetor.Tests.Proxy;

/// <summary>What time-outs cut, and what they leave alone (dataplane 12.4).</summary>
public sealed class TimeoutTests : ProxyTest
{
    private const string Splitter =
        "'Kind':'service-splitter','Name':'db','Splits':[{'Weight':50,'ServiceSubset':'a'},{'Weight':50,'ServiceSubset':'b'}]";

    [Fact]
    public async Task A_stream_of_ten_minutes_passes_with_defaults()
    {
        await StartAsync("http");
        (Wire client, Wire served) = await OpenStreamAsync();
        for (int minute = 1; minute <= 10; minute++)
        {
            Time.Advance(TimeSpan.FromMinutes(1));
            await served.SendAsync("5\r\nevent\r\n");
            await client.ReadAsync("event\r\n");
        }

        await served.SendAsync("0\r\n\r\n");
        Assert.Equal("0\r\n\r\n", await client.ReadAsync());
    }

    [Slow]
    [Fact]
    public async Task A_download_of_1_GB_at_2_MB_a_second_passes_with_defaults()
    {
        const int PerSecond = 2_000_000, Seconds = 500;
        byte[] sent = new byte[PerSecond], received = new byte[PerSecond];
        int port = await ServeAsync(async context =>
        {
            context.Response.ContentLength = (long)PerSecond * Seconds;
            for (int second = 0; second < Seconds; second++)
                await context.Response.Body.WriteAsync(sent);
        });
        await StartAsync("http", port);
        // One hop without TLS saves most of the processor's time.
        await ChangeAsync(Web, plan => WithClusters(plan, cluster => cluster with { Endpoints = At(port), Tls = null }));
        using HttpResponseMessage response = await Client.SendAsync(RequestTo(), HttpCompletionOption.ResponseHeadersRead);
        Stream body = await response.Content.ReadAsStreamAsync();
        for (int second = 0; second < Seconds; second++)
        {
            await body.ReadExactlyAsync(received).AsTask().WaitAsync(Wire.Patience);
            Time.Advance(TimeSpan.FromSeconds(1));
        }

        Assert.Equal(0, await body.ReadAsync(received));
    }

    [Fact]
    public async Task An_upload_that_ends_after_the_head_of_the_response_starts_no_default_timeout()
    {
        await StartAsync("http");
        Wire client = await ConnectAsync(Web.Db, "POST / HTTP/1.1\r\nHost: db\r\nContent-Length: 2\r\n\r\na");
        Wire served = await App.AcceptRequestAsync();
        Time.Advance(TimeSpan.FromMinutes(4));
        await served.SendAsync(EventStream);
        await client.ReadAsync();
        await client.SendAsync("b");
        await served.ReadAsync("ab");
        Time.Advance(TimeSpan.FromMinutes(4));
        await served.SendAsync("0\r\n\r\n");
        Assert.Equal("0\r\n\r\n", await client.ReadAsync());
    }

    [Theory]
    [InlineData("service-router", "'Routes':[{'Destination':{'RequestTimeout':'1m'}}]", false,
        "the response was cut after 1m0s, as set by RequestTimeout of the service-router")]
    [InlineData("service-resolver", "'RequestTimeout':'1m'", false,
        "the response was cut after 1m0s, as set by RequestTimeout of the service-resolver")]
    [InlineData("service-router", "'Routes':[{'Destination':{'IdleTimeout':'1m'}}]", false,
        "no byte moved for 1m0s, as set by IdleTimeout of the service-router")]
    [InlineData("service-defaults", "'Protocol':'http','LocalRequestTimeoutMs':60000", true,
        "the response was cut after 1m0s, as set by LocalRequestTimeoutMs of the service-defaults (or local_request_timeout_ms)")]
    public async Task A_cut_stream_is_counted_and_logged_with_its_setting(string kind, string members, bool isAtCallee, string expected)
    {
        await StartAsync("http");
        await WriteAsync($"'Kind':'{kind}','Name':'db',{members}");
        await WriteAsync("'Kind':'proxy-defaults','Name':'global','Config':{'protocol':'http','envoy_prometheus_bind_addr':'127.0.0.1:0'}");
        (Wire client, _) = await OpenStreamAsync();
        Time.Advance(TimeSpan.FromMinutes(1));
        Assert.Equal("", await client.ReadToEndAsync());
        TestProxy cutter = isAtCallee ? Db : Web;
        Assert.EndsWith($": time-out: {expected}", LastErrorOf(cutter));
        Assert.Single(Log.Lines, line => line.Text.Contains(expected, StringComparison.Ordinal));
        string metrics = await AskAsync("/metrics", address: cutter.AddressOf("envoy_prometheus"));
        Assert.Matches("(?m)^envoy_cluster_upstream_rq_timeout{.*} 1$", metrics);
    }

    [Fact]
    public async Task A_route_without_an_idle_time_has_that_of_its_proxy()
    {
        await StartAsync("http", config: "'idle_timeout_ms':60000");
        (Wire client, _) = await OpenStreamAsync();
        Time.Advance(TimeSpan.FromMinutes(1));
        Assert.Equal("", await client.ReadToEndAsync());
        Assert.EndsWith("no byte moved for 1m0s, as set by idle_timeout_ms of the proxy's Config", LastErrorOf(Db));
    }

    [Fact]
    public async Task The_default_timeout_names_the_setting_that_changes_it()
    {
        await StartAsync("http", config: "'local_request_timeout_ms':0");
        Task<string> answer = AskAsync();
        await App.AcceptRequestAsync();
        Time.Advance(TimeSpan.FromSeconds(15));
        Assert.Equal("504 upstream request timeout", await answer);
        Assert.EndsWith("no response within 15s, the default; RequestTimeout of the service-resolver changes it", LastErrorOf(Web));
    }

    [Theory]
    [InlineData("'RequestTimeout':'0s',", "")]
    [InlineData("'RequestTimeout':'0s',", Splitter)]
    [InlineData("'RequestTimeout':'1h',", Splitter)]
    [InlineData("'RequestTimeout':0,", "'Kind':'service-router','Name':'db','Routes':[{'Match':{'HTTP':{'PathPrefix':'/other'}}}]")]
    [InlineData("'RequestTimeout':'1s',", "'Kind':'service-router','Name':'db','Routes':[{'Destination':{'RequestTimeout':'0s'}}]")]
    public async Task Zero_means_no_timeout_and_no_splitter_or_router_brings_the_default_back(string ofResolver, string entry)
    {
        await StartAsync("http");
        await WriteAsClientAsync("'Kind':'service-defaults','Name':'db','Protocol':'http','LocalRequestTimeoutMs':0");
        await WriteAsClientAsync($"'Kind':'service-resolver','Name':'db',{ofResolver}'Subsets':{{'a':{{}},'b':{{}}}}");
        if (entry.Length > 0)
            await WriteAsClientAsync(entry);
        Task<string> answer = AskAsync();
        Wire served = await App.AcceptRequestAsync();
        Time.Advance(TimeSpan.FromMinutes(4));
        await served.SendAsync(Ok);
        Assert.Equal("200 ok", await answer);
    }

    private static string LastErrorOf(TestProxy proxy) =>
        Assert.Single(proxy.Proxy.Status.Clusters, static cluster => cluster.LastError.Length > 0).LastError;

    private Task WriteAsClientAsync(string members) => WriteAsync(EntryTexts.Stored($"{{{members}}}".Replace('\'', '"'))[1..^1]);
}
