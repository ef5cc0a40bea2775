using Praetor.Core.Mesh.Plans;
using Praetor.Core.State.Catalog;

namespace Praetor.Tests.Mesh.Plans;

/// <summary>Plans of sidecars (dataplane 6).</summary>
public sealed class SidecarPlanTests
{
    private const string Http = """{"Kind":"proxy-defaults","Config":{"protocol":"http"}}""";

    private static ServiceProxy To(params ServiceUpstream[] upstreams) => new() { Upstreams = upstreams };

    private static ServiceUpstream Upstream(string service, int port, string? config = null) => new() { DestinationName = service, LocalBindPort = port, ConfigJson = config };

    [Fact]
    public void A_tcp_sidecar_has_a_public_listener_and_one_for_each_upstream()
    {
        var mesh = new MeshState("""{"Kind":"service-intentions","Name":"stock","Sources":[{"Name":"cart","Action":"allow"}]}""");
        mesh.RegisterSidecar("pay", 21003);
        mesh.RegisterSidecar("stock", 21000, proxy: To(Upstream("pay", 9100)));

        ProxyPlan plan = mesh.Plan("stock-21000", allowsByDefault: false);

        Assert.Equal(("stock", "spiffe://td.consul/ns/default/dc/dc1/svc/stock"), (plan.Service, plan.Identity));
        Assert.Equal(["aa:bb"], plan.Roots);
        Assert.Equal(["pay:127.0.0.1:9100 > pay.default.dc1.internal.td.consul", "public_listener:0.0.0.0:21000 > local_app"], MeshState.Ways(plan));
        PlanEntrance entrance = Assert.Single(plan.Listeners[1].Entrances);
        Assert.Equal(("leaf/stock", true), (entrance.Tls!.Certificate, entrance.Tls.RequiresClient));
        Assert.Equal(("cart", false), (Assert.Single(entrance.Access!.Intentions).SourceName, entrance.Access.AllowsByDefault));
        Assert.Equal("127.0.0.1:80*1", MeshState.Endpoints(plan, "local_app"));
        Assert.Equal("10.0.0.3:21003*1", MeshState.Endpoints(plan, "pay.default.dc1.internal.td.consul"));
        PlanClientTls tls = plan.Clusters[^1].Tls!;
        Assert.Equal(("pay.default.dc1.internal.td.consul", "leaf/stock", "spiffe://td.consul/ns/default/dc/dc1/svc/pay"), (tls.ServerName, tls.Certificate, Assert.Single(tls.Identities)));
    }

    [Fact]
    public void Routes_splits_and_subsets_become_routes_with_weights()
    {
        var mesh = new MeshState(
            Http,
            """{"Kind":"service-resolver","Name":"shop","Subsets":{"v1":{"Filter":"Service.Meta.version == v1"},"v2":{"Filter":"Service.Meta.version == v2"}}}""",
            """{"Kind":"service-splitter","Name":"shop","Splits":[{"Weight":66.67,"ServiceSubset":"v1"},{"Weight":33.33,"ServiceSubset":"v2"}]}""",
            """{"Kind":"service-router","Name":"shop","Routes":[{"Match":{"HTTP":{"PathPrefix":"/pay"}},"Destination":{"Service":"pay","RequestTimeout":"4s"}}]}""");
        mesh.RegisterSidecar("shop", 21001, meta: new Dictionary<string, string> { ["version"] = "v1" });
        mesh.RegisterSidecar("shop", 21002, meta: new Dictionary<string, string> { ["version"] = "v2" });
        mesh.RegisterSidecar("web", 21000, proxy: To(Upstream("shop", 9100)));

        ProxyPlan plan = mesh.Plan("web-21000");

        Assert.Equal(
            "shop:127.0.0.1:9100 > * /pay: 10000 pay.default.dc1.internal.td.consul | * /: 6667 v1.shop.default.dc1.internal.td.consul, 3333 v2.shop.default.dc1.internal.td.consul",
            MeshState.Ways(plan)[1]);
        Assert.Equal("10.0.0.2:21002*1", MeshState.Endpoints(plan, "v2.shop.default.dc1.internal.td.consul"));
        Assert.Equal(4_000_000_000, plan.Listeners[1].Entrances[0].Hosts![0].Routes[0].Settings!.RequestTimeoutNs);
    }

    [Fact]
    public void Failover_is_a_cluster_of_clusters()
    {
        var mesh = new MeshState("""{"Kind":"service-resolver","Name":"stock","Failover":{"*":{"Service":"spare"}}}""");
        mesh.RegisterSidecar("spare", 21001);
        mesh.RegisterSidecar("web", 21000, proxy: To(Upstream("stock", 9100)));

        ProxyPlan plan = mesh.Plan("web-21000");

        const string Name = "stock.default.dc1.internal.td.consul";
        Assert.Equal([$"failover-target~0~{Name}", $"failover-target~1~{Name}"], plan.Clusters.Single(static cluster => cluster.Name == Name).Members);
        Assert.Equal("10.0.0.1:21001*1", MeshState.Endpoints(plan, $"failover-target~1~{Name}"));
    }

    [Theory]
    [InlineData(CheckStatus.Passing, "10.0.0.1:21001*7")]
    [InlineData(CheckStatus.Warning, "10.0.0.1:21001*2")]
    [InlineData(CheckStatus.Critical, "!10.0.0.1:21001*2")]
    public void Health_decides_about_use_and_weight(string status, string endpoint)
    {
        var mesh = new MeshState();
        mesh.Register(new ServiceRecord { Id = "pay", Name = "pay", Port = 21001, ConnectNative = true, Weights = new ServiceWeights(7, 2) }, status);
        mesh.RegisterSidecar("web", 21000, proxy: To(Upstream("pay", 9100)));

        Assert.Equal(endpoint, MeshState.Endpoints(mesh.Plan("web-21000"), "pay.default.dc1.internal.td.consul"));
    }

    [Fact]
    public void Settings_of_an_upstream_win_over_those_of_the_caller()
    {
        var mesh = new MeshState("""{"Kind":"service-defaults","Name":"web","UpstreamConfig":{"Defaults":{"ConnectTimeoutMs":1000,"Limits":{"MaxConnections":5}},"Overrides":[{"Name":"pay","Limits":{"MaxConnections":0}}]}}""");
        mesh.RegisterSidecar("web", 21000, proxy: To(Upstream("pay", 9100, """{"connect_timeout_ms":8000}"""), Upstream("stock", 9101)));

        ProxyPlan plan = mesh.Plan("web-21000");

        PlanCluster pay = plan.Clusters.Single(static cluster => cluster.Name == "e50f66eb~pay.default.dc1.internal.td.consul");
        Assert.Equal((8_000_000_000, 0), (pay.ConnectTimeoutNs, pay.Limits!.MaxConnections));
        PlanCluster stock = plan.Clusters.Single(static cluster => cluster.Name.EndsWith("~stock.default.dc1.internal.td.consul", StringComparison.Ordinal));
        Assert.Equal((1_000_000_000, 5), (stock.ConnectTimeoutNs, stock.Limits!.MaxConnections));
    }

    [Fact]
    public void Exposed_paths_have_listeners_without_tls()
    {
        var mesh = new MeshState();
        mesh.RegisterSidecar("web", 21000, proxy: new ServiceProxy { ExposePaths = [new ExposePath(21500, "/health-1", 8080, "http", false)] });

        ProxyPlan plan = mesh.Plan("web-21000");

        Assert.Equal("exposed_path_health1:0.0.0.0:21500 > * /health-1: 1 exposed_cluster_8080", MeshState.Ways(plan)[0]);
        Assert.Null(plan.Listeners[0].Entrances[0].Tls);
    }

    [Fact]
    public void A_transparent_proxy_leads_by_virtual_address_to_what_the_service_may_call()
    {
        var mesh = new MeshState(
            """{"Kind":"service-intentions","Name":"pay","Sources":[{"Name":"web","Action":"allow"}]}""",
            """{"Kind":"service-defaults","Name":"web","Mode":"transparent"}""");
        mesh.RegisterSidecar("pay", 21001);
        mesh.RegisterSidecar("stock", 21002);
        mesh.RegisterSidecar("web", 21000);

        Assert.Equal(
            ["outbound_listener:127.0.0.1:15001 240.0.0.1 > pay.default.dc1.internal.td.consul", "outbound_listener:127.0.0.1:15001 > original-destination", "public_listener:0.0.0.0:21000 > local_app"],
            MeshState.Ways(mesh.Plan("web-21000", allowsByDefault: false)));
    }

    [Fact]
    public void With_permissive_mutual_tls_the_port_of_the_service_accepts_connections_without_tls()
    {
        var mesh = new MeshState("""{"Kind":"proxy-defaults","Mode":"transparent","MutualTLSMode":"permissive"}""");
        mesh.RegisterSidecar("web", 21000);

        PlanListener listener = mesh.Plan("web-21000").Listeners.Single(static listener => listener.IsInbound);

        Assert.True(listener.IsTransparent);
        Assert.Equal([(80, true, true), (0, false, false)], listener.Entrances.Select(static entrance => (entrance.DestinationPort, entrance.Tls is null, entrance.Access is null)));
    }

    [Fact]
    public void Settings_of_all_proxies_are_part_of_each_plan()
    {
        var mesh = new MeshState(
            """{"Kind":"proxy-defaults","Expose":{"Checks":true},"AccessLogs":{"Enabled":true,"Type":"stderr"}}""",
            """{"Kind":"mesh","HTTP":{"SanitizeXForwardedClientCert":true,"Incoming":{"RequestNormalization":{"MergeSlashes":true}}}}""");
        mesh.RegisterSidecar("web", 21000);

        string plan = MeshState.Json(mesh.Plan("web-21000"));

        Assert.Contains("\"ExposesChecks\":true,\"AccessLogs\":{\"Type\":\"stderr\"},\"HTTP\":{\"SanitizeXForwardedClientCert\":true,", plan, StringComparison.Ordinal);
    }

    [Fact]
    public void A_service_without_a_protocol_of_its_own_has_that_of_all_services_on_both_sides()
    {
        var mesh = new MeshState(Http, """{"Kind":"service-defaults","Name":"pay","MaxInboundConnections":7}""");
        mesh.RegisterSidecar("pay", 21001);
        mesh.RegisterSidecar("web", 21000, proxy: To(Upstream("pay", 9100)));

        Assert.Equal("http", mesh.Plan("pay-21001").Listeners[0].Entrances[0].Protocol);
        Assert.Equal("http", mesh.Plan("web-21000").Listeners[0].Entrances[0].Protocol);
    }

    [Fact]
    public void What_is_not_possible_is_left_out_with_a_reason()
    {
        var mesh = new MeshState("""{"Kind":"service-router","Name":"pay"}""");
        mesh.RegisterSidecar("web", 21000, proxy: To(Upstream("pay", 9100)));

        ProxyPlan plan = mesh.Plan("web-21000");

        Assert.Equal("discovery chain \"pay\" uses a protocol \"tcp\" that does not permit advanced routing or splitting behavior",
            Assert.Single(plan.Problems).Text);
        Assert.Single(plan.Listeners);
    }
}
