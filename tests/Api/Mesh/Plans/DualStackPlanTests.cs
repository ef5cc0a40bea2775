using Praetor.Core.Mesh.Plans;
using Praetor.Core.State.Catalog;
using Praetor.Tests.Grpc.Xds;

namespace Praetor.Tests.Mesh.Plans;

/// <summary>The default addresses of proxies with IPv6 (mesh 6.1).</summary>
public sealed class DualStackPlanTests
{
    [Fact]
    public void Defaults_cover_both_families_and_a_given_address_stays_alone()
    {
        ProxyPlan plan = Scene.Sidecar().OnIPv6().Transparent().Setup().Plan;

        Assert.Equal(["127.0.0.1 ::1 9191", "127.0.0.1 ::1 15001", "127.10.10.10  8181", ":: 0.0.0.0 9999"], Places(plan));
        Assert.Equal("::1", LocalApp(plan).SecondAddress);
    }

    [Fact]
    public void A_proxy_with_an_IPv6_address_of_its_own_has_both_loopback_addresses() => Assert.Equal(
        ["127.0.0.1 ::1 9191", "127.10.10.10  8181", "fd00::2  9999"],
        Places(Scene.Sidecar().Registered(static proxy => proxy with { Address = "fd00::2" }).Setup().Plan));

    [Fact]
    public void A_local_service_with_an_address_is_called_only_there() => Assert.Equal("", LocalApp(
        Scene.Sidecar().OnIPv6().Proxy(static proxy => proxy with { LocalServiceAddress = "127.0.0.1" }).Setup().Plan).SecondAddress);

    [Fact]
    public void An_upstream_that_names_the_IPv6_loopback_address_keeps_it()
    {
        ServiceUpstream other = new() { DestinationName = "mail", LocalBindAddress = "::1", LocalBindPort = 9191 };
        Scene scene = Scene.Sidecar().OnIPv6().Proxy(proxy => proxy with { Upstreams = [proxy.Upstreams![0], other] });

        Assert.Equal(["127.0.0.1  9191", "::1  9191", ":: 0.0.0.0 9999"], Places(scene.Setup().Plan));
    }

    [Theory]
    [InlineData("{}", ":: 0.0.0.0 8443")]
    [InlineData("{'envoy_gateway_bind_addresses':{'more':{'Port':443}}}", ":: 0.0.0.0 8443", ":: 0.0.0.0 443")]
    [InlineData("{'envoy_gateway_bind_addresses':{'six':{'Address':'::','Port':8443}}}", "0.0.0.0  8443", "::  8443")]
    public void A_gateway_without_an_address_takes_both_families_unless_its_settings_choose(string config, params string[] places)
    {
        Scene scene = Scene.Gateway(ServiceKinds.MeshGateway, config).OnIPv6().Registered(static gateway => gateway with { Address = "" });

        Assert.Equal(places, Places(scene.Setup().Plan));
    }

    [Theory]
    [InlineData("fd00::77", true)]
    [InlineData("2001:db8::77", true)]
    [InlineData("2000::ffff:0:9", false)]
    public void An_instance_cannot_claim_the_virtual_IPv6_address_of_another_service(string claimed, bool isTaken)
    {
        Scene scene = Scene.Sidecar().OnIPv6().Transparent().AllowsByDefault().With(["fd00::3"], new ServiceRecord
        {
            Id = "pay",
            Name = "pay",
            Port = 80,
            ConnectNative = true,
            TaggedAddresses = new Dictionary<string, ServiceAddress> { ["virtual"] = new(claimed, 80) },
        });

        PlanEntrance pay = scene.Setup().Plan.Listeners.Single(static listener => listener.IsTransparent).Entrances[0];

        Assert.Equal(["240.0.0.2", "2000::ffff:0:2", .. isTaken ? [claimed] : Array.Empty<string>()], pay.Addresses);
    }

    private static string[] Places(ProxyPlan plan) =>
        [.. plan.Listeners.Select(static listener => $"{listener.Address} {listener.SecondAddress} {listener.Port}")];

    private static PlanCluster LocalApp(ProxyPlan plan) => plan.Clusters.Single(static cluster => cluster.Name == "local_app");
}
