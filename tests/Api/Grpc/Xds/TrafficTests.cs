using System.Text.Json.Nodes;
using Praetor.Api.Grpc.Xds;
using Praetor.Core.State.Catalog;

namespace Praetor.Tests.Grpc.Xds;

/// <summary>Time-outs and trusted proxies, as far as Envoy has settings for them (dataplane 12.2, 12.4).</summary>
public sealed class TrafficTests
{
    [Theory]
    [InlineData("", "0s", "15s")]
    [InlineData("'RequestTimeout':'-1ns',", "0s", null)]
    [InlineData("'RequestTimeout':'9s',", "9s", null)]
    public void The_timeout_of_a_resolver_holds_below_a_splitter(string given, string whole, string? untilHead)
    {
        Scene scene = Scene.Sidecar().Speaks("http").Entry("service-resolver", "db", given + "'Subsets':{'a':{},'b':{}}")
            .Entry("service-splitter", "db", "'Splits':[{'Weight':50,'ServiceSubset':'a'},{'Weight':50,'ServiceSubset':'b'}]");
        JsonNode action = Assert.Single(ProxyResources.Of(scene.Setup()).Routes)["virtualHosts"]![0]!["routes"]![0]!["route"]!;
        Assert.Equal((whole, untilHead), ((string?)action["timeout"], (string?)action["retryPolicy"]?["perTryTimeout"]));
    }

    [Fact]
    public void It_is_reported_that_Envoy_trusts_no_proxy()
    {
        Scene scene = Scene.Gateway(ServiceKinds.IngressGateway, "{'trusted_proxies':['10.0.0.0/8']}").Speaks("http")
            .Entry("ingress-gateway", "ingress-gateway", "'Listeners':[{'Port':80,'Protocol':'http','Services':[{'Name':'db'}]}]");
        Assert.StartsWith("trusted_proxies: Envoy trusts none", Assert.Single(ProxyResources.Of(scene.Setup()).Problems));
    }
}
