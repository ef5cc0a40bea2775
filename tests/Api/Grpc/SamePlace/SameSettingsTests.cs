using System.Text;
using System.Text.Json.Nodes;
using Praetor.Api.Grpc.Xds;
using Praetor.Api.MeshTopics;
using Praetor.Core.Mesh.Plans;
using Praetor.Core.State.Catalog;
using Praetor.Tests.Grpc.Xds;
using Praetor.Tests.Mesh.Plans;

namespace Praetor.Tests.Grpc.SamePlace;

/// <summary>Settings that hold at each kind of proxy, and in both data planes.</summary>
public sealed class SameSettingsTests
{
    [Theory]
    [InlineData("", "STRICT_DNS", 2)]
    [InlineData("Logical_DNS", "LOGICAL_DNS", 1)]
    public void Envoy_gets_all_host_names_unless_a_logical_cluster_is_asked_for(string asked, string type, int count)
    {
        JsonObject cluster = Terminating($"{{'envoy_dns_discovery_type':'{asked}'}}", "a.sso.test", "b.sso.test").Resources().Clusters[0];
        Assert.Equal((type, count), ((string?)cluster["type"], cluster.All("lbEndpoints").Count()));
    }

    [Fact]
    public void Every_cluster_of_a_sidecar_with_instances_has_no_panic() => Assert.All(
        Scene.Sidecar().Resources().Clusters.Where(static each => (string?)each["type"] == "EDS"),
        static cluster => Assert.Single(cluster.All("healthyPanicThreshold")));

    [Theory]
    [InlineData("http", "%DOWNSTREAM_DIRECT_REMOTE_ADDRESS% %%DOWNSTREAM_REMOTE_PORT%%\n")]
    [InlineData("tcp", "%DOWNSTREAM_REMOTE_ADDRESS% %%DOWNSTREAM_REMOTE_PORT%%\n")]
    public void The_log_of_requests_has_the_address_of_the_connection(string protocol, string format)
    {
        Scene scene = Scene.Sidecar().Entry("proxy-defaults", "global", $"'Config':{{'protocol':'{protocol}'}},"
            + "'AccessLogs':{'Enabled':true,'TextFormat':'%DOWNSTREAM_REMOTE_ADDRESS% %%DOWNSTREAM_REMOTE_PORT%%'}");
        Assert.Equal([format], scene.Resources().Listeners[0]["filterChains"].All("inlineString").Texts());
    }

    [Theory]
    [InlineData(",'MaxRequestHeadersKB':96", "96")]
    [InlineData("", "70")]
    public void A_terminating_gateway_takes_the_head_limit_of_a_service_before_its_own(string given, string limit) => Assert.Equal(
        [limit],
        Terminating("{'max_request_headers_kb':70}").Entry("service-defaults", "sso", $"'Protocol':'http'{given}")
            .Resources().Listeners.All("maxRequestHeadersKb").Texts());

    [Theory]
    [InlineData("sso", 96, "96")]
    [InlineData("sso", 8, "8")]
    [InlineData("target", 96, "96")]
    [InlineData("target", 64, "70")]
    public void A_mesh_gateway_takes_the_head_limit_of_what_it_exports(string service, int given, string limit) => Assert.Equal(
        [limit],
        Scene.Gateway(ServiceKinds.MeshGateway, "{'max_request_headers_kb':70}").InMesh("sso", "10.0.0.1").Exports("sso").Speaks("http")
            .Entry("service-defaults", service, $"'Protocol':'http','MaxRequestHeadersKB':{given}")
            .Resolver("sso", "'Redirect':{'Service':'target'}").Resources().Listeners.All("maxRequestHeadersKb").Texts());

    [Theory]
    [InlineData("{}", 0, null)]
    [InlineData("{}", 3_000_000_000, "3s")]
    [InlineData("{}", -1, "0s")]
    [InlineData("{'idle_timeout_ms':7200000}", 3_000_000_000, "7200s")]
    [InlineData("{'idle_timeout_ms':'0'}", 3_000_000_000, "0s")]
    public void Each_session_has_the_idle_time_of_its_proxy_or_else_of_the_agent(string config, long ofAgentNs, string? limit)
    {
        Scene[] scenes =
        [
            Scene.Sidecar(config).Transparent(), Terminating(config), Scene.Gateway(ServiceKinds.MeshGateway, config),
            Scene.Gateway(ServiceKinds.IngressGateway, config)
                .Entry("ingress-gateway", "ingress-gateway", "'Listeners':[{'Port':80,'Services':[{'Name':'db'}]}]"),
        ];
        Assert.All(scenes, scene => Assert.Equal([limit], ProxyResources.Of(scene.Setup() with { TcpIdleTimeoutNs = ofAgentNs })
            .Listeners.All("cluster").Select(static each => (string?)each.Parent!["idleTimeout"]).Distinct()));
    }

    [Fact]
    public void The_idle_time_of_a_proxy_holds_for_each_route_without_its_own()
    {
        EnvoyResources made = Scene.Sidecar("{'idle_timeout_ms':9000}").Speaks("http")
            .Proxy(static proxy => proxy with { ExposePaths = [new(21500, "/up", 8080, "http", false)] })
            .Entry("service-router", "db", "'Routes':[{'Match':{'HTTP':{'PathExact':'/a'}},'Destination':{'IdleTimeout':'2s'}}]")
            .Resources();
        Assert.Equal(
            ["2s", "9s", "9s", "9s"],
            made.Listeners.Concat(made.Routes).All("route").Select(static each => (string?)each["idleTimeout"]).Order());
    }

    [Theory]
    [InlineData("{'local_idle_timeout_ms':3000}", "", "3s")]
    [InlineData("{}", ",'local_idle_timeout_ms':3600000", "3600s")]
    [InlineData("{}", ",'local_idle_timeout_ms':0", "0s")]
    [InlineData("{}", ",'local_idle_timeout_ms':3000", null)]
    [InlineData("{'idle_timeout_ms':0}", ",'local_idle_timeout_ms':600000", "0s")]
    public void A_terminating_gateway_takes_its_own_idle_time_or_a_longer_one_of_all_proxies(string own, string ofAll, string? limit) =>
        Assert.Equal(limit, (string?)Terminating(own).Entry("proxy-defaults", "global", $"'Config':{{'protocol':'http'{ofAll}}}")
            .Resources().Routes.All("route").Single()["idleTimeout"]);

    [Theory]
    [InlineData("{'idle_timeout_ms':'1h'}", "idle_timeout_ms is ignored")]
    [InlineData("{'idle_timeout_ms':-1}", "idle_timeout_ms is ignored")]
    [InlineData("{'local_idle_timeout_ms':5}", "local_idle_timeout_ms is ignored")]
    public void An_idle_time_without_effect_is_a_problem(string config, string problem) =>
        Assert.StartsWith(problem, Assert.Single(Scene.Sidecar(config).Setup().Plan.Problems).Text, StringComparison.Ordinal);

    [Fact]
    public void An_agent_reads_the_idle_time_of_a_plan() => Assert.Equal(
        -1, PlanReader.Read(Encoding.UTF8.GetBytes(MeshState.Json(Scene.Sidecar("{'idle_timeout_ms':0}").Setup().Plan))).IdleTimeoutNs);

    [Fact]
    public void A_prepared_query_gets_the_defaults_of_upstreams_except_for_the_protocol()
    {
        PlanCluster query = Scene.Sidecar().Entry("service-defaults", "web", "'UpstreamConfig':{'Defaults':{'Protocol':'http',"
                + "'ConnectTimeoutMs':700,'Limits':{'MaxConnections':3},'PassiveHealthCheck':{'MaxFailures':2}}}")
            .Setup().Plan.Clusters.Single(static each => each.Query.Length > 0);
        Assert.Equal(
            "tcp 700000000 3 2",
            $"{query.Protocol} {query.ConnectTimeoutNs} {query.Limits?.MaxConnections} {query.PassiveHealthCheck?.ErrorsInARow}");
    }

    [Fact]
    public void Beside_a_socket_an_exposed_path_goes_to_its_port_and_a_check_to_the_socket()
    {
        ProxyPlan plan = Scene.Sidecar()
            .Proxy(static proxy => proxy with
            {
                LocalServicePort = 0,
                LocalServiceSocketPath = "/run/web.sock",
                ExposePaths = [new(21500, "/metrics", 8081, "http", false)],
            })
            .Completed(new NodeFacts("192.0.2.1", [], [new(21501, "/up", 8082, "http", true)]).Expose).Setup().Plan;
        Assert.Equal(
            ("/run/web.sock:0*1", "127.0.0.1:8081*1", "/run/web.sock:0*1"),
            (MeshState.Endpoints(plan, "local_app"), MeshState.Endpoints(plan, "exposed_cluster_8081"),
                MeshState.Endpoints(plan, plan.Listeners[^1].Entrances[0].Hosts![0].Routes[0].Shares[0].Cluster)));
    }

    [Theory]
    [InlineData("web.example", "0.0.0.0")]
    [InlineData("web-1", "0.0.0.0")]
    [InlineData("localhost", "127.0.0.1")]
    [InlineData("fd00::a", "fd00::a")]
    public void A_proxy_whose_address_is_a_host_name_listens(string address, string bound) => Assert.All(
        [Scene.Sidecar().Proxy(static proxy => proxy with { Upstreams = null }), Scene.Gateway(ServiceKinds.MeshGateway)],
        scene => Assert.Equal(bound, (string?)scene.Registered(proxy => proxy with { Address = address }).Resources().Listeners
            .Single()["address"]!["socketAddress"]!["address"]));

    [Fact]
    public void A_gateway_with_a_host_name_and_an_address_to_bind_opens_only_that()
    {
        Scene scene = Scene.Gateway(ServiceKinds.MeshGateway, "{'envoy_gateway_bind_addresses':{'lan':{'Address':'10.0.0.1','Port':84}}}")
            .Registered(static proxy => proxy with { Address = "gate.example" });
        Assert.Equal("10.0.0.1", Assert.Single(scene.Setup().Plan.Listeners).Address);
    }

    [Fact]
    public void A_host_name_as_the_address_to_bind_opens_no_other_address() => Assert.DoesNotContain(
        Scene.Sidecar("{'bind_address':'web.example'}").Resources().Listeners,
        static each => Strict.NameOf(each).StartsWith("public_listener", StringComparison.Ordinal));

    private static Scene Terminating(string config, params string[] addresses) => Scene.Gateway(ServiceKinds.TerminatingGateway, config)
        .Outside("sso", addresses).Entry("terminating-gateway", "terminating-gateway", "'Services':[{'Name':'sso'}]");
}
