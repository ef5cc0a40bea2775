using Praetor.Core.Mesh.Xds;
using Praetor.Tests.Grpc.Ads;
using Praetor.Tests.Grpc.Serving;
using Praetor.Tests.Host;

namespace Praetor.Tests.Grpc.SamePlace;

/// <summary>The setting connect.tcp_idle_timeout (mesh 14).</summary>
public sealed class AgentIdleTests
{
    [Fact]
    public async Task An_Envoy_gets_the_idle_time_of_its_agent()
    {
        // Field 8 of the TCP proxy, with a duration of 77 seconds.
        const string IdleTimeout = "\u0042\u0002\u0008\u004d";
        await using AgentCluster cluster = AgentCluster.Empty();
        await cluster.AddAsync(true, 1, GrpcCall.Ports, more: """{"connect":{"tcp_idle_timeout":"77s"}}""");
        await cluster.WaitUntilWholeAsync();
        var web = new MeshedProxy(cluster.Agents[0], "", "web", "", "");
        await web.RegisterAsync();

        await using ScriptedEnvoy envoy = await web.StartAsync();

        Assert.Contains(IdleTimeout, envoy.Text(XdsType.Listener), StringComparison.Ordinal);
    }
}
