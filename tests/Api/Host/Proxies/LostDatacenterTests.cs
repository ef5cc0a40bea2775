using Praetor.Core.Mesh.Xds;
using Praetor.Tests.Grpc.Ads;
using Praetor.Tests.Grpc.Serving;
using Praetor.Tests.Host.Datacenters;
using Praetor.Tests.Support;

namespace Praetor.Tests.Host.Proxies;

/// <summary>Proxies at a client agent of dc1 call dc2, whose only server stops (dataplane 5.6, 12.5).</summary>
public sealed class LostDatacenterTests : IAsyncLifetime
{
    private const string FarAddress = "10.2.0.1";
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
        Assert.Contains(Far.Address, envoy.Text(XdsType.Endpoints, "failover-target~0~"), StringComparison.Ordinal);
        string explained = (await Client.RunAsync("connect", "explain", "to-api", "api")).Output;
        Assert.Contains("api.default.default.dc2 is passed over: no server of dc2 is alive", explained, StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_Envoy_keeps_a_lone_target_over_its_own_restart_and_that_of_its_agent()
    {
        await EnvoyMesh.CatalogAsync(Far, "n", FarAddress,
            "'Kind':'connect-proxy','Service':'api-proxy','Port':21000,'Proxy':{'DestinationServiceName':'api'}");
        await (await StartEnvoyAsync(FarAddress)).DisposeAsync();
        await Far.StopAsync();
        await Server.UntilBodyAsync("/v1/catalog/services?dc=dc2", "Remote DC has no server");

        await using ScriptedEnvoy restarted = Connect();
        await restarted.StartAsync();
        Assert.Contains(FarAddress, restarted.Text(XdsType.Endpoints), StringComparison.Ordinal);

        await Client.StopAsync();
        HostedAgent returned = await _near.RestartAsync(Client);
        await Server.EntryAsync("service-intentions", "web", "'Sources':[{'Name':'thief','Action':'deny'}]");
        await using var reconnected = new ScriptedEnvoy(GrpcCall.At(returned), "web-sidecar-proxy", "") { Held = restarted.Held };
        await reconnected.UntilAsync(() => reconnected.Text(XdsType.Listener).Contains("svc/thief", StringComparison.Ordinal));
        Assert.DoesNotContain(reconnected.Responses.SelectMany(static each => each.Resources), static each => each.Name.StartsWith("api."));
        Assert.Contains(reconnected.Names(XdsType.Cluster), static name => name.StartsWith("api.", StringComparison.Ordinal));
    }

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
