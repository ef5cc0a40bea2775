using System.Text.Json.Nodes;
using Praetor.Api.Grpc.Ads;
using Praetor.Core.Mesh.Xds;
using Praetor.Tests.Grpc.Simulation;
using Praetor.Tests.Grpc.Xds;

namespace Praetor.Tests.Grpc.Ads;

/// <summary>
/// Edited routes on a chain of an API gateway that lacks the new script (dataplane 5.4). A route is written as its kind of match, its
/// path, its service, and the word token if it asks for one.
/// </summary>
public sealed class NarrowedGatewayTests
{
    [Theory]
    [InlineData("prefix /shop/v1 blue", "prefix /shop green", "/shop/v1/a?b", "/shop/v2")]
    [InlineData("prefix /shop blue", "prefix /shop/v1 green", "/shop/v1", "/shop/v2")]
    [InlineData("exact /shop blue", "prefix /shop green", "/shop", "/shop/v2")]
    [InlineData("regex /shop/v[12] blue", "prefix /shop green", "/shop/v1", "/shop/v3")]
    [InlineData("prefix /shop/v1 blue", "regex /shop/.* green", "/shop/v1", "/shop/v3")]
    [InlineData("regex /shop/v[12] blue", "regex /shop/v[13] green", "/shop/v1", "/shop/v3")]
    public void An_edited_route_serves_just_the_calls_that_it_served_before_and_after(string before, string after, string both, string one)
    {
        foreach (bool isRequired in new[] { false, true })
        {
            XdsResource older = Gateway(isRequired, "", after).StandIn(RoutesOf(Gateway(null, "", before)));

            Assert.Equal("green", ServiceOf(older, both));
            Assert.Null(ServiceOf(older, one));
        }
    }

    [Theory]
    [InlineData("prefix /shop/v1 blue token", "prefix /shop green")]
    [InlineData("prefix /shop/v1 blue token", "prefix /shop green token")]
    [InlineData("prefix /shop/v1 blue token,prefix / green", "prefix / green")]
    [InlineData("prefix /shop blue token,prefix / blue", "prefix /shop blue token,prefix /shop/v1 green")]
    public void The_calls_of_an_edited_route_still_need_their_token(string before, string after)
    {
        XdsResource older = Gateway(true, "", after.Split(',')).StandIn(RoutesOf(Gateway(null, "", before.Split(','))));

        Assert.Equal("green token", ServiceOf(older, "/shop/v1"));
    }

    [Theory]
    [InlineData("shop.example", "")]
    [InlineData("", "shop.example")]
    [InlineData("shop.example", "*.example")]
    public void A_route_with_other_hosts_serves_just_those_that_it_had_before_and_after(string before, string after)
    {
        XdsResource older = Gateway(true, after, "prefix /shop blue").StandIn(RoutesOf(Gateway(null, before, "prefix /shop blue")));

        Assert.Equal("blue", ServiceOf(older, "/shop"));
        Assert.Null(ServiceOf(older, "/shop", "other.example"));
    }

    [Fact]
    public void An_edited_expression_takes_no_call_from_another_route()
    {
        XdsResource before = RoutesOf(Gateway(null, "", "prefix /shop/v1 blue", "prefix /vault blue token", "prefix / blue"));

        XdsResource older = Gateway(false, "", "regex /shop/.* green", "prefix / blue").StandIn(before);

        Assert.Equal("blue", ServiceOf(older, "/vault"));
    }

    [Fact]
    public void The_stand_in_for_an_edited_route_does_not_grow()
    {
        Served edited = Gateway(true, "", "regex /shop/.* green", "prefix /shop green", "prefix / blue");
        XdsResource first = edited.StandIn(RoutesOf(Gateway(null, "", "prefix /shop/v1 blue token", "prefix / blue")));

        XdsResource second = edited.StandIn(first);

        Assert.Same(second, edited.StandIn(second));
    }

    private static Served Gateway(bool? isRequired, string host, params string[] routes)
    {
        static string Rule(string[] route) => $"{{'Matches':[{{'Path':{{'Match':'{route[0]}','Value':'{route[1]}'}}}}],"
            + $"'Services':[{{'Name':'{route[2]}'}}]{(route.Length > 3 ? ",'Filters':{'JWT':{'Providers':[{'Name':'p'}]}}" : "")}}}";
        string hosts = host.Length > 0 ? $"'Hostnames':['{host}']," : "";
        string rules = string.Join(',', routes.Select(static each => Rule(each.Split(' '))));
        Scene scene = GatewayScenes.Api("http", "", $"{hosts}'Rules':[{rules}]")
            .Entry("jwt-provider", "p", $"'Issuer':'p',{SidecarScenes.LocalKeys}");
        return GuardedRoutesTests.ServedBy(isRequired is null ? scene : scene.Entry("proxy-defaults", "global", $$"""
            'Config':{'protocol':'http'},'EnvoyExtensions':[{'Name':'builtin/lua','Required':{{(isRequired == true ? "true" : "false")}},
            'Arguments':{'ProxyType':'api-gateway','Listener':'outbound','Script':'-- guard'} }]
            """));
    }

    private static XdsResource RoutesOf(Served served) => served.Resources.Single(static each => each.Type == XdsType.Route);

    /// <summary>Returns where a call goes, and whether it needs a token; null if it is refused. The routes must fit the schema.</summary>
    private static string? ServiceOf(XdsResource routes, string path, string host = "shop.example")
    {
        JsonObject content = RealForms.Read(routes).Content!;
        Schema.RealEnvoy.Check("envoy.config.route.v3.RouteConfiguration", content);
        var envoy = new RbacModel("", path, new() { [":method"] = "GET", [":path"] = path }, []);
        JsonNode? route = Probes.HostIn(content, host) is { } found ? envoy.FindRouteIn(found) : null;
        if (route?["route"] is not { } action)
            return null;
        string cluster = (string?)action["cluster"] ?? action["weightedClusters"].All("name").Texts()[0];
        return cluster.Split('.')[0] + (GuardedRoutes.RulesIn(route.AsObject()) is null ? "" : " token");
    }
}
