using System.Text.Json.Nodes;
using Praetor.Api.Grpc.Xds;
using Praetor.Core.Mesh.Xds;
using Praetor.Tests.Grpc.Simulation;
using Praetor.Tests.Grpc.Xds;

namespace Praetor.Tests.Grpc.Ads;

/// <summary>The rules in routes, and the names of these, as they are in the bytes that Envoy gets (dataplane 5.4).</summary>
public sealed class GuardedRoutesTests
{
    private const string Allowed = "{'Name':'a','Action':'allow'}";
    private const string Denied = "{'Name':'a','Action':'deny'}";
    private const string ByHeader = "{'Name':'a','Permissions':[{'Action':'allow','HTTP':{'Header':[{'Name':'x','Exact':'one'}]}}]}";

    public static TheoryData<string> Guarded =>
    [
        "Inbound/http", "Inbound/grpc", "Inbound/rate-limits", "Inbound/named-ports", "Inbound/named-ports-permissive",
        "Access/local-keys", "Access/peer-grpc", "Transparent/permissive", "Terminating/subsets", "Terminating/destinations",
    ];

    [Theory]
    [MemberData(nameof(Guarded))]
    public void The_routes_of_each_chain_have_its_rules_and_lead_where_they_did(string scene)
    {
        Served served = ServedBy(SceneOf(scene).Speaks("http"));
        JsonNode[] managers = [.. ManagersOf(Contents(served, XdsType.Listener))];
        EnvoyResources generated = SceneOf(scene).Speaks("http").Resources();

        Assert.NotEmpty(managers);
        foreach ((JsonNode manager, JsonNode before) in managers.Zip(ManagersOf(generated.Listeners)))
        {
            JsonObject routes = served.Find(XdsType.Route, $"{manager["rds"]!["routeConfigName"]}")!.Content!;
            JsonNode host = Assert.Single(routes.All("virtualHosts"));
            JsonNode filter = manager.All("httpFilters").Single(static each => Strict.NameOf(each) == HttpFilters.Rbac)["typedConfig"]!;
            Assert.Equal(
                filter["rules"]!.ToJsonString(), host["typedPerFilterConfig"]![HttpFilters.Rbac]!["rbac"]!["rules"]!.ToJsonString());
            JsonNode meant = before["routeConfig"]
                ?? generated.Routes.Single(each => Strict.NameOf(each) == $"{before["rds"]!["routeConfigName"]}");
            Assert.Equal(
                meant.All("cluster").Texts(),
                    routes.All("cluster").Texts().Where(static each => !each.EndsWith("~upgrades", StringComparison.Ordinal)));
        }
    }

    [Theory]
    [MemberData(nameof(Guarded))]
    [InlineData("Api/tokens")]
    [InlineData("Upstreams/failover")]
    public void The_bytes_pass_the_schema_of_Envoy(string scene)
    {
        // Assert.All would turn the skip without the schema into a failure.
        foreach (var each in ServedBy(SceneOf(scene)).Resources)
            Schema.RealEnvoy.Check(each.Type.Url().Split('/')[1], RealForms.Read(each).Content!);
    }

    [Fact]
    public void An_exposed_path_stays_open_and_inside_its_listener()
    {
        JsonObject exposed = Contents(ServedBy(SceneOf("Inbound/exposed-paths").Speaks("http")), XdsType.Listener).First();

        Assert.StartsWith("exposed_path", Strict.NameOf(exposed), StringComparison.Ordinal);
        Assert.Equal(["local_app"], exposed.All("cluster").Texts());
        Assert.Empty(exposed.All("rules"));
    }

    [Fact]
    public void An_older_name_gets_the_new_rules_if_its_chain_makes_all_that_they_read()
    {
        Served plain = Web(Allowed), joined = Web(ByHeader), denying = Web(Denied);

        Assert.Equal(NameOf(plain), NameOf(denying));
        Assert.Equal(
            Contents(denying, XdsType.Route).All("virtualHosts").Texts(),
            RealForms.Read(denying.StandIn(NameOf(joined))!).Content.All("virtualHosts").Texts());
    }

    [Theory]
    [MemberData(nameof(Guarded))]
    public void The_names_of_routes_have_only_signs_that_Envoy_finds_in_its_metrics(string scene) => Assert.All(
        ServedBy(SceneOf(scene).Speaks("http")).All(XdsType.Route).Where(static each => each.Rules != 0),
        static each => Assert.Matches(@"^[\w./-]+$", each.Name));

    [Fact]
    public void Routes_with_rules_are_never_refused_for_a_cluster_that_is_not_there_yet() => Assert.Empty(
        Contents(ServedBy(SceneOf("Api/tokens").Entry("mesh", "mesh", "'ValidateClusters':true")), XdsType.Route).All("validateClusters"));

    [Fact]
    public void A_changed_provider_is_another_one()
    {
        static Served With(string issuer) => ServedBy(SidecarScenes.WithToken($"'Issuer':'{issuer}',{SidecarScenes.LocalKeys}"));

        Assert.NotEqual(NameOf(With("old")), NameOf(With("new")));
    }

    [Fact]
    public void The_routes_of_an_upstream_are_never_taken_for_those_of_the_public_listener() =>
        Assert.Null(Web(Allowed).StandIn("public_listener"));

    [Theory]
    [InlineData("Mesh/exports-http", "gone")]
    [InlineData("Terminating/no-services", "gone.default.dc1.internal.td.consul")]
    [InlineData("Inbound/http", "public_listener/local_app_port_gone/with-rbac")]
    [InlineData("Api/filters", "9/with-rbac")]
    [InlineData("Ingress/defaults", "9")]
    public void The_routes_of_an_entrance_that_is_gone_lead_nowhere(string scene, string name)
    {
        XdsResource closed = ServedBy(SceneOf(scene)).StandIn(name)!;

        Assert.Equal(["503"], RealForms.Read(closed).Content.All("status").Texts());
        Assert.Empty(closed.Clusters);
        Assert.NotEqual(0, closed.Rules);
    }

    [Fact]
    public void A_service_of_a_terminating_gateway_that_has_become_tcp_keeps_routes_from_an_earlier_stream() =>
        Assert.Null(ServedBy(SceneOf("Terminating/defaults")).StandIn("web.default.dc1.internal.td.consul"));

    [Fact]
    public void An_API_gateway_without_tokens_has_the_filter_and_nothing_that_leaves_early()
    {
        Served served = ServedBy(SceneOf("Api/filters"));

        Assert.Equal(
            [HttpFilters.Rbac, "envoy.filters.http.router"], Contents(served, XdsType.Listener).All("httpFilters").Select(Strict.NameOf));
        Assert.All(served.Resources, static each => Assert.Equal(0, each.Rules));
    }

    [Fact]
    public void The_chain_of_an_older_release_gets_no_routes_with_tokens()
    {
        Assert.Null(ServedBy(SceneOf("Api/tokens")).StandIn("8080"));
        Assert.NotNull(ServedBy(SceneOf("Api/tokens")).StandIn(NameOf(ServedBy(SceneOf("Api/filters")))));
        Assert.NotNull(ServedBy(SceneOf("Api/filters")).StandIn("8080"));
    }

    [Fact]
    public void The_cluster_of_a_server_of_keys_is_not_put_to_work_before_its_name_resolves() =>
        Assert.Empty(Contents(ServedBy(SceneOf("Access/remote-keys")), XdsType.Cluster).All("waitForWarmOnInit"));

    [Theory]
    [InlineData("inbound", "public_listener/with-rbac")]
    [InlineData("outbound", "db")]
    public void A_patch_of_routes_reaches_those_of_its_direction(string direction, string patched)
    {
        Scene scene = Scene.Sidecar().Speaks("http", "db").Entry("service-defaults", "web", $$$"""
            'Protocol':'http','EnvoyExtensions':[{'Name':'builtin/property-override','Arguments':{'Patches':[
            {'Op':'add','Path':'/most_specific_header_mutations_wins','Value':true,
            'ResourceFilter':{'ResourceType':'route','TrafficDirection':'{{{direction}}}'}}]}}]
            """);

        Assert.Equal(
            [patched],
            Contents(ServedBy(scene), XdsType.Route).Where(static each => each.ContainsKey("mostSpecificHeaderMutationsWins"))
                .Select(Strict.NameOf));
    }

    [Fact]
    public void A_listener_of_the_user_keeps_its_own_routes()
    {
        string own = $"{{'name':'own',{Patches.TestProxy.Address},'filterChains':["
            + $"{Patches.TestProxy.Chain(Patches.TestProxy.Manager(Patches.TestProxy.Inline("local_app")))}]}}";
        var config = new JsonObject { ["protocol"] = "http", ["envoy_public_listener_json"] = Scene.Json(own) };

        Served served = ServedBy(Scene.Sidecar().Proxy(proxy => proxy with { ConfigJson = config.ToJsonString() }));

        Assert.Empty(served.All(XdsType.Route));
        Assert.Equal(["local_app"], served.Find(XdsType.Listener, "own")!.Content.All("cluster").Texts());
    }

    internal static Scene SceneOf(string name) => (SidecarScenes.All.GetValueOrDefault(name) ?? GatewayScenes.All[name])();

    internal static Served ServedBy(Scene scene) => RealForms.Of(scene.Setup());

    internal static IEnumerable<JsonObject> Contents(Served served, XdsType type) => served.All(type).Select(static each => each.Content!);

    private static Served Web(string sources) => ServedBy(Scene.Sidecar(SidecarScenes.Http).Intentions(sources));

    private static string NameOf(Served served) => Assert.Single(served.All(XdsType.Route)).Name;

    private static IEnumerable<JsonNode> ManagersOf(IEnumerable<JsonObject> listeners) => listeners.All("filters")
        .Select(static filter => filter["typedConfig"]!)
            .Where(static each => each.All("httpFilters").Any(static filter => filter.All("rules").Any()));
}
