using System.Text.Json;
using Praetor.Tests.Host;
using Praetor.Tests.Host.Proxies;
using Praetor.Tests.Storage;
using Praetor.Tests.Support;
using static Praetor.Tests.Host.Proxies.MeshSteps;

namespace Praetor.Tests.Cli.AsEnvoy;

/// <summary>A server and a client agent with default deny and both gRPC ports. The server runs the sidecar of <c>api</c>.</summary>
public sealed class GrpcMesh : IAsyncLifetime
{
    private readonly TemporaryDirectory _files = new();
    private readonly NamedApp _app = new("app");

    internal AgentCluster Cluster { get; private set; } = null!;

    internal string Files => _files.Path;

    public async ValueTask InitializeAsync()
    {
        foreach (string command in (string[])["tls ca create", "tls ca create -domain=other", "tls cert create -client"])
            Assert.Equal(0, await new TestConsole { Directory = Files }.RunAsync(command.Split(' ')));
        Cluster = await AgentCluster.StartAsync(1, 1, Settings($$$"""
            'ports':{'grpc':8502,'grpc_tls':8503}, 'default_intention_policy':'allow',
            'tls':{'grpc':{'cert_file':'{{{Files}}}/dc1-client-consul-0.pem','key_file':'{{{Files}}}/dc1-client-consul-0-key.pem'}},
            'acl':{'enabled':true,'default_policy':'deny','tokens':{'initial_management':'root','default':'root'}},
            """));
        await Cluster.Agents[0].EntryAsync("service-defaults", "api", "'Protocol':'http'");
        await Cluster.Agents[0].SidecarAsync("api", _app.Port);
    }

    public async ValueTask DisposeAsync()
    {
        _app.Dispose();
        await Cluster.DisposeAsync();
        _files.Dispose();
    }
}

/// <summary>The built-in proxy in Envoy's place, with the bootstrap files of <c>connect envoy</c> (mesh 7.4).</summary>
[Slow]
public sealed class EnvoyStartTests(GrpcMesh mesh) : IClassFixture<GrpcMesh>, IAsyncDisposable
{
    private const string Socket = "alloc/tmp/consul_grpc.sock";

    private readonly TemporaryDirectory _files = new();
    private readonly CancellationTokenSource _stop = new();
    private readonly int _upstream = NextPort(), _admin = NextPort();
    private TestConsole _console = new();
    private Task<int> _running = Task.FromResult(0);

    private HostedAgent Client => mesh.Cluster.Agents[1];

    private string Name => $"web{_upstream}";

    private string Plain => $"-grpc-addr=http://{Client.Address}:8502";

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        Assert.Equal(0, await _running);
        _stop.Dispose();
        _files.Dispose();
    }

    [Theory]
    [InlineData("http://ADDRESS:8502", 8502, false)]
    [InlineData("https://ADDRESS:8503", 8503, false)]
    [InlineData("unix://" + Socket, 8502, false)]
    [InlineData("unix://" + Socket, 8502, true)]
    [InlineData("unix://" + Socket, 8503, true)]
    public async Task It_reaches_its_agent_at_the_address_in_the_file(string address, int port, bool isInTask)
    {
        using var relay = new SocketRelay(Path.Combine(_files.Path, isInTask ? "above" : "", Socket), Client.Address, port);
        string tls = port == 8503 ? $" -grpc-ca-file={mesh.Files}/consul-agent-ca.pem" : "";
        await WriteBootstrapAsync($"-grpc-addr={address.Replace("ADDRESS", Client.Address, StringComparison.Ordinal)}{tls}");
        Start(allocation: isInTask ? Path.Combine(_files.Path, "above", "alloc") : "");
        await Client.UntilAnswerAsync(_upstream, "app");
        await Client.UntilReportedAsync(Name, "api.default.dc1");
    }

    [Fact]
    public async Task An_agent_with_a_certificate_of_another_authority_is_not_asked()
    {
        await WriteBootstrapAsync($"-grpc-addr=https://{Client.Address}:8503 -grpc-ca-file={mesh.Files}/other-agent-ca.pem");
        Start();
        await UntilLoggedAsync("unknown authority");
        Assert.Equal("INITIALIZING\n", await Client.CallAsync(_admin, "/ready"));
    }

    [Fact]
    public async Task It_has_only_the_rights_of_the_token_in_the_file()
    {
        string own = await WriteBootstrapAsync(Plain), other = await TokenAsync("other"), path = Path.Combine(_files.Path, "envoy.json");
        string text = await File.ReadAllTextAsync(path, _stop.Token);
        await File.WriteAllTextAsync(path, text.Replace(own, other, StringComparison.Ordinal), _stop.Token);
        Start();
        await UntilLoggedAsync("Permission denied");
        Assert.Equal("no listener", await Client.CallAsync(_upstream));
        Assert.DoesNotContain(other, _console.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Readiness_and_metrics_are_at_the_addresses_of_the_file()
    {
        int ready = NextPort(), scrape = NextPort(), stats = NextPort();
        await WriteBootstrapAsync(
            $"{Plain} -envoy-ready-bind-address={Client.Address} -envoy-ready-bind-port={ready} -prometheus-scrape-path=/scrape",
            $"'envoy_prometheus_bind_addr':'{Client.Address}:{scrape}','envoy_stats_bind_addr':'{Client.Address}:{stats}'");
        Start();
        await Client.UntilAnswerAsync(_upstream, "app");
        await UntilTextAsync(() => Client.CallAsync(stats, "/stats?usedonly&filter=%5Ehttp.*2xx"),
            "http.upstream.api.default.default.dc1.downstream_rq_2xx: 1\n");

        const string Counter = "# TYPE envoy_cluster_upstream_rq_completed counter\n";
        Assert.Equal(("LIVE\n", "LIVE\n"), (await Client.CallAsync(ready, "/ready"), await Client.CallAsync(_admin, "/ready")));
        Assert.Contains(Counter, await Client.CallAsync(scrape, "/scrape"), StringComparison.Ordinal);
        Assert.Contains(Counter, await Client.CallAsync(stats, "/stats/prometheus"), StringComparison.Ordinal);
        Assert.Contains(Counter, await Client.CallAsync(_admin, "/stats?format=prometheus"), StringComparison.Ordinal);
        Assert.Equal("cluster.local_app.upstream_cx_total: 0\n", await Client.CallAsync(_admin, "/stats?filter=local_app.*cx_total"));
        Assert.Equal(("", ""), (await Client.CallAsync(scrape, "/metrics"), await Client.CallAsync(ready, "/stats")));
        Assert.StartsWith("Praetor's built-in proxy answers", await Client.CallAsync(_admin, "/config_dump"), StringComparison.Ordinal);
        Assert.StartsWith("Praetor's built-in proxy knows", await Client.CallAsync(_admin, "/stats?format=json"), StringComparison.Ordinal);
        Assert.StartsWith("error parsing regexp", await Client.CallAsync(_admin, "/stats?filter=("), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Metrics_that_must_have_TLS_are_not_served_without_it()
    {
        int scrape = NextPort();
        await WriteBootstrapAsync(
            $"{Plain} -prometheus-ca-file={mesh.Files}/consul-agent-ca.pem -prometheus-cert-file={mesh.Files}/dc1-client-consul-0.pem "
            + $"-prometheus-key-file={mesh.Files}/dc1-client-consul-0-key.pem",
            $"'envoy_prometheus_bind_addr':'{Client.Address}:{scrape}'");
        Start();
        await Client.UntilAnswerAsync(_upstream, "app");
        await UntilLoggedAsync("listener envoy_prometheus_metrics_listener (TLS)");
        Assert.Equal("no listener", await Client.CallAsync(scrape, "/metrics"));
    }

    [Fact]
    public async Task Validation_names_what_has_no_effect_and_starts_nothing()
    {
        await WriteBootstrapAsync(Plain, "'envoy_statsd_url':'udp://127.0.0.1:8125'");
        Start("--mode validate --base-id 1");
        Assert.Equal((0, "configuration 'envoy.json' OK\n"), (await _running, _console.Output));
        Assert.EndsWith("these have no effect: parts=\"--base-id, stats_sinks\"", Assert.Single(_console.Error.TrimEnd().Split('\n')),
            StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_post_to_quitquitquit_is_answered_and_ends_it()
    {
        await WriteBootstrapAsync(Plain);
        Start();
        await UntilTextAsync(() => Client.CallAsync(_admin, "/quitquitquit"), "answers only");
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        using HttpResponseMessage answer = await http.PostAsync($"http://{Client.Address}:{_admin}/quitquitquit", null, _stop.Token);
        Assert.Equal(("OK\n", 0), (await answer.Content.ReadAsStringAsync(_stop.Token), await _running));
    }

    [Fact]
    public async Task It_follows_changes_again_after_a_restart_of_its_agent()
    {
        await WriteBootstrapAsync(Plain);
        Start();
        await Client.UntilAnswerAsync(_upstream, "app");
        await mesh.Cluster.RestartAsync(Client);
        await mesh.Cluster.WaitUntilWholeAsync();
        int moved = NextPort();
        await RegisterAsync(moved, "");
        await Client.UntilAnswerAsync(moved, "app");
    }

    [Fact]
    public async Task With_a_node_name_it_gets_its_plan_from_a_server()
    {
        await WriteBootstrapAsync($"-grpc-addr=http://{mesh.Cluster.Agents[0].Address}:8502 -node-name={Client.Name}");
        Start();
        await Client.UntilAnswerAsync(_upstream, "app");
    }

    /// <summary>Registers a caller of <c>api</c>, writes its file, and returns its token.</summary>
    private async Task<string> WriteBootstrapAsync(string flags, string config = "")
    {
        await RegisterAsync(_upstream, config);
        await Client.UntilBodyAsync($"/v1/catalog/service/{Name}-sidecar-proxy", Name);
        string token = await TokenAsync(Name);
        flags += $" -proxy-id={Name}-sidecar-proxy -token={token} -admin-bind={Client.Address}:{_admin}";
        (int code, string bootstrap, string error) = await Client.RunAsync($"connect envoy -bootstrap {flags}".Split(' '));
        Assert.True(code == 0, error);
        await File.WriteAllTextAsync(Path.Combine(_files.Path, "envoy.json"), bootstrap, _stop.Token);
        return token;
    }

    private Task<int> RegisterAsync(int upstream, string config) => Client.SidecarAsync(Name, 1,
        $"'Config':{{ {config} }},"
        + $"'Upstreams':[{{'DestinationName':'api','LocalBindAddress':'{Client.Address}','LocalBindPort':{upstream} }}]",
        Passing + ",'Meta':{'proxy':'external'}");

    private async Task<string> TokenAsync(string service)
    {
        Reply created = await Client.WriteAsync("/v1/acl/token", $"{{'ServiceIdentities':[{{'ServiceName':'{service}'}}]}}");
        using var token = JsonDocument.Parse(created.Body);
        return token.RootElement.GetProperty("SecretID").GetString()!;
    }

    private void Start(string more = "--concurrency 1", string allocation = "")
    {
        _console = new TestConsole(("NOMAD_ALLOC_DIR", allocation), ("CONSUL_HTTP_TOKEN", "root"))
        {
            Directory = _files.Path,
            Cancellation = _stop.Token,
        };
        _running = _console.RunAsync($"-c envoy.json -l info {more} --disable-hot-restart".Split(' '));
    }

    private Task<string> UntilLoggedAsync(string part) => UntilTextAsync(() => Task.FromResult(_console.Error), part);
}
