using Praetor.Core.Mesh.Plans;
using Praetor.Core.State;
using Praetor.Core.State.Catalog;
using Praetor.Core.State.Replication;

namespace Praetor.Tests.Mesh.Plans;

/// <summary>Copied health never closes the way by which it is renewed (datacenters 5).</summary>
public sealed class WayToServersTests
{
    private readonly MeshState _mesh = new("""{"Kind":"mesh","Peering":{"PeerThroughMeshGateways":true}}""");

    public WayToServersTests() => _mesh.Register(MeshState.Gateway(8443));

    [Theory]
    [InlineData(CheckStatus.Critical, "wan.example:1*1 wan.example:2*1", "!wan.example:1*1 !wan.example:2*1")]
    [InlineData(CheckStatus.Passing, "!wan.example:1*1 wan.example:2*1", "!wan.example:1*1 wan.example:2*1")]
    public void Only_servers_try_critical_gateways_and_only_if_all_are(string second, string toServers, string toServices)
    {
        Federate(GatewaysWith(CheckStatus.Critical, second));

        ProxyPlan plan = _mesh.Plan("gw8443");

        Assert.Equal(toServers, MeshState.Endpoints(plan, "server.dc2.consul"));
        Assert.Equal(toServices, MeshState.Endpoints(plan, "dc2.internal.td.consul"));
    }

    [Fact]
    public void A_server_still_joins_and_dials_a_datacenter_whose_gateways_are_critical()
    {
        Federate(GatewaysWith(CheckStatus.Critical));

        Assert.Equal(["dc2"], ServerGateways.Datacenters(_mesh.Root));
        Assert.Equal(["wan.example:1"], ServerGateways.Of(_mesh.Root, "dc2"));
    }

    [Theory]
    [InlineData("server.dc1.consul", "10.0.0.50:8300*1")]
    [InlineData("server.dc1.peering.td.consul", "10.0.0.50:8503*1")]
    public void A_gateway_tries_its_own_servers_although_all_are_critical(string cluster, string endpoints)
    {
        Dictionary<string, string> meta = new() { ["grpc_tls_port"] = "8503" };
        _mesh.Register(new ServiceRecord { Id = "consul", Name = "consul", Port = 8300, Meta = meta }, CheckStatus.Critical);

        Assert.Equal(endpoints, MeshState.Endpoints(_mesh.Plan("gw8443"), cluster));
    }

    [Fact]
    public void The_last_gateway_of_a_datacenter_stays_as_a_critical_one_until_another_is_reported()
    {
        ServiceInstance[] kept = ServerGateways.KeepingLast([], GatewaysWith(CheckStatus.Passing));
        ServiceInstance[] next = GatewaysWith(CheckStatus.Passing, CheckStatus.Passing)[1..];

        Assert.False(Assert.Single(kept).NotCritical);
        Assert.Equal(next, ServerGateways.KeepingLast(next, kept));
    }

    private static ServiceInstance[] GatewaysWith(params string[] statuses)
    {
        var other = new MeshState();
        for (int i = 0; i < statuses.Length; i++)
            other.Register(MeshState.Gateway(i + 1), statuses[i]);
        return [.. other.Root.Catalog.Service("gw").Instances];
    }

    private void Federate(ServiceInstance[] gateways) =>
        _mesh.Apply(new SetFederationState(new FederationState("dc2", gateways, DateTime.UnixEpoch)).Encode());
}
