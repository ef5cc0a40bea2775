using Praetor.Core.Mesh.Xds;
using Praetor.Tests.Grpc.Ads;
using Praetor.Tests.Grpc.Serving;
using Praetor.Tests.Support;

namespace Praetor.Tests.Host.Proxies;

/// <summary>Proxies in processes of their own that outlive their registrations (dataplane 11.4).</summary>
public sealed class ForgottenProxyTests
{
    private const string External = MeshSteps.Passing + ",'Meta':{'proxy':'external'}";

    /// <summary>One test has both kinds of proxies, so that the grace passes only once.</summary>
    [Fact]
    public async Task They_admit_no_call_until_they_are_registered_again_and_can_still_call_others()
    {
        await using AgentCluster cluster = await AgentCluster.StartAsync(1, 1, MeshSteps.Settings("'ports':{'grpc':8502},"));
        HostedAgent agent = cluster.Agents[1];
        using var app = new NamedApp("app");
        int port = await agent.SidecarAsync("own", app.Port, sidecar: External);
        await agent.SidecarAsync("web", 1, MeshedProxy.Upstreams("pay"), External);
        await using var builtIn = new RunningProxy(agent, "-sidecar-for=own");
        await using var envoy = new ScriptedEnvoy(GrpcCall.At(agent), "web-sidecar-proxy", "");
        await envoy.StartAsync();
        await agent.UntilAnswerAsync(port, "closed");

        await agent.WriteAsync("/v1/agent/service/deregister/own");
        await agent.WriteAsync("/v1/agent/service/deregister/web");

        await agent.UntilAnswerAsync(port, "no listener");
        await envoy.UntilAsync(() => envoy.Text(XdsType.Listener, "public_listener").Length == 0);
        Assert.StartsWith("pay:", Assert.Single(envoy.Names(XdsType.Listener)), StringComparison.Ordinal);

        await agent.SidecarAsync("own", app.Port, sidecar: External);
        await agent.SidecarAsync("web", 1, MeshedProxy.Upstreams("pay"), External);
        await agent.UntilAnswerAsync(await agent.CallerAsync("own"), "app");
        await envoy.UntilAsync(() => envoy.Text(XdsType.Listener, "public_listener").Length > 0);
    }
}
