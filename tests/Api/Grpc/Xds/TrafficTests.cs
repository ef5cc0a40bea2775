using System.Text.Json.Nodes;
using Praetor.Api.Grpc.Xds;
using Praetor.Api.MeshTopics;
using Praetor.Core.State.Catalog;

namespace Praetor.Tests.Grpc.Xds;

/// <summary>What Envoy is told to do with connections and requests (dataplane 5, 12).</summary>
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

    [Theory]
    [InlineData("5xx", "15s", null)]
    [InlineData("gateway-error", "15s", null)]
    [InlineData("reset", "15s", null)]
    [InlineData("connect-failure", "0s", "15s")]
    public void The_default_timeout_does_not_repeat_a_slow_request(string condition, string whole, string? untilHead)
    {
        JsonNode action = Routed($"'NumRetries':3,'RetryOn':['{condition}']")["route"]!;
        Assert.Equal((whole, untilHead), ((string?)action["timeout"], (string?)action["retryPolicy"]!["perTryTimeout"]));
    }

    [Theory]
    [InlineData("", true)]
    [InlineData("%REQ(x-none)%", true)]
    [InlineData("%RESP(x-user)%%REQ(x-user-id)%", true)]
    [InlineData("%REQ(x-none?X-User)%", false)]
    [InlineData("a", false)]
    public void A_header_that_may_be_set_to_nothing_loses_the_value_of_the_visitor(string value, bool isRemoved) => Assert.Equal(
        isRemoved ? ["x-user"] : [], Routed($"'RequestHeaders':{{'Set':{{'x-user':'{value}'}}}}").All("requestHeadersToRemove").Texts());

    [Fact]
    public void A_header_whose_value_is_too_long_for_Envoy_loses_the_value_of_the_visitor() => Assert.Equal(
        ["x-user"],
        Scene.Sidecar().Speaks("http").Entry("service-router", "db",
            "'Routes':[{'Destination':{'RequestHeaders':{'Set':{'x-user':'" + new string('a', 20_000) + "'}}}}]")
            .Resources().Routes.All("requestHeadersToRemove").Texts());

    [Fact]
    public void A_route_sets_the_host()
    {
        JsonNode route = Routed("'RequestHeaders':{'Set':{'Host':'db.test:80'}}");
        Assert.Equal(("db.test:80", null), ((string?)route["route"]!["hostRewriteLiteral"], route["requestHeadersToAdd"]));
    }

    [Fact]
    public void Shares_of_one_cluster_keep_their_own_changes_of_headers()
    {
        EnvoyResources made = Scene.Sidecar().Speaks("http").Entry("service-splitter", "db",
            "'Splits':[{'Weight':90},{'Weight':10,'RequestHeaders':{'Set':{'x-trial':'1'}}}]").Resources();
        JsonArray shares = made.Routes.All("weightedClusters").Single()!["clusters"]!.AsArray();

        Assert.Single(shares.Select(static share => (string?)share!["name"]).Distinct());
        Assert.Equal(["9000 ", "1000 x-trial"],
            shares.Select(static share => $"{share!["weight"]} {share["requestHeadersToAdd"]?[0]!["header"]!["key"]}"));
    }

    [Fact]
    public void A_host_that_only_a_part_of_a_split_sets_is_reported()
    {
        EnvoyResources made = Scene.Sidecar().Speaks("http").Entry("service-splitter", "db",
            "'Splits':[{'Weight':50,'RequestHeaders':{'Set':{'Host':'a'}}},{'Weight':50,'Service':'other'}]").Resources();
        Assert.Empty(made.Routes.All("hostRewriteLiteral"));
        Assert.Contains("all parts of a split", Assert.Single(made.Problems), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("'Incoming':{'TLSMinVersion':'TLSv1_3'}", "TLSv1_3")]
    [InlineData("'Outgoing':{'TLSMaxVersion':'TLS_AUTO'}", "TLSv1_3")]
    [InlineData("'Outgoing':{'TLSMaxVersion':'TLSv1_2'}", "TLSv1_2")]
    public void A_caller_offers_the_newest_TLS_unless_a_maximum_is_set(string tls, string newest) => Assert.Equal(
        [newest, newest],
        Scene.Sidecar().Entry("mesh", "mesh", $"'TLS':{{{tls}}}").Resources().Clusters.All("tlsMaximumProtocolVersion").Texts());

    [Fact]
    public void Keys_are_fetched_over_both_families_and_the_newest_TLS()
    {
        JsonObject cluster = SidecarScenes.All["Access/remote-keys"]().Resources().Clusters
            .Single(static each => Strict.NameOf(each) == "jwks_cluster_okta");
        Assert.Equal(["V4_PREFERRED", "TLSv1_3"], cluster.All("dnsLookupFamily").Concat(cluster.All("tlsMaximumProtocolVersion")).Texts());
    }

    [Fact]
    public void An_IPv6_instance_beside_a_host_name_can_be_resolved() => Assert.Equal(
        ["V4_PREFERRED"], Scene.Sidecar().InMesh("db", "db.example", "fd00::2").Resources().Clusters.All("dnsLookupFamily").Texts());

    [Fact]
    public void A_gateway_removes_a_token_only_where_a_rule_asks_for_it()
    {
        EnvoyResources made = GatewayScenes.All["Api/tokens"]().Resources();
        Assert.Equal(["true"], made.Listeners.All("forward").Texts());
        Assert.All(made.Routes.All("routes"), static route => Assert.Equal(
            route["typedPerFilterConfig"] is null ? [] : ["Authorization"], route.All("requestHeadersToRemove").Texts()));
    }

    [Fact]
    public void A_sidecar_removes_valid_tokens_after_all_have_seen_them_and_leaves_the_query_alone()
    {
        JsonNode[] providers = [.. SidecarScenes.WithToken($$$"""
            'Issuer':'i',{{{SidecarScenes.LocalKeys}}},
            'Locations':[{'Header':{'Name':'a','Forward':true}},{'Header':{'Name':'b'}},{'QueryParam':{'Name':'t'}}]
            """).Resources().Listeners.All("okta")];
        Assert.Equal([true, null], providers.Select(static each => (bool?)each["forward"]));
        Assert.Equal(("""[{"name":"b"}]""", null), (providers[1]["fromHeaders"]!.ToJsonString(), providers[1]["fromParams"]));
    }

    [Fact]
    public void The_metrics_of_an_ingress_service_with_its_own_certificate_have_its_name() => Assert.Equal(
        ["ingress_upstream_8080_s1", "ingress_upstream_8080_s2"],
        GatewayScenes.All["Ingress/sds-of-services"]().Resources().Listeners.All("statPrefix").Texts().Take(2));

    [Theory]
    [InlineData("http", "local_app")]
    [InlineData("http2", "exposed_cluster_check_21500")]
    public void A_check_at_the_port_of_the_service_uses_its_cluster_if_the_protocol_fits(string protocol, string cluster)
    {
        Scene scene = Scene.Sidecar().Completed(new NodeFacts("192.0.2.1", [], [new(21500, "/up", 8080, protocol, true)]).Expose);
        Assert.Equal([cluster], scene.Resources().Listeners.All("routeConfig").SelectMany(static each => each.All("cluster")).Texts());
    }

    [Theory]
    [InlineData("X-Forwarded-Proto", 0)]
    [InlineData("X-Other", 1)]
    public void Envoy_keeps_the_scheme_of_a_trusted_proxy_for_a_route_that_tests_it(string header, int replacing)
    {
        Scene scene = Scene.Gateway(ServiceKinds.IngressGateway, "{'trusted_proxies':['10.0.0.0/8']}").Speaks("http")
            .Entry("service-router", "db", $"'Routes':[{{'Match':{{'HTTP':{{'Header':[{{'Name':'{header}','Exact':'https'}}]}}}}}}]")
            .Entry("ingress-gateway", "ingress-gateway", "'Listeners':[{'Port':80,'Protocol':'http','Services':[{'Name':'db'}]}]");
        Assert.Equal(replacing, ProxyResources.Of(scene.Setup()).Listeners.All("useRemoteAddress").Count());
    }

    [Fact]
    public void It_is_reported_that_Envoy_trusts_no_proxy()
    {
        Scene scene = Scene.Gateway(ServiceKinds.IngressGateway, "{'trusted_proxies':['10.0.0.0/8']}").Speaks("http")
            .Entry("ingress-gateway", "ingress-gateway", "'Listeners':[{'Port':80,'Protocol':'http','Services':[{'Name':'db'}]}]");
        Assert.StartsWith("trusted_proxies: Envoy trusts none", Assert.Single(ProxyResources.Of(scene.Setup()).Problems));
    }

    private static JsonNode Routed(string destination)
    {
        EnvoyResources made = Scene.Sidecar().Speaks("http")
            .Entry("service-router", "db", $"'Routes':[{{'Destination':{{{destination}}}}}]").Resources();
        Assert.Empty(made.Problems);
        Strict.CheckSchema(made);
        return made.Routes.All("routes").First();
    }
}
