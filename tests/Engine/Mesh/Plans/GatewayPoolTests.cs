using Praetor.Core.Mesh.Entries;
using Praetor.Core.Mesh.Plans;
using Praetor.Core.State.Catalog;

namespace Praetor.Tests.Mesh.Plans;

/// <summary>The age of connections that pass a gateway, and the limits of gateways (dataplane 12.7).</summary>
public sealed class GatewayPoolTests
{
    private const string Limits =
        """{"Kind":"service-defaults","Name":"gw","UpstreamConfig":{"Defaults":{"Limits":{"MaxConnections":5000}}}}""";

    [Theory]
    [InlineData("local", "grpc", "", 20_000)]
    [InlineData("remote", "http", "", 20_000)]
    [InlineData("remote", "http", ""","gateway_connection_age_ms":1500""", 1500)]
    [InlineData("remote", "http", ""","gateway_connection_age_ms":0""", 0)]
    [InlineData("none", "http", "", 0)]
    [InlineData("local", "tcp", "", 0)]
    public void Only_pools_that_pass_a_gateway_get_an_age(string mode, string protocol, string more, long ageMs)
    {
        ProxyPlan plan = CallerPlan(mode, $"\"protocol\":\"{protocol}\"{more}");

        Assert.Equal(ageMs * 1_000_000, plan.Clusters.Single(static each => each.IsFar).MaxConnectionAgeNs);
        Assert.Empty(plan.Problems);
    }

    [Theory]
    [InlineData("api", "", 0)]
    [InlineData("web", "", 20_000)]
    [InlineData("web", ""","max_inbound_connections":5""", 0)]
    [InlineData("api", ""","gateway_connection_age_ms":20000""", 20_000)]
    public void Calls_to_a_service_that_limits_its_connections_get_only_an_age_that_is_set(string limited, string ofAll, long ageMs)
    {
        string limit = $$"""{"Kind":"service-defaults","Name":"{{limited}}","Protocol":"grpc","MaxInboundConnections":3}""";

        ProxyPlan plan = CallerPlan("remote", $"\"protocol\":\"grpc\"{ofAll}", limit);

        Assert.Equal(ageMs * 1_000_000, plan.Clusters.Single(static each => each.IsFar).MaxConnectionAgeNs);
    }

    [Theory]
    [InlineData("-1")]
    [InlineData("\"20s\"")]
    public void A_wrong_age_is_a_problem(string age) => Assert.StartsWith(
        "gateway_connection_age_ms is ignored", Assert.Single(CallerPlan("local", $"\"gateway_connection_age_ms\":{age}").Problems).Text);

    [Fact]
    public void A_mesh_gateway_has_only_the_limits_of_its_own_defaults()
    {
        var mesh = new MeshState(Limits);
        mesh.Register(MeshState.Gateway(8443));
        mesh.RegisterSidecar("api", 21000);
        mesh.Federate("dc2", MeshState.Gateway(8444));

        Assert.All(mesh.Plan("gw8443").Clusters, static each => Assert.Equal((5000, 1_000_000, 1_000_000), ValuesOf(each.Limits!)));
    }

    [Fact]
    public void A_terminating_gateway_has_them_too()
    {
        var mesh = new MeshState(Limits, """{"Kind":"terminating-gateway","Name":"gw","Services":[{"Name":"redis"}]}""");
        mesh.Register(new ServiceRecord { Kind = ServiceKinds.TerminatingGateway, Id = "gw", Name = "gw", Port = 8443 });

        Assert.Equal((5000, null, null), ValuesOf(Assert.Single(mesh.Plan("gw").Clusters).Limits!));
    }

    private static (long?, long?, long?) ValuesOf(UpstreamLimits limits) =>
        (limits.MaxConnections, limits.MaxPendingRequests, limits.MaxConcurrentRequests);

    private static ProxyPlan CallerPlan(string mode, string config, params string[] entries)
    {
        string defaults = $$"""{"Kind":"proxy-defaults","MeshGateway":{"Mode":"{{mode}}"},"Config":{ {{config}} } }""";
        var mesh = new MeshState([defaults, .. entries]);
        var upstream = new ServiceUpstream { DestinationName = "api", Datacenter = "dc2", LocalBindPort = 1 };
        mesh.RegisterSidecar("web", 21000, proxy: new() { Upstreams = [upstream] });
        return mesh.Plan("web-21000");
    }
}
