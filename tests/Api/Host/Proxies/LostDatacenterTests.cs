using Praetor.Core.Mesh.Xds;
using Praetor.Tests.Grpc.Ads;
using Praetor.Tests.Grpc.Serving;
using Praetor.Tests.Host.Datacenters;
using Praetor.Tests.Host.Refusals;
using Praetor.Tests.Support;

namespace Praetor.Tests.Host.Proxies;

/// <summary>Proxies at a client agent of dc1 call dc2, whose only server stops (dataplane 5.6, 12.5).</summary>
public sealed class LostDatacenterTests : IAsyncLifetime
{
    private const string FarAddress = "10.2.0.1";
    private const string NearAddress = "10.1.0.1";
    private const string GatewayAddress = "10.1.0.9";
    private const string Api = "'Kind':'connect-proxy','Service':'api-proxy','Port':21000,'Proxy':{'DestinationServiceName':'api'}";
    private const string Failover = "'Failover':{'*':{'Datacenters':['dc1']}}";

    private AgentCluster _near = null!;
    private AgentCluster _far = null!;

    private HostedAgent Server => _near.Agents[0];

    private HostedAgent Client => _near.Agents[1];

    private HostedAgent Far => _far.Agents[0];

    public async ValueTask InitializeAsync()
    {
        string more = MeshSteps.Settings("'primary_datacenter':'dc1','ports':{'grpc':8502},");
        _near = await AgentCluster.StartAsync(1, 1, TwoDatacenters.Settings("dc1", more: more));
        _far = await AgentCluster.StartAsync(1, 0, TwoDatacenters.Settings("dc2", Server.Address, more));
        await Far.UntilAsync(async () => (await Far.GetAsync("/v1/agent/connect/ca/leaf/any")).Status == 200, "authority in dc2");
    }

    public async ValueTask DisposeAsync()
    {
        await _near.DisposeAsync();
        await _far.DisposeAsync();
    }

    [Fact]
    public async Task Both_proxies_fail_over_and_explain_says_why()
    {
        using NamedApp near = new("near"), far = new("far");
        await Server.SidecarAsync("api", near.Port);
        await Far.SidecarAsync("api", far.Port);
        await Server.EntryAsync("service-resolver", "api", Failover);
        int port = await Client.CallerAsync("api", "'Datacenter':'dc2',");
        await Client.UntilAnswerAsync(port, "far");
        await using ScriptedEnvoy envoy = await StartEnvoyAsync(Far.Address);
        string before = envoy.Text(XdsType.Endpoints, "failover-target~0~");

        await Far.StopAsync();

        await Client.UntilAnswerAsync(port, "near");
        await envoy.UntilAsync(() => envoy.Text(XdsType.Endpoints, "failover-target~0~") != before);
        // Envoy would keep its connection to an endpoint that is only unhealthy.
        Assert.DoesNotContain(Far.Address, envoy.Text(XdsType.Endpoints, "failover-target~0~"), StringComparison.Ordinal);
        string explained = (await Client.RunAsync("connect", "explain", "to-api", "api")).Output;
        Assert.Contains("api.default.default.dc2 is passed over: no server of dc2 is alive", explained, StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_Envoy_that_restarts_with_its_agent_gets_the_last_known_instances()
    {
        await EnvoyMesh.CatalogAsync(Far, "n", FarAddress, Api);
        await (await StartEnvoyAsync(FarAddress)).DisposeAsync();
        await Far.StopAsync();

        await _near.RestartAsync(Client);

        await using ScriptedEnvoy restarted = Connect();
        await restarted.StartAsync();
        Assert.Contains(FarAddress, restarted.Text(XdsType.Endpoints), StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_Envoy_keeps_a_lone_target_over_its_own_restart_and_that_of_an_agent_without_its_file()
    {
        await EnvoyMesh.CatalogAsync(Far, "n", FarAddress, Api);
        await (await StartEnvoyAsync(FarAddress)).DisposeAsync();
        await Far.StopAsync();
        await Server.UntilBodyAsync("/v1/catalog/services?dc=dc2", "Remote DC has no server");

        await using ScriptedEnvoy restarted = Connect();
        await restarted.StartAsync();
        Assert.Contains(FarAddress, restarted.Text(XdsType.Endpoints), StringComparison.Ordinal);

        await Client.StopAsync();
        DeleteFarEndpoints();
        HostedAgent returned = await _near.RestartAsync(Client);
        await Server.EntryAsync("service-intentions", "web", "'Sources':[{'Name':'thief','Action':'deny'}]");
        await using var reconnected = new ScriptedEnvoy(GrpcCall.At(returned), "web-sidecar-proxy", "") { Held = restarted.Held };
        await reconnected.UntilAsync(() => reconnected.Text(XdsType.Listener).Contains("svc/thief", StringComparison.Ordinal));
        Assert.DoesNotContain(reconnected.Responses.SelectMany(static each => each.Resources), static each => each.Name.StartsWith("api."));
        Assert.Contains(reconnected.Names(XdsType.Cluster), static name => name.StartsWith("api.", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task After_a_restart_of_its_agent_an_Envoy_falls_back_on_the_last_known_instances(bool isLocal)
    {
        await using LiveEnvoy envoy = await FailOverAsync("none", FarAddress, isLocal);
        await _near.RestartAsync(isLocal ? Client : Server);
        await UntilServedAsync(envoy);

        await Server.WriteAsync("/v1/catalog/deregister", "{'Node':'near'}");

        await Server.UntilAsync(() => Task.FromResult(Uses(envoy, FarAddress)), "the last known instance");
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_restart_of_its_agent_sends_no_Envoy_back_to_a_datacenter_that_the_servers_have_forgotten(bool hasFile)
    {
        await using LiveEnvoy envoy = await FailOverAsync("local", GatewayAddress);
        await _near.RestartAsync(Server);
        await Server.UntilBodyAsync("/v1/catalog/services?dc=dc2", "No path to datacenter");
        await Client.StopAsync();
        if (!hasFile)
            DeleteFarEndpoints();

        await _near.RestartAsync(Client);

        await UntilServedAsync(envoy);
        Assert.False(Uses(envoy, GatewayAddress));
    }

    [Fact]
    public async Task Explain_knows_that_Envoys_still_pass_over_a_datacenter_that_has_just_returned()
    {
        await using LiveEnvoy envoy = await FailOverAsync("none", FarAddress);

        await _far.RestartAsync(Far);

        await MeshSteps.UntilTextAsync(async () => (await Client.RunAsync("connect", "explain", "web", "api")).Output,
            "api.default.default.dc2 is passed over: it has no healthy instance, or dc2 has only just returned");
    }

    /// <summary>True if it has a healthy endpoint at an address. Its text has the status as a number.</summary>
    private static bool Uses(LiveEnvoy envoy, string address) => envoy.Text(XdsType.Endpoints).Split("\"endpoint\":").Any(each =>
        each.Contains(address, StringComparison.Ordinal) && each.Contains("\"healthStatus\":1", StringComparison.Ordinal));

    /// <summary>Waits until the Envoy has a configuration that was built after this call.</summary>
    private async Task UntilServedAsync(LiveEnvoy envoy)
    {
        await Server.UntilBodyAsync("/v1/status/leader", Server.Address);
        await Server.EntryAsync("service-intentions", "web", "'Sources':[{'Name':'thief','Action':'deny'}]");
        await MeshSteps.UntilTextAsync(() => Task.FromResult(envoy.Text(XdsType.Listener)), "svc/thief");
    }

    /// <summary>Starts an Envoy that calls dc2 at an address, stops dc2, and waits until the Envoy has left it.</summary>
    private async Task<LiveEnvoy> FailOverAsync(string mode, string address, bool isLocal = true)
    {
        await EnvoyMesh.CatalogAsync(Far, "far", FarAddress, Api);
        await EnvoyMesh.CatalogAsync(Server, "near", NearAddress, Api);
        await EnvoyMesh.CatalogAsync(Server, "edge", GatewayAddress, "'Kind':'mesh-gateway','Service':'edge','Port':8443");
        await Server.EntryAsync("service-resolver", "api", Failover);
        string upstreams = "'Upstreams':[{'DestinationName':'api','Datacenter':'dc2','LocalBindPort':9100,"
            + $"'MeshGateway':{{'Mode':'{mode}'}} }}]";
        string proxy = "'Kind':'connect-proxy','Service':'web-sidecar-proxy','Port':21000,"
            + $"'Proxy':{{'DestinationServiceName':'web',{upstreams} }}";
        await (isLocal
            ? Client.SidecarAsync("web", 1, upstreams, MeshSteps.Passing + ",'Meta':{'proxy':'external'}")
            : EnvoyMesh.CatalogAsync(Server, "pod", "10.1.0.2", proxy));
        var envoy = new LiveEnvoy(GrpcCall.At(isLocal ? Client : Server), "web-sidecar-proxy", "", isLocal ? "" : "pod");
        await Server.UntilAsync(() => Task.FromResult(Uses(envoy, address)), "calls to dc2");
        await Far.StopAsync();
        await Server.UntilAsync(() => Task.FromResult(!Uses(envoy, address)), "a failover");
        return envoy;
    }

    private void DeleteFarEndpoints() => File.Delete(Path.Combine(_near.DataOf("c1"), "proxies", "far.envoys"));

    private ScriptedEnvoy Connect() => new(GrpcCall.At(Client), "web-sidecar-proxy", "");

    private async Task<ScriptedEnvoy> StartEnvoyAsync(string farAddress)
    {
        await Client.SidecarAsync("web", 1, "'Upstreams':[{'DestinationName':'api','Datacenter':'dc2','LocalBindPort':9100}]",
            MeshSteps.Passing + ",'Meta':{'proxy':'external'}");
        ScriptedEnvoy envoy = Connect();
        await envoy.UntilAsync(() => envoy.Text(XdsType.Endpoints).Contains(farAddress, StringComparison.Ordinal));
        await envoy.StartAsync();
        return envoy;
    }
}
