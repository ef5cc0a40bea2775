using Praetor.Core.Mesh.Intentions;
using Praetor.Core.Mesh.Plans;
using Praetor.Core.State;
using Praetor.Core.State.Catalog;
using Praetor.Core.State.Peering;
using Praetor.Tests.Support;

namespace Praetor.Tests.Mesh.Plans;

/// <summary>Calls to and from a cluster peer, in plans and explanations (dataplane 5.1, 6.2, 7.1).</summary>
public sealed class PeerPlanTests
{
    private const string Web = "web-21000";
    private const string Pay = "pay.default.east.external.td2.consul";
    private const string PaySni = "pay.default.default.west.external.td2.consul";
    private const string Export = """{"Kind":"exported-services","Name":"default","Services":[{"Name":"web","Consumers":[{"Peer":"east"},{"Peer":"north"}]}]}""";
    private const string Local = """{"Kind":"proxy-defaults","MeshGateway":{"Mode":"local"}}""";
    private const string Failover = """{"Kind":"service-resolver","Name":"api","Failover":{"*":{"Targets":[{"Peer":"north"},{"Peer":"east","Service":"pay"}]}}}""";
    private const string Intentions = """{"Kind":"service-intentions","Name":"web","Sources":[{"Name":"shop","Peer":"east","Action":"allow"},{"Name":"*","Peer":"north","Action":"allow"},{"Name":"*","Action":"allow"}]}""";

    private static readonly ServiceRecord s_gateway = new() { Kind = ServiceKinds.MeshGateway, Id = "gate", Name = "gate", Port = 8003 };

    [Fact]
    public void An_upstream_in_a_peer_has_the_names_protocol_and_roots_of_the_import()
    {
        ProxyPlan plan = Mesh().Plan(Web);

        Assert.Contains($"pay?peer=east:127.0.0.1:9200 > * : 1 {Pay}", MeshState.Ways(plan));
        Assert.Equal("198.51.100.2:443*1", MeshState.Endpoints(plan, Pay));
        Assert.Contains($$"""{"ServerName":"{{PaySni}}","Certificate":"leaf/web","Identities":["spiffe://td2.consul/ns/default/dc/dc9/svc/pay"],"Peer":"east"}""", MeshState.Json(plan), StringComparison.Ordinal);
        Assert.Contains("""[{"Name":"east","TrustDomain":"td2.consul","Roots":["root of east"]}]""", MeshState.Json(plan), StringComparison.Ordinal);
        Assert.Empty(Inbound(plan).Tls!.Peers);
    }

    [Theory]
    [InlineData(SharedHealth.Passing, "10.0.0.3:8003*1")]
    [InlineData(SharedHealth.Critical, "")]
    public void Local_gateways_stand_for_a_peer_while_it_has_healthy_ones(SharedHealth health, string endpoints)
    {
        MeshState mesh = Mesh(Local);
        mesh.Apply(TestPeer.Import(TestPeer.Proxy("pay"), health));

        Assert.Equal(endpoints, MeshState.Endpoints(mesh.Plan(Web), Pay));
    }

    [Theory]
    [InlineData("""{"Kind":"service-resolver","Name":"api","Redirect":{"Peer":"east","Service":"pay"}}""", Pay)]
    [InlineData(Failover, "failover-target~2~api.default.dc1.internal.td.consul")]
    public void A_resolver_leads_to_a_peer(string resolver, string cluster)
    {
        MeshState mesh = Mesh(resolver);
        mesh.RegisterSidecar("web", 21000, proxy: new ServiceProxy { Upstreams = [new() { DestinationName = "api", LocalBindPort = 9100 }] });

        Assert.Equal("198.51.100.2:443*1", MeshState.Endpoints(mesh.Plan(Web), cluster));
        Assert.True(Explain(mesh, "", "web", "", "api") is { Arrives: true, Parts: [{ Target: "pay.default.default.external.east" }] });
    }

    [Fact]
    public void Only_the_peers_of_a_failover_may_lose_all_their_instances()
    {
        MeshState mesh = Mesh(Failover);
        var upstream = new ServiceUpstream { DestinationName = "api", LocalBindPort = 9100 };
        mesh.RegisterSidecar("web", 21000, proxy: new ServiceProxy { Upstreams = [upstream] });

        IEnumerable<PlanCluster> members = mesh.Plan(Web).Clusters.Where(static cluster => cluster.Name.Contains('~'));

        Assert.Equal([null, 100, 100], members.Select(static cluster => cluster.PassiveHealthCheck?.MaxEjectionPercent));
    }

    [Fact]
    public void A_transparent_proxy_reaches_imports_without_a_listener_by_their_virtual_addresses()
    {
        MeshState mesh = Mesh("""{"Kind":"proxy-defaults","Mode":"transparent"}""");
        mesh.RegisterSidecar("pay", 21001);
        mesh.Apply(TestPeer.Import(TestPeer.Proxy("web")));

        Assert.Equal(
            ["240.0.0.3 > pay.default.dc1.internal.td.consul", "240.0.0.4 > web.default.east.external.td2.consul", "> original-destination"],
            MeshState.Ways(mesh.Plan(Web)).Where(static way => way.StartsWith("outbound", StringComparison.Ordinal)).Select(static way => way.Split(' ', 2)[1]));
    }

    [Theory]
    [InlineData("db.default.dc1.internal.td.consul", null, "")]
    [InlineData(null, "spiffe://td.consul/ns/default/dc/dc1/svc/db", "")]
    [InlineData(null, null, "/run/docker.sock")]
    public void A_peer_cannot_lead_calls_to_local_names_or_sockets(string? sni, string? identity, string socket)
    {
        MeshState mesh = Mesh();
        mesh.Apply(TestPeer.Import(TestPeer.Proxy("pay", sni: sni, identity: identity) with { SocketPath = socket }));

        Assert.Empty(MeshState.Endpoints(mesh.Plan(Web), Pay));
        Assert.Equal(["web.default.dc1.internal.td.consul"], mesh.Plan("gate").Clusters.Where(static cluster => cluster.Endpoints.Count > 0).Select(static cluster => cluster.Name));
    }

    [Theory]
    [InlineData("web")]
    [InlineData("*")]
    [InlineData("alias")]
    public void A_service_trusts_a_peer_from_the_export_until_the_end_of_the_peering(string exported)
    {
        MeshState mesh = Mesh(Intentions, """{"Kind":"service-resolver","Name":"alias","Redirect":{"Service":"web"}}""");
        PlannedProxy planned = mesh.Make(Web);
        Assert.Equal(": /*", Callers());

        mesh.Write(Export.Replace("web", exported, StringComparison.Ordinal));
        Assert.Equal("east: east/shop /*", Callers());

        mesh.Apply(new SetPeering(mesh.Root.Peerings.Find("east")!.Ended(PeeringState.Terminated)).Encode());
        Assert.Equal(": /*", Callers());

        string Callers()
        {
            PlanEntrance entrance = Inbound((planned = planned.At(mesh.Root)).Plan!);
            return $"{string.Join(' ', entrance.Tls!.Peers)}: {string.Join(' ', entrance.Access!.Intentions.Select(static each => $"{each.SourcePeer}/{each.SourceName}"))}";
        }
    }

    [Theory]
    [InlineData("tcp", null)]
    [InlineData("http", "mesh-gateway")]
    public void A_mesh_gateway_opens_TLS_only_for_exported_services_with_requests(string protocol, string? certificate)
    {
        ProxyPlan plan = Mesh(Export, $$"""{"Kind":"service-defaults","Name":"web","Protocol":"{{protocol}}"}""").Plan("gate");
        PlanCluster exported = plan.Clusters.Single(static cluster => cluster.Name == "exported~web.default.dc1.internal.td.consul");

        Assert.Equal(["web.default.default.east.external.td.consul"], Inbound(plan).ServerNames);
        Assert.EndsWith(exported.Name, MeshState.Ways(plan)[0], StringComparison.Ordinal);
        Assert.Equal((certificate, certificate, 21000), (Inbound(plan).Tls?.Certificate, exported.Tls?.Certificate, Assert.Single(exported.Endpoints).Port));
    }

    [Fact]
    public void A_call_from_a_peer_does_not_fail_over_to_a_peer()
    {
        ProxyPlan plan = Mesh(Export, Failover.Replace("api", "web", StringComparison.Ordinal)).Plan("gate");

        Assert.Empty(MeshState.Endpoints(plan, "failover-target~2~exported~web.default.dc1.internal.td.consul"));
    }

    [Fact]
    public void A_mesh_gateway_passes_on_calls_to_imports_and_the_streams_of_peerings()
    {
        MeshState mesh = Mesh("""{"Kind":"mesh","Peering":{"PeerThroughMeshGateways":true}}""");
        mesh.Register(new ServiceRecord { Id = "consul", Name = "consul", Port = 8300, Meta = new SortedList<string, string> { ["grpc_tls_port"] = "8503" } });
        ProxyPlan plan = mesh.Plan("gate");

        Assert.Equal("198.51.100.2:443*1", MeshState.Endpoints(plan, PaySni));
        Assert.Equal("10.0.0.50:8503*1", MeshState.Endpoints(plan, "server.dc1.peering.td.consul"));
        Assert.Equal("2001:db8::1:8503*1", MeshState.Endpoints(plan, "server.dc9.peering.td2.consul"));
    }

    [Theory]
    [InlineData("", "web", "east", "pay", null)]
    [InlineData("", "web", "east", "db", "peer east exports no db through a mesh gateway")]
    [InlineData("", "web", "", "pay", "no proxy of web has an upstream pay, and none is in transparent mode")]
    [InlineData("east", "shop", "", "web", null)]
    [InlineData("east", "other", "", "web", "web does not allow peer:east/other: Default intention policy")]
    [InlineData("east", "shop", "", "db", "db is not exported to peer east")]
    [InlineData("north", "shop", "", "web", "the roots of peer north are not known")]
    public void A_call_between_peers_is_explained(string sourcePeer, string source, string destinationPeer, string destination, string? obstacle)
    {
        MeshState mesh = Mesh(Export, Intentions, Local);
        Assert.Equal(obstacle is null, Explain(mesh, sourcePeer, source, destinationPeer, destination).Arrives);

        mesh.Register(s_gateway, CheckStatus.Critical);
        Assert.Contains(obstacle ?? "this datacenter has no healthy mesh gateway", Explain(mesh, sourcePeer, source, destinationPeer, destination).Obstacles);
    }

    [Fact]
    public void Of_two_peers_with_one_trust_domain_the_first_to_claim_it_is_the_caller()
    {
        MeshState mesh = Mesh(Export);
        mesh.Apply(new SetPeering(new PeeringRecord { Id = "3", Name = "north", Remote = mesh.Root.Peerings.Find("east")!.Remote, OwnsTrustDomain = true }).Encode());

        Assert.Equal(["north"], Inbound(mesh.Plan(Web)).Tls!.Peers);
    }

    [Theory]
    [InlineData("td.consul", false)]
    [InlineData("td.consul", true)]
    [InlineData("td2.consul", false)]
    public void A_peer_with_the_trust_domain_of_another_cluster_and_other_roots_gets_no_traffic(string trustDomain, bool claimsIt)
    {
        MeshState mesh = Mesh(Export);
        PeeringRecord east = mesh.Root.Peerings.Find("east")!;
        mesh.Apply(new SetPeering(new PeeringRecord { Id = "3", Name = "north", Remote = east.Remote, OwnsTrustDomain = true }).Encode());
        PeerFacts twin = east.Remote with { TrustDomain = trustDomain, Roots = ["other root"] };
        mesh.Apply(new SetPeering(east with { Remote = twin, OwnsTrustDomain = claimsIt }).Encode());
        ProxyPlan plan = mesh.Plan(Web);

        Assert.Equal(["north"], plan.Peers.Select(static peer => peer.Name));
        string problem = Assert.Single(plan.Problems).Text;
        Assert.StartsWith($"peer east has the trust domain {trustDomain} of another cluster", problem, StringComparison.Ordinal);
        Assert.Contains(problem, Explain(mesh, "", "web", "east", "pay").Obstacles);
        Assert.Contains(problem, Explain(mesh, "east", "shop", "", "web").Obstacles);
    }

    private static CallExplanation Explain(MeshState mesh, string sourcePeer, string source, string destinationPeer, string destination) => CallExplainer.Explain(
        mesh.Root, new CallQuestion(source, destination, "/", "GET", "dc1", IntentionDecision.Default("deny", aclAllows: true)) { SourcePeer = sourcePeer, DestinationPeer = destinationPeer });

    private static PlanEntrance Inbound(ProxyPlan plan) => plan.Listeners.Single(static listener => listener.IsInbound).Entrances[0];

    private static MeshState Mesh(params string[] entries)
    {
        var mesh = new MeshState(entries);
        mesh.Apply(TestPeer.Create());
        mesh.Apply(TestPeer.Import(TestPeer.Proxy("pay", "http")));
        mesh.Register(s_gateway);
        mesh.RegisterSidecar("web", 21000, proxy: new ServiceProxy { Upstreams = [new() { DestinationName = "pay", DestinationPeer = "east", LocalBindPort = 9200 }] });
        return mesh;
    }
}
