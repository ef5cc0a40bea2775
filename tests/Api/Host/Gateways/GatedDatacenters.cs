using Praetor.Tests.Host.Datacenters;
using Praetor.Tests.Host.Peering;
using Praetor.Tests.Support;
using Praetor.Tests.Transport;
using static Praetor.Tests.Host.Gateways.GatewaySteps;

namespace Praetor.Tests.Host.Gateways;

/// <summary>
/// The primary dc1 and the secondary dc2, federated through mesh gateways that run inside their first servers. Nothing listens at the WAN address of the server of dc2,
/// and dc1 has two servers, so that a call has to reach the right one.
/// </summary>
public sealed class GatedDatacenters : IAsyncLifetime
{
    internal const int GatewayPort = 8443;

    private readonly Certificates _authority = new();
    private readonly List<AgentCluster> _clusters = [];

    internal HostedAgent Primary => _clusters[0].Agents[0];

    internal HostedAgent Secondary => _clusters[1].Agents[0];

    internal static Task AddGatewayAsync(HostedAgent agent, string name = "gate", int port = GatewayPort) =>
        agent.RegisterAsync(name, port, $"'Kind':'mesh-gateway','Meta':{{'consul-wan-federation':'1'}}");

    internal static Task UntilReachesAsync(HostedAgent from, string datacenter) =>
        UntilAsync("200 yes", async () => PeeringSteps.Line(await from.GetAsync($"/v1/kv/whole/s1?raw&dc={datacenter}")));

    public async ValueTask InitializeAsync()
    {
        await StartWithoutSecondGatewayAsync(primaryServers: 2);
        await AddGatewayAsync(Secondary);
        foreach (HostedAgent server in _clusters[0].Agents)
            await UntilReachesAsync(server, "dc2");
    }

    public async ValueTask DisposeAsync()
    {
        foreach (AgentCluster cluster in _clusters)
            await cluster.DisposeAsync();
        _authority.Dispose();
    }

    /// <summary>Starts a client agent in the primary.</summary>
    internal Task<HostedAgent> AddClientAsync(string settings) => _clusters[0].AddAsync(isServer: false, settings: settings,
        more: """{"connect": {"enable_mesh_gateway_wan_federation": false}}""");

    /// <summary>The secondary is also given the next port of the primary, where no gateway is yet.</summary>
    internal async Task StartWithoutSecondGatewayAsync(int primaryServers)
    {
        _clusters.Add(await AgentCluster.StartAsync(primaryServers, settings: Settings("dc1", "")));
        await AddGatewayAsync(Primary);
        _clusters.Add(await AgentCluster.StartAsync(servers: 1, settings:
            Settings("dc2", $",'primary_gateways':['{Primary.Address}','{Primary.Address}:{GatewayPort + 1}'],"
                + $"'advertise_addr_wan':'{Loopback.FreshAddress()}'")));
        await UntilReachesAsync(Secondary, "dc1");
    }

    private string Settings(string datacenter, string more)
    {
        (string certificate, string key) = _authority.Issue($"server.{datacenter}.consul", datacenter);
        return TwoDatacenters.Settings(datacenter, more: Quoted($$"""
            {'primary_datacenter':'dc1','encrypt':'{{Convert.ToBase64String(new byte[32])}}','connect':{'proxy':'built-in','drain_time':'0s','enable_mesh_gateway_wan_federation':true},
             'tls':{'internal_rpc':{'ca_file':'{{_authority.CaFile}}','cert_file':'{{certificate}}','key_file':'{{key}}','verify_incoming':true,'verify_outgoing':true,'verify_server_hostname':true} } {{more}} }
            """));
    }
}
