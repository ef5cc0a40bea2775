using System.Net;
using System.Text.Json;
using Praetor.Tests.Dns;
using Praetor.Tests.Host.Datacenters;

namespace Praetor.Tests.Host.Peering;

/// <summary>What a client agent answers about a peer.</summary>
public sealed class PeerReadTests(PeeredClusters both) : IClassFixture<PeeredClusters>
{
    [Fact]
    public async Task The_identity_of_a_peer_is_not_authorized_as_a_local_service()
    {
        Assert.True(await IsAuthorizedAsync(both.West));
        await both.West.DialAsync(both.East, "east");

        await both.West.UntilAsync(async () => !await IsAuthorizedAsync(both.East), "refusal");
        Assert.True(await IsAuthorizedAsync(both.West));
    }

    [Fact]
    public async Task A_query_tries_peers_and_datacenters_in_its_order_43()
    {
        await using AgentCluster near = await AgentCluster.StartAsync(servers: 1, clients: 1, TwoDatacenters.Settings("dc1"));
        await using AgentCluster far = await AgentCluster.StartAsync(servers: 1, settings: TwoDatacenters.Settings("dc2", near.Agents[0].Address));
        HostedAgent client = near.Agents[1];
        await client.DialAsync(both.East, "p");
        await both.East.ExportWebAsync("p");
        await client.UntilWebAsync("p", "web:overall-check=passing");
        await client.UntilBodyAsync("/v1/catalog/datacenters", "dc2");
        await client.SendAsync("POST", "/v1/query", """{"Name": "first", "Service": {"Service": "web", "Failover": {"Targets": [{"Peer": "p"}, {"Datacenter": "dc2"}]}}}""");
        await client.SendAsync("POST", "/v1/query", """{"Name": "last", "Service": {"Service": "web", "Failover": {"Targets": [{"Peer": "none"}, {"Datacenter": "dc2"}, {"Peer": "p"}]}}}""");

        await UntilAsync("last", "/p/3 n1.node.p.peer.consul.");
        await far.Agents[0].SendAsync("PUT", "/v1/catalog/register", """{"Node": "n2", "Address": "10.0.0.2", "Service": {"Service": "web"}}""");
        await UntilAsync("last", "dc2//2 n2.node.dc2.consul.");
        await UntilAsync("first", "/p/1 n1.node.p.peer.consul.");
        Assert.Equal("n1.node.p.peer.consul.", await TargetAsync("web.service.p.peer.consul"));

        Task UntilAsync(string query, string expected) => client.UntilAsync(async () =>
        {
            JsonElement found = await client.JsonAsync($"/v1/query/{query}/execute");
            return expected == $"{found.GetProperty("Datacenter")}/{found.GetProperty("PeerName")}/{found.GetProperty("Failovers")} {await TargetAsync($"{query}.query.consul")}";
        }, expected);

        async Task<string?> TargetAsync(string name) => (await AskAsync(client, name, "SRV")).AnswerData.SingleOrDefault()?.Split(' ')[^1];
    }

    [Fact]
    public async Task The_agent_that_is_asked_decides_whether_addresses_of_a_peer_are_translated()
    {
        await using AgentCluster cluster = await AgentCluster.StartAsync(servers: 1);
        HostedAgent server = cluster.Agents[0], client = await cluster.AddAsync(isServer: false, more: """{"translate_wan_addrs": true}""");
        await server.DialAsync(both.East, "wan");
        await both.East.ExportWebAsync("wan");
        await both.East.SendAsync("PUT", "/v1/catalog/register", """{"Node": "n1", "Address": "10.0.0.1", "TaggedAddresses": {"wan": "198.51.100.1"}}""");
        await server.SendAsync("POST", "/v1/query", """{"Name": "q", "Service": {"Service": "web", "Peer": "wan"}}""");

        foreach ((HostedAgent agent, string address) in new[] { (client, "198.51.100.1"), (server, "10.0.0.1") })
        {
            await agent.UntilBodyAsync("/v1/query/q/execute", $"\"Address\":\"{address}\"");
            foreach (string name in new[] { "web.service.wan.peer.consul", "n1.node.wan.peer.consul", "q.query.consul" })
                Assert.Equal([address], (await AskAsync(agent, name, "A")).AnswerData);
        }
    }

    private static Task<DnsMessage> AskAsync(HostedAgent agent, string name, string type) => DnsClient.AskAsync(new IPEndPoint(IPAddress.Parse(agent.Address), 8600), new DnsQuery(name, type));

    private async Task<bool> IsAuthorizedAsync(HostedAgent issuer)
    {
        string identity = $"spiffe://{(await issuer.JsonAsync("/v1/connect/ca/roots")).GetProperty("TrustDomain")}/ns/default/dc/dc1/svc/web";
        byte[] answer = (await both.West.SendAsync("POST", "/v1/agent/connect/authorize", $$"""{"Target": "db", "ClientCertURI": "{{identity}}"}""")).Bytes;
        return JsonDocument.Parse(answer).RootElement.GetProperty("Authorized").GetBoolean();
    }
}
