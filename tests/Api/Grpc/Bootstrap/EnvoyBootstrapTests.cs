using System.Net;
using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Nodes;
using Praetor.Api.Config;
using Praetor.Api.Grpc.Bootstrap;
using Praetor.Core.State.Catalog;
using static Praetor.Tests.Grpc.Bootstrap.Bootstraps;

namespace Praetor.Tests.Grpc.Bootstrap;

/// <summary>The bootstrap (dataplane 3). PRAETOR_REWRITE_GOLDEN=1 writes the files in Golden anew; then read their changes.</summary>
public sealed class EnvoyBootstrapTests
{
    private const string Prometheus = "'envoy_prometheus_bind_addr':'0.0.0.0:9102'";
    private const string Zipkin = "{`http`:{`name`:`zipkin`,`typed_config`:{"
        + "`@type`:`type.googleapis.com/envoy.config.trace.v3.ZipkinConfig`,"
        + "`collector_cluster`:`traces`,`collector_endpoint`:`/api/v2/spans`,`collector_endpoint_version`:`HTTP_JSON`}}}";

    /// <summary>Uses each flag and each key that can stand beside the others.</summary>
    internal static BootstrapRequest Everything { get; } = Cart($"{Prometheus},'envoy_stats_bind_addr':'[::]:9103',"
        + "'envoy_statsd_url':'udp://${HOST_IP}:8125','envoy_dogstatsd_url':'unix:///run/dog.sock','envoy_stats_flush_interval':'1m30s',"
        + $"'envoy_stats_tags':['Team=shop','canary'],'envoy_tracing_json':'{Zipkin}','envoy_extra_stats_sinks_json':'{{`name`:`more`}}',"
        + "'envoy_extra_static_clusters_json':'{`name`:`traces`},{`name`:`logs`}',"
        + "'envoy_extra_static_listeners_json':'{`name`:`own`,`address`:{`pipe`:{`path`:`/run/own.sock`}}}'") with
    {
        NodeName = "rack-7",
        Token = "a-token",
        Agent = new ListenAddress(null, "alloc/tmp/consul_grpc.sock"),
        CaPem = "authority\n",
        Ready = IPEndPoint.Parse("127.0.0.1:19101"),
        ScrapePath = "/scrape",
        PrometheusBackendPort = 20100,
        PrometheusTls = new PrometheusTls("/tls/cert.pem", "/tls/key.pem", "/tls/ca.pem", null),
        AccessLogs = new AccessLogs(true, false, "stderr", "", "", "%START_TIME%"),
    };

    [Theory]
    [InlineData("defaults")]
    [InlineData("everything")]
    public void The_bootstrap_is_that_of_the_golden_file(string name)
    {
        JsonNode made = Of(name == "defaults" ? Cart() : Everything);
        // StatsTagsTests judges the expressions by what they find.
        made["stats_config"]!["stats_tags"]!.AsArray().RemoveAll(static tag => tag!["regex"] is not null);
        string text = made.ToJsonString(new JsonSerializerOptions { WriteIndented = true, NewLine = "\n" }) + "\n";
        if (Environment.GetEnvironmentVariable("PRAETOR_REWRITE_GOLDEN") == "1")
            File.WriteAllText(GoldenFile(name), text);

        Assert.Equal(File.ReadAllText(GoldenFile(name)), text);
    }

    [Fact]
    public void The_text_is_indented_by_two_spaces_and_escapes_no_more_than_it_must()
    {
        string text = Text(Cart());
        Assert.StartsWith("{\n  \"admin\": {\n    \"access_log\": [\n", text, StringComparison.Ordinal);
        Assert.DoesNotContain("\\u", text, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("{\"nod\":{}}", "unknown field")]
    [InlineData("{\"admin\":{\"access_log_path\":\"/dev/null\"}}", "deprecated")]
    [InlineData("{\"stats_flush_interval\":\"300s\"}", "statsFlushInterval")]
    public void The_check_of_these_tests_finds_a_faulty_bootstrap(string text, string fault)
    {
        Text(Cart());
        Assert.Contains(fault, Assert.ThrowsAny<Exception>(() => Checked(text)).Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("'envoy_statsd_url':'udp://10.0.0.1:8125'", "10.0.0.1")]
    [InlineData("'ENVOY_STATSD_URL':'udp://$HOST_IP:8125'", "10.0.0.7")]
    [InlineData("'envoy_dogstatsd_url':'$SINK'", "fd00::1")]
    [InlineData("'envoy_dogstatsd_url':'${SINK}'", "fd00::1")]
    public void A_sink_may_take_its_address_from_the_environment(string config, string ip) =>
        Assert.Equal($$"""{"address":"{{ip}}","port_value":8125}""",
            Assert.Single(Below(Of(Cart(config))["stats_sinks"], "socket_address")).ToJsonString());

    [Theory]
    [InlineData("'envoy_statsd_url':'tcp://10.0.0.1:1'", "unsupported address protocol \"tcp\" for envoy.stat_sinks.statsd sink")]
    [InlineData("'envoy_statsd_url':'udp://statsd:8125'", "envoy_statsd_url: must be udp://ip:port")]
    [InlineData("'envoy_statsd_url':'udp://${KEY}:8125'", "envoy_statsd_url: must be udp://ip:port")]
    [InlineData("'envoy_statsd_url':'$KEY'", "envoy_statsd_url: must be udp://ip:port")]
    [InlineData("'envoy_statsd_url':'$NONE'", "the environment has no variable \"NONE\"")]
    [InlineData("'envoy_statsd_url':'$'", "the environment has no variable \"\"")]
    [InlineData("'envoy_dogstatsd_url':'unix://'", "the path of a socket must have 1 to 107 bytes")]
    [InlineData("'envoy_prometheus_bind_addr':':9102'", "invalid envoy_prometheus_metrics bind address")]
    [InlineData("'envoy_prometheus_bind_addr':'::1:9102'", "invalid envoy_prometheus_metrics bind address")]
    [InlineData("'envoy_stats_bind_addr':'0.0.0.0:70000'", "invalid envoy_metrics bind address")]
    [InlineData("'envoy_stats_bind_addr':{}", "failed parsing Proxy.Config: envoy_stats_bind_addr: must be a string")]
    [InlineData("'envoy_stats_flush_interval':'5m'", "envoy_stats_flush_interval: must be a duration")]
    [InlineData("'envoy_stats_flush_interval':5", "envoy_stats_flush_interval: must be a duration")]
    [InlineData("'envoy_stats_tags':['=x']", "a tag has no name")]
    [InlineData("'envoy_tracing_json':'{`s3cret`'", "envoy_tracing_json: invalid or too deeply nested JSON at line 1")]
    [InlineData("'envoy_tracing_json':'{},{}'", "envoy_tracing_json: must be one JSON object")]
    [InlineData("'envoy_extra_static_clusters_json':'[{}]'", "must be JSON objects, without brackets")]
    [InlineData("'envoy_extra_static_clusters_json':'{`a`:1,`a`:2}'", "the same key twice")]
    [InlineData("'envoy_bootstrap_json_tpl':'{{.ProxyID}}'", "envoy_bootstrap_json_tpl is not supported")]
    public void A_setting_that_Envoy_would_refuse_is_an_error_that_shows_no_secret(string config, string error)
    {
        string message = Assert.Throws<FormatException>(() => Text(Cart(config))).Message;
        Assert.Contains(error, message, StringComparison.Ordinal);
        Assert.DoesNotContain("s3cret", message, StringComparison.Ordinal);
    }

    [Fact]
    public void What_has_no_effect_is_named()
    {
        List<string> warnings = [];
        Text(Cart("'envoy_telemetry_collector_bind_socket_dir':'/tmp','envoy_stats_config_json':'{}','envoy_stats_tags':'a'") with
        {
            ScrapePath = "/scrape",
            AdminLogPath = "/log",
            AccessLogs = new AccessLogs(true, false, "", "", "", ""),
        }, warnings);

        Assert.Equal(["envoy_telemetry_collector_bind_socket_dir", "-admin-access-log-path", "the -prometheus flags", "envoy_stats_tags"],
            warnings.Select(static line => line.Split([" has ", " have ", " and "], StringSplitOptions.None)[0]));
    }

    [Fact]
    public void A_users_stats_config_replaces_ours() => Assert.Equal("""{"use_all_default_tags":false}""",
        Of(Cart("'envoy_stats_config_json':'{`use_all_default_tags`:false}'"))["stats_config"]!.ToJsonString());

    [Theory]
    [InlineData("")]
    [InlineData(",'envoy_extra_static_clusters_json':'{`name`:`self_admin`}'")]
    public void The_cluster_of_the_admin_interface_is_there_once(string more) => Assert.Equal(["local_agent", "self_admin"],
        Names(Of(Cart($"{Prometheus},'envoy_stats_bind_addr':'0.0.0.0:9103'{more}"))["static_resources"]!["clusters"]));

    [Fact]
    public void An_admin_interface_on_all_addresses_is_dialed_at_loopback()
    {
        JsonNode made = Of(Cart(Prometheus) with { Admin = IPEndPoint.Parse("[::]:19000") });
        Assert.Equal("::1", (string?)Below(made["static_resources"]!["clusters"]![1], "socket_address").Single()["address"]);
    }

    [Fact]
    public void The_admin_interface_may_take_any_port_unless_a_listener_needs_it()
    {
        var anyPort = IPEndPoint.Parse("127.0.0.1:0");
        Assert.Equal(0, (int?)Below(Of(Cart() with { Admin = anyPort })["admin"], "port_value").Single());
        Assert.Throws<FormatException>(() => Text(Cart(Prometheus) with { Admin = anyPort }));
    }

    private static string GoldenFile(string name, [CallerFilePath] string file = "") =>
        Path.Combine(Path.GetDirectoryName(file)!, "Golden", $"{name}.json");
}
