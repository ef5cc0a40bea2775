using System.Text.Json.Nodes;
using Praetor.Api.Grpc.Xds;
using Praetor.Api.Proxy;
using Praetor.Core.Mesh.Plans;
using Praetor.Core.Mesh.Plans.Envoy;
using Praetor.Core.State.Catalog;

namespace Praetor.Tests.Grpc.Xds;

/// <summary>Setups that Envoy would refuse, or carry out unsafely, if they were translated word for word.</summary>
public sealed class UnusualSetupTests
{
    private const string Db = "db.default.dc1.internal.td.consul";

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Without_a_certificate_or_roots_no_call_comes_in_or_goes_out(bool hasRoots)
    {
        ProxySetup setup = Scene.Sidecar().Setup();
        EnvoyResources made =
            Checked(hasRoots ? setup with { Certificates = new Dictionary<string, ProxyCertificate>() } : setup with { Roots = [] });

        Assert.DoesNotContain("public_listener:0.0.0.0:9999", made.Listeners.Select(Strict.NameOf));
        Assert.Empty(made.Endpoints.Concat(made.Clusters.Where(static each => Strict.NameOf(each) != "local_app")).All("lbEndpoints"));
        Assert.Contains($"cluster {Db} has no endpoints: its TLS cannot be set up", made.Problems);
    }

    [Fact]
    public void A_listener_whose_translation_throws_costs_no_other()
    {
        var broken = new PlanListener("broken", "127.0.0.1", 1) { Entrances = null! };
        ProxySetup setup = Scene.Sidecar().Setup();

        EnvoyResources made = ProxyResources.Of(setup with { Plan = setup.Plan with { Listeners = [broken, .. setup.Plan.Listeners] } });

        Assert.Equal(Scene.Sidecar().Resources().Listeners.Select(Strict.NameOf), made.Listeners.Select(Strict.NameOf));
        Assert.StartsWith("the listener broken", Assert.Single(made.Faults), StringComparison.Ordinal);
    }

    [Fact]
    public void A_host_with_a_port_is_also_found_with_a_final_dot()
    {
        PlanHost plain = new(["shop.test"], []), onPort = new(["shop.test:81"], []);

        Assert.Equal(["shop.test:81", "shop.test.:81"], new HostSpellings([plain, onPort]).Of(onPort));
    }

    [Fact]
    public void A_service_without_its_certificate_closes_only_its_own_chain()
    {
        ProxySetup setup = GatewayScenes.All["Terminating/defaults"]().Setup();
        EnvoyResources made =
            Checked(setup with { Certificates = setup.Certificates.Where(static each => each.Key != "leaf/api").ToDictionary() });

        Assert.Equal([false, true, true], made.Listeners.All("filterChains").OrderBy(static chain => chain.All("serverNames").Texts()[0])
            .Select(static chain => chain["filters"] is not null));
    }

    [Fact]
    public void A_query_without_a_result_accepts_no_server()
    {
        ProxySetup setup = Scene.Sidecar().Setup();
        PlanCluster query = setup.Plan.Clusters.Single(static cluster => cluster.Query.Length > 0);
        ProxyPlan plan = setup.Plan with { Listeners = [], Clusters = [query with { Tls = query.Tls! with { Identities = [] } }] };

        Assert.Equal(["spiffe://nobody.invalid"], Checked(setup with { Plan = plan }).Clusters.All("exact").Texts());
    }

    [Fact]
    public void A_peer_cannot_claim_the_local_trust_domain()
    {
        ProxySetup setup = SidecarScenes.All["Access/peer"]().Setup();
        EnvoyResources made = Checked(setup with { Plan = setup.Plan with { Peers = [new("east", "td.consul", ["root of east"])] } });

        Assert.DoesNotMatch("root of east|svc/shop", string.Concat(made.Listeners.Concat(made.Secrets).Texts()));
    }

    [Fact]
    public void An_address_of_two_services_belongs_to_the_first()
    {
        Scene scene = Scene.Sidecar().Transparent().AllowsByDefault();
        foreach (string service in new[] { "a", "b" })
            scene.InMesh(service, "10.1.1.1").Entry("service-defaults", service, "'TransparentProxy':{'DialedDirectly':true}");

        Assert.Equal(["passthrough~a.default.dc1.internal.td.consul"], ClustersFor(Checked(scene.Setup()), "10.1.1.1"));
    }

    [Fact]
    public void The_port_of_a_destination_does_not_hide_the_services_of_the_mesh()
    {
        ProxySetup setup = SidecarScenes.Destinations("http").InMesh("a", "10.1.1.1").AllowsByDefault().Setup();
        string address = setup.Plan.Envoy!.Redirected.Single(static each => each.Upstream == "a").Address;

        Assert.Equal(["", "443", "9093"],
            ChainsFor(Checked(setup), address).Select(static chain => $"{chain["filterChainMatch"]!["destinationPort"]}"));
    }

    [Fact]
    public void A_mesh_gateway_finds_a_service_with_capitals_by_its_server_name()
    {
        EnvoyResources made = Checked(Scene.Gateway(ServiceKinds.MeshGateway).InMesh("Db", "10.1.1.1").Setup());

        Assert.Equal([Db], made.Listeners.All("serverNames").Texts());
    }

    [Fact]
    public void A_host_name_does_not_take_the_traffic_of_the_other_instances()
    {
        JsonObject cluster = Checked(Scene.Sidecar().InMesh("db", "db.example").Setup())
            .Clusters.Single(static each => Strict.NameOf(each) == Db);

        Assert.Equal(("STRICT_DNS", 3), ((string?)cluster["type"], cluster.All("lbEndpoints").Count()));
    }

    [Fact]
    public void Two_upstreams_of_one_service_keep_their_own_routes()
    {
        Scene scene = SidecarScenes.Calling(
            new() { DestinationName = "db", LocalBindPort = 1 },
            new() { DestinationName = "db", LocalBindPort = 2, ConfigJson = """{"connect_timeout_ms":7}""" },
            new() { DestinationName = "db", LocalBindPort = 3 });

        Assert.Equal(["db", "db~2", "db"],
            Checked(scene.Speaks("http").Resolver("db", "'RequestTimeout':'1s'").Setup()).Listeners.All("routeConfigName").Texts());
    }

    [Fact]
    public void An_abstract_socket_gets_no_mode()
    {
        var upstream = new ServiceUpstream { DestinationName = "db", LocalBindSocketPath = "@db", LocalBindSocketMode = "600" };

        Assert.Equal("""{"path":"@db"}""", Checked(SidecarScenes.Calling(upstream).Setup()).Listeners.All("pipe").Single().ToJsonString());
    }

    [Fact]
    public void The_longest_time_is_cut_to_what_Envoy_takes() => Assert.Equal("9223372035s", (string?)Messages.Duration(long.MaxValue));

    [Theory]
    [InlineData("100% of %CEL(size(a))%", "", "inlineString", "100%% of %CEL(size(a))%\n")]
    [InlineData("", """{"a":[{"share":"%DURATION% 5%"}]}""", "share", "%DURATION% 5%%")]
    public void A_percent_sign_in_a_log_format_is_escaped(string text, string json, string field, string sent)
    {
        Scene scene = Scene.Sidecar().Proxy(proxy => proxy with { AccessLogs = new(true, false, "", "", json, text) });
        IEnumerable<JsonNode> formats = Checked(scene.Setup()).Listeners.All("logFormat");

        Assert.Equal([sent], formats.SelectMany(each => each.All(field)).Texts().Distinct());
    }

    [Fact]
    public void A_line_break_in_the_name_of_a_header_does_not_make_Envoy_keep_its_old_intentions()
    {
        EnvoyResources made = Checked(Scene.Sidecar().Speaks("http")
            .Intentions(@"{'Name':'a','Permissions':[{'Action':'allow','HTTP':{'Header':[{'Name':'x\ny','Present':true}]}}]}").Setup());

        Assert.Empty(made.Listeners.All("policies"));
        Assert.Contains("is no name of a header", Assert.Single(made.Problems), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("db.example", 1, "", "")]
    [InlineData("0.0.0.0", 9999, "", "")]
    [InlineData("", 0, "/tmp/db", "rw")]
    public void A_listener_that_Envoy_would_refuse_is_left_out(string address, int port, string path, string mode)
    {
        var upstream = new ServiceUpstream { DestinationName = "db", LocalBindAddress = address, LocalBindPort = port };
        EnvoyResources made =
            Checked(SidecarScenes.Calling(upstream with { LocalBindSocketPath = path, LocalBindSocketMode = mode }).Setup());

        Assert.Equal(["public_listener:0.0.0.0:9999"], made.Listeners.Select(Strict.NameOf));
        Assert.Contains("is left out", Assert.Single(made.Problems), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("'Match':{'HTTP':{'PathRegex':'(?=a)'}}", 1)]
    [InlineData("'Destination':{'RequestHeaders':{'Set':{'Host':'secret%PROTOCOL%'}}}", 2)]
    [InlineData("'Destination':{'ResponseHeaders':{'Add':{'a':'secret\\r\\n'}}}", 2)]
    public void What_Envoy_would_refuse_in_a_route_is_left_out(string route, int routes)
    {
        EnvoyResources made = Checked(Scene.Sidecar().Speaks("http").Entry("service-router", "db", $"'Routes':[{{{route}}}]").Setup());

        Assert.Equal(routes, made.Routes.All("routes").Count());
        Assert.DoesNotContain("secret", Assert.Single(made.Problems) + made.Routes[0], StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("{'max_request_headers_kb':9000,'protocol':'http'}", "max_request_headers_kb")]
    [InlineData("{'xds_fetch_timeout_ms':[1]}", "xds_fetch_timeout_ms")]
    [InlineData("{'Balance_Inbound_Connections':'fair'}", "balance_inbound_connections")]
    public void A_wrong_setting_is_ignored_and_named(string config, string key) =>
        Assert.StartsWith($"{key} is ignored", Assert.Single(Checked(Scene.Sidecar(config).Setup()).Problems), StringComparison.Ordinal);

    private static IEnumerable<JsonNode> ChainsFor(EnvoyResources made, string address) =>
        made.Listeners.All("filterChains").Where(chain => chain.All("addressPrefix").Texts().Contains(address));

    private static string[] ClustersFor(EnvoyResources made, string address) =>
        ChainsFor(made, address).SelectMany(static chain => chain.All("cluster")).Texts();

    private static EnvoyResources Checked(ProxySetup setup)
    {
        EnvoyResources made = ProxyResources.Of(setup);
        Strict.CheckReferences(made);
        Strict.CheckSchema(made);
        return made;
    }
}
