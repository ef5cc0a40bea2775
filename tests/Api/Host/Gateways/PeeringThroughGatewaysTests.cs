using Praetor.Tests.Host.Peering;
using static Praetor.Tests.Host.Gateways.GatewaySteps;

namespace Praetor.Tests.Host.Gateways;

/// <summary>Two peered clusters whose stream and calls pass their mesh gateways. East accepts, and has two servers, so that its gateway also leads to a follower.</summary>
public sealed class GatedPeers : IAsyncLifetime
{
    internal const string Through = "{'Kind':'mesh','Peering':{'PeerThroughMeshGateways':true}}";

    private AgentCluster[] _clusters = [];

    internal HostedAgent East => _clusters[0].Agents[0];

    internal HostedAgent West => _clusters[1].Agents[0];

    internal string Token { get; private set; } = "";

    public async ValueTask InitializeAsync()
    {
        string settings = Quoted("{'default_intention_policy':'deny','connect':{'proxy':'built-in','drain_time':'0s'}}");
        _clusters = await Task.WhenAll(AgentCluster.StartAsync(servers: 2, settings: settings), AgentCluster.StartAsync(servers: 1, settings: settings));
        foreach (HostedAgent agent in new[] { East, West })
        {
            await agent.TokenAsync("waiting");
            await agent.WriteAsync(Through);
            await agent.RegisterAsync("gate", 8443, "'Kind':'mesh-gateway'");
            await UntilServerAnswersAsync(agent, agent);
        }

        await UntilAsync("200 {}", async () => await West.EstablishAsync("other", Token = await East.TokenAsync("other")));
        await West.UntilStateAsync("other", "ACTIVE");
        await East.WriteAsync("{'Kind':'service-resolver','Name':'sql','Redirect':{'Service':'pg'}}");
        const string To = "'Consumers':[{'Peer':'other'}]";
        await East.WriteAsync("{'Kind':'exported-services','Name':'default','Services':"
            + $"[{{'Name':'shop',{To}}},{{'Name':'db',{To}}},{{'Name':'MAIL',{To}}},{{'Name':'sql',{To}}}]}}");
    }

    /// <summary>Waits until the gateway of one cluster leads to the port for peers of another.</summary>
    internal static async Task UntilServerAnswersAsync(HostedAgent gateway, HostedAgent cluster)
    {
        string name = $"server.dc1.peering.{await cluster.TrustDomainAsync()}";
        bool isThere = false;
        await gateway.UntilAsync(async () => await gateway.CallAsync(8443, secure: Tls(name, certificate => isThere = certificate.MatchesHostname(name))) == Closed && isThere, name);
    }

    public async ValueTask DisposeAsync()
    {
        foreach (AgentCluster cluster in _clusters)
            await cluster.DisposeAsync();
    }
}

/// <summary>Peering through mesh gateways (datacenters 6.7), and calls between peers (dataplane 11.3).</summary>
public sealed class PeeringThroughGatewaysTests(GatedPeers peers) : IClassFixture<GatedPeers>
{
    [Fact]
    public void A_token_names_the_gateways_and_no_server() =>
        Assert.Contains($"\"ServerAddresses\":[\"{peers.East.Address}:8443\"]", System.Text.Encoding.UTF8.GetString(Convert.FromBase64String(peers.Token)), StringComparison.Ordinal);

    [Fact]
    public Task The_gateway_of_the_dialer_leads_to_the_servers_of_the_acceptor() => GatedPeers.UntilServerAnswersAsync(peers.West, peers.East);

    [Fact]
    public async Task A_change_of_the_setting_reaches_the_dialer_through_the_stream()
    {
        await peers.East.WriteAsync("{'Kind':'mesh'}");
        await peers.West.UntilBodyAsync("/v1/peering/other", $"{peers.East.Address}:8503");
        await peers.East.WriteAsync(GatedPeers.Through);
        await peers.West.UntilBodyAsync("/v1/peering/other", $"[\"{peers.East.Address}:8443\"]");
    }

    [Fact]
    public async Task A_tcp_service_of_a_peer_sees_the_certificate_of_the_caller()
    {
        using var app = NamedApp.Echoing("db");
        await peers.East.WriteAsync("{'Kind':'service-intentions','Name':'db','Sources':[{'Name':'job','Peer':'other','Action':'allow'},{'Name':'thief','Action':'allow'}]}");
        await peers.East.SidecarAsync("db", 21001, app.Port);
        await peers.West.SidecarAsync("job", 21001, 1, "'DestinationName':'db','DestinationPeer':'other','LocalBindPort':9001,'MeshGateway':{'Mode':'local'}");

        await UntilAsync("200 db /", () => peers.West.CallAsync(9001));
        string name = $"db.default.default.other.external.{await peers.East.TrustDomainAsync()}";
        Assert.Equal("200 db /", await peers.East.CallAsync(8443, secure: await peers.West.TlsAsAsync("job", name)));
        Assert.Equal(Closed, await peers.East.CallAsync(8443, secure: await peers.West.TlsAsAsync("thief", name)));
    }

    [Fact]
    public async Task A_redirected_tcp_service_of_a_peer_leads_to_its_target()
    {
        using var app = NamedApp.Echoing("pg");
        await peers.East.WriteAsync("{'Kind':'service-intentions','Name':'pg','Sources':[{'Name':'etl','Peer':'other','Action':'allow'}]}");
        await peers.East.SidecarAsync("pg", 21004, app.Port);
        await peers.West.SidecarAsync("etl", 21004, 1, "'DestinationName':'sql','DestinationPeer':'other','LocalBindPort':9004");

        await UntilAsync("200 pg /", () => peers.West.CallAsync(9004));
    }

    [Fact]
    public async Task A_service_of_a_peer_is_reached_however_export_and_upstream_spell_it()
    {
        using var app = NamedApp.Echoing("mail");
        await peers.East.WriteAsync(
            "{'Kind':'service-intentions','Name':'mail','Sources':[{'Name':'bot','Peer':'other','Action':'allow'}]}");
        await peers.East.SidecarAsync("Mail", 21003, app.Port);
        await peers.West.SidecarAsync("bot", 21003, 1, "'DestinationName':'mail','DestinationPeer':'other','LocalBindPort':9003");

        await UntilAsync("200 mail /", () => peers.West.CallAsync(9003));
    }

    [Fact]
    public async Task An_http_service_trusts_only_its_gateway_to_name_the_caller_of_a_peer_65()
    {
        using var app = NamedApp.Echoing("shop");
        await peers.East.WriteAsync("{'Kind':'service-defaults','Name':'shop','Protocol':'http'}", "{'Kind':'service-intentions','Name':'shop','Sources':[{'Name':'web','Peer':'other','Action':'allow'}]}");
        await peers.East.SidecarAsync("shop", 21002, app.Port);
        await peers.West.SidecarAsync("web", 21002, 1, "'DestinationName':'shop','DestinationPeer':'other','LocalBindPort':9002");

        await UntilAsync("200 shop /", () => peers.West.CallAsync(9002));
        string forged = $"x-forwarded-client-cert: By=a;URI=spiffe://{await peers.West.TrustDomainAsync()}/ns/default/dc/dc1/svc/web";
        string name = $"shop.default.default.other.external.{await peers.East.TrustDomainAsync()}";
        Assert.Equal("403 RBAC: access denied", await peers.East.CallAsync(21002, header: forged, secure: await peers.East.TlsAsAsync("web", name)));
        Assert.Equal("403 RBAC: access denied", await peers.East.CallAsync(8443, header: forged, secure: await peers.West.TlsAsAsync("thief", name)));
    }
}
