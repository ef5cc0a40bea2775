using System.Text.Json;
using Praetor.Api.Proxy.Observing;
using Praetor.Core.State.Catalog;
using Praetor.Runtime.Telemetry;

namespace Praetor.Tests.Proxy;

/// <summary>Metrics and access logs.</summary>
public sealed class ObservingTests : ProxyTest
{
    private string LogFile => Path.Combine(Folder, "access.log");

    private static void AssertSeries(string page, string name, int value, params string[] labels) => Assert.EndsWith($"}} {value}",
        Assert.Single(page.Split('\n'), line => line.StartsWith(name + "{", StringComparison.Ordinal) && labels.All(label => line.Contains(label.Replace("=", "=\"") + '"', StringComparison.Ordinal))));

    private Task<string> ScrapeAsync(TestProxy proxy, string path = "/metrics") => AskAsync(path, address: proxy.AddressOf("envoy_prometheus"));

    /// <summary>Sends two requests on one connection, and waits until the proxies are done with them.</summary>
    private async Task UseAsync(string protocol, string logs = "")
    {
        await StartAsync(protocol, await ServeAsync("db"));
        await WriteAsync($"'Kind':'proxy-defaults','Name':'global','Config':{{'protocol':'{protocol}','envoy_prometheus_bind_addr':'127.0.0.1:0'}},'AccessLogs':{{'Enabled':true,'Type':'file','Path':'{LogFile}'{logs}}}");
        using (Wire client = await ConnectAsync(Web.Db, Get + "GET /\"b HTTP/1.1\r\nHost: db\r\nx-envoy-original-path: /forged\r\nConnection: close\r\n\r\n"))
            await client.ReadToEndAsync();
        await UntilAsync(() => File.Exists(LogFile) && File.ReadAllText(LogFile).Count('\n') == (protocol == "tcp" ? 2 : 4));
    }

    [Fact]
    public async Task Prometheus_gets_the_series_that_the_ui_asks_for_19()
    {
        await UseAsync("http");
        Assert.Equal("404 ", await ScrapeAsync(Db, "/other"));
        (string db, string web) = (await ScrapeAsync(Db), await ScrapeAsync(Web));
        Assert.StartsWith("200 # TYPE ", db);
        string[] own = ["consul_source_service=db", "consul_source_datacenter=dc1", "consul_source_namespace=default", "envoy_http_conn_manager_prefix=public_listener"];
        AssertSeries(db, "envoy_http_downstream_rq_completed", 2, own);
        AssertSeries(db, "envoy_http_downstream_rq_xx", 0, [.. own, "envoy_response_code_class=5"]);
        AssertSeries(db, "envoy_http_downstream_rq_time_bucket", 2, [.. own, "le=+Inf"]);
        AssertSeries(web, "envoy_http_downstream_rq_completed", 2, "envoy_http_conn_manager_prefix=upstream", "consul_upstream_service=db");
        AssertSeries(web, "envoy_cluster_upstream_rq_xx", 2, "consul_source_service=web", "consul_destination_service=db", "consul_destination_datacenter=dc1", "consul_destination_namespace=default", "class=2");
    }

    [Fact]
    public async Task The_meter_gets_each_count_once()
    {
        using var store = new MetricStore(Meter, new MetricOptions(), Time);
        await UseAsync("http");
        Time.Advance(MetricStore.IntervalLength);
        Assert.Equal([2, 2], store.Latest.Values.Where(static value => value.Series.Name == "envoy_http_downstream_rq_completed").Select(static value => value.Summary.Sum));
    }

    [Fact]
    public async Task Each_proxy_logs_and_counts_a_tcp_session_once_68()
    {
        await UseAsync("tcp", ",'TextFormat':'%UPSTREAM_CLUSTER% %BYTES_RECEIVED% %REQ(:PATH)%'");
        Assert.Equal(["db.default.dc1.internal.td.consul 109 -", "local_app 109 -"], File.ReadAllLines(LogFile).Order(StringComparer.Ordinal));
        AssertSeries(await ScrapeAsync(Db), "envoy_tcp_downstream_cx_rx_bytes_total", 109, "envoy_tcp_prefix=public_listener");
    }

    [Fact]
    public async Task Each_proxy_logs_each_request_68()
    {
        await UseAsync("http");
        JsonElement[] lines = [.. File.ReadAllLines(LogFile).Select(static line => JsonDocument.Parse(line).RootElement)];
        Assert.Equal(["/", "/", "/\"b", "/\"b"], lines.Select(static line => line.GetProperty("path").GetString()).Order(StringComparer.Ordinal));
        Assert.All(lines, static line => Assert.Equal((200, 2), (line.GetProperty("response_code").GetInt32(), line.GetProperty("bytes_sent").GetInt32())));
        Assert.Equal(UnixFileMode.UserRead | UnixFileMode.UserWrite, new FileInfo(LogFile).UnixFileMode);
    }

    [Fact]
    public async Task Operators_in_a_list_and_the_layout_of_a_time_are_applied()
    {
        await UseAsync("http", """,'JSONFormat':'{\'a\':[\'%RESPONSE_CODE%\',1,[\'%START_TIME(%Y)%\']]}'""");
        Assert.All(File.ReadAllLines(LogFile), line => Assert.Equal($$"""{"a":[200,1,["{{Time.GetUtcNow().Year}}"]]}""", line));
    }

    [Theory]
    [InlineData("%Y/%m/%dT%H:%M:%S%z", "2001/09/09T01:46:40+0000")]
    [InlineData("%s.%3f %f", "1000000000.120 120000000")]
    [InlineData("%F %H:%M:%E3S %% %Q", "2001-09-09 01:46:40.120 % %Q")]
    public void A_time_has_the_given_layout(string layout, string text) =>
        Assert.Equal(text, TimeFormat.Render(layout, DateTimeOffset.FromUnixTimeMilliseconds(1_000_000_000_120)));

    [Fact]
    public async Task A_registration_cannot_make_the_proxy_write_a_file()
    {
        var db = await AddAsync("db", 1, new ServiceProxy { AccessLogs = new AccessLogs(true, false, "file", LogFile, "", "evil") });
        await db.Proxy.DisposeAsync();
        Assert.False(File.Exists(LogFile));
    }
}
