using System.Text.Json.Nodes;
using Praetor.Api.Grpc.Ads;
using Praetor.Api.Grpc.Xds;
using Praetor.Core.Mesh.Xds;
using Praetor.Tests.Grpc.Simulation;
using Praetor.Tests.Grpc.Xds;

namespace Praetor.Tests.Grpc.Ads;

/// <summary>What the routes of an older listener admit, when the new one needs a filter that it lacks (dataplane 5.4).</summary>
public sealed class RouteStandInsTests
{
    private const string Script = "'Name':'builtin/lua','Arguments':{'Listener':'inbound','Script':'-- guard'}";
    private const string Optional = $"'Protocol':'http','EnvoyExtensions':[{{{Script}}}]";
    private const string Required = $"'Protocol':'http','EnvoyExtensions':[{{{Script},'Required':true}}]";
    private const string Plain = "'Protocol':'http'";
    private const string ByHeader = "{'Name':'c','Permissions':[{'Action':'allow','HTTP':{'Header':[{'Name':'x','Exact':'one'}]}}]}";

    [Theory]
    [InlineData(Optional)]
    [InlineData(Required)]
    public void A_chain_without_the_filter_of_an_extension_gets_a_deny_but_no_allow(string defaults) =>
        Assert.Equal("a", Admitted(Web(defaults, "a c").StandIn(RoutesOf(Web(Plain, "a b")))));

    [Fact]
    public void A_chain_without_the_metadata_for_one_caller_keeps_its_rule_for_that_and_denies_another() =>
        Assert.Equal("a c", Admitted(Web(Plain, "a", ByHeader).StandIn(RoutesOf(Web(Plain, "a b c")))));

    [Fact]
    public void A_deny_is_not_taken_back_by_a_rule_that_the_chain_cannot_test()
    {
        XdsResource denying = Web(Optional, "a").StandIn(RoutesOf(Web(Plain, "a c")));

        Assert.Equal("a", Admitted(Web(Optional, "a", ByHeader).StandIn(denying)));
    }

    [Fact]
    public void The_same_configuration_gives_the_same_stand_in()
    {
        Served guarded = Web(Optional, "a", ByHeader);
        XdsResource first = guarded.StandIn(RoutesOf(Web(Plain, "a b c")));

        Assert.Same(first, guarded.StandIn(first));
    }

    [Theory]
    [InlineData(Optional)]
    [InlineData(Required)]
    public void A_new_stream_leaves_a_stand_in_alone_while_the_rules_are_the_same(string defaults)
    {
        XdsResource held = Web(defaults, "a").StandIn(RoutesOf(Web(Plain, "a b")));

        Assert.Null(Web(defaults, "a").StandIns!(new(held.Name, KeptVersion: held.Version)));
    }

    [Theory]
    [InlineData(Plain, "a")]
    [InlineData(Optional, "a")]
    [InlineData(Required, "")]
    public void Without_the_last_rules_a_chain_refuses_what_it_cannot_judge(string defaults, string admitted)
    {
        XdsResource held = RoutesOf(Web(Plain, "a b c"));

        Assert.Equal(admitted, Admitted(Web(defaults, "a", ByHeader).StandIns!(new(held.Name, KeptVersion: held.Version))!));
    }

    [Fact]
    public void A_terminating_gateway_keeps_the_routes_from_Consul_if_the_new_rules_need_a_filter()
    {
        Served served = GuardedRoutesTests.ServedBy(GuardedRoutesTests.SceneOf("Terminating/defaults").Speaks("http").Intentions(ByHeader));

        Assert.Null(served.StandIns!(new("web.default.dc1.internal.td.consul", KeptVersion: new string('a', 64))));
    }

    [Fact]
    public void A_chain_for_HTTP_gets_a_deny_after_its_service_has_become_tcp() =>
        Assert.Equal("a", Admitted(Web("'Protocol':'tcp'", "a c").StandIn(RoutesOf(Web(Plain, "a b")))));

    [Fact]
    public void A_generated_chain_gets_a_deny_while_the_user_has_a_listener_in_its_place()
    {
        string chain = Patches.TestProxy.Chain(Patches.TestProxy.Manager(Patches.TestProxy.Inline("local_app")));
        string own = $"{{'name':'own','filterChains':[{chain}]}}";
        var config = new JsonObject { ["envoy_public_listener_json"] = Scene.Json(own) };
        Scene scene = SceneOf(Plain, "a").Proxy(proxy => proxy with { ConfigJson = config.ToJsonString() });

        Assert.Equal("a", Admitted(GuardedRoutesTests.ServedBy(scene).StandIn(RoutesOf(Web(Plain, "a b")))));
    }

    [Theory]
    [InlineData(Optional, Plain, true)]
    [InlineData(Plain, Optional, false)]
    public void Clusters_stay_for_a_chain_that_has_a_filter_which_has_left(string before, string after, bool keeps) =>
        Assert.Equal(keeps, Web(after, "a").StandIn(RoutesOf(Web(before, "a"))).KeepsClusters);

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_gateway_without_its_script_follows_moved_and_deleted_routes_but_no_new_one(bool isRequired)
    {
        XdsResource before = RoutesOf(Gateway(isRequired: null, "/shop blue", "/admin blue"));

        XdsResource older = Gateway(isRequired, "/shop green", "/new blue").StandIn(before);

        JsonNode route = Assert.Single(RealForms.Read(older).Content.All("routes"));
        Assert.Equal("/shop", $"{route["match"]!["prefix"]}");
        Assert.StartsWith("green.", route["route"].All("name").Texts()[0], StringComparison.Ordinal);
    }

    [Fact]
    public void A_new_stream_leaves_the_routes_of_a_gateway_alone_if_only_its_script_is_new()
    {
        XdsResource held = RoutesOf(Gateway(isRequired: null, "/shop blue"));

        Assert.Null(Gateway(isRequired: true, "/shop blue").StandIns!(new(held.Name, KeptVersion: held.Version)));
    }

    [Fact]
    public void A_new_stream_leaves_the_stand_in_of_a_gateway_alone_when_the_mesh_breaks_its_guard()
    {
        Served plain = GuardedRoutesTests.ServedBy(GuardedRoutesTests.SceneOf("Api/tokens"));
        Scene scene = WithScript(GuardedRoutesTests.SceneOf("Api/tokens"), isRequired: true);
        Served guarded = GuardedRoutesTests.ServedBy(scene);
        XdsResource held = guarded.StandIn(RoutesOf(plain));
        EnvoyConfiguration broken = plain.Built with { Resources = [], Closed = [plain.All(XdsType.Listener).Single().Name] };

        EnvoyConfiguration kept = new LastListeners(guarded.Built, scene.Setup().Plan.Envoy!).KeptIn(broken, plain.Built);

        Assert.Null(kept.StandIns!(new(held.Name, KeptVersion: held.Version)));
    }

    /// <summary>An API gateway with a script, or with none for null. Each route is a path and a service.</summary>
    private static Served Gateway(bool? isRequired, params string[] routes)
    {
        static string Rule(string[] route) =>
            $"{{'Matches':[{{'Path':{{'Match':'prefix','Value':'{route[0]}'}}}}],'Services':[{{'Name':'{route[1]}'}}]}}";
        Scene scene = GatewayScenes.Api("http", "", $"'Rules':[{string.Join(',', routes.Select(static each => Rule(each.Split(' '))))}]");
        return GuardedRoutesTests.ServedBy(isRequired is null ? scene : WithScript(scene, isRequired.Value));
    }

    private static Scene WithScript(Scene gateway, bool isRequired) => gateway.Entry("proxy-defaults", "global", $$"""
        'Config':{'protocol':'http'},'EnvoyExtensions':[{'Name':'builtin/lua','Required':{{(isRequired ? "true" : "false")}},
        'Arguments':{'ProxyType':'api-gateway','Listener':'outbound','Script':'-- guard'} }]
        """);

    private static Scene SceneOf(string defaults, string allowed, params string[] more) => Scene.Sidecar()
        .Entry("service-defaults", "web", defaults)
        .Intentions(string.Join(',', allowed.Split(' ').Select(static name => $"{{'Name':'{name}','Action':'allow'}}").Concat(more)));

    private static Served Web(string defaults, string allowed, params string[] more) =>
        GuardedRoutesTests.ServedBy(SceneOf(defaults, allowed, more));

    private static XdsResource RoutesOf(Served served) => served.Resources.Single(static each => each.Type == XdsType.Route);

    /// <summary>The callers whose requests pass a chain without metadata. The routes must also fit Envoy's schema.</summary>
    private static string Admitted(XdsResource routes)
    {
        JsonObject content = RealForms.Read(routes).Content!;
        Schema.RealEnvoy.Check("envoy.config.route.v3.RouteConfiguration", content);
        JsonNode rules = content["virtualHosts"]![0]!["typedPerFilterConfig"]![HttpFilters.Rbac]!["rbac"]!["rules"]!;
        Dictionary<string, string> headers = new() { [":method"] = "GET", [":path"] = "/", ["x"] = "one" };
        return string.Join(' ', "a b c".Split(' ').Where(caller =>
            new RbacModel($"spiffe://td.consul/ns/default/dc/dc1/svc/{caller}", "/", headers, []) { Filters = [] }.Passes(rules)));
    }
}
