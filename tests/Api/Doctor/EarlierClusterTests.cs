using Praetor.Tests.Host;
using Praetor.Tests.Support;

namespace Praetor.Tests.Doctor;

/// <summary>Findings about hosts that come from another cluster.</summary>
public sealed class EarlierClusterTests
{
    private const string Doctor = "/v1/operator/doctor";
    private const string Empty = "this one is empty";

    [Fact]
    public async Task A_replaced_cluster_is_a_finding_until_a_snapshot_with_data_is_restored()
    {
        await using AgentCluster cluster = await AgentCluster.StartAsync(servers: 1, clients: 1);
        (HostedAgent server, HostedAgent client) = (cluster.Agents[0], cluster.Agents[1]);
        await server.SendAsync("PUT", "/v1/kv/old", "x");
        byte[] good = (await server.GetAsync("/v1/snapshot")).Bytes;
        await client.UntilAsync(() => Task.FromResult(File.Exists(Path.Join(cluster.DataOf(client.Name), "serf", "cluster"))), "the id");
        await client.StopAsync();
        await server.StopAsync();
        Directory.Delete(cluster.DataOf(server.Name), recursive: true);

        server = await cluster.RestartAloneAsync("{}");
        await cluster.RestartAsync(client);

        await server.UntilBodyAsync(Doctor, Empty);
        byte[] empty = (await server.GetAsync("/v1/snapshot")).Bytes;
        await server.SendAsync("PUT", "/v1/kv/new", "x");
        await server.UntilBodyAsync(Doctor, "has taken writes without a restore");
        await server.SendAsync("PUT", "/v1/snapshot", empty);
        await server.UntilBodyAsync(Doctor, Empty);
        await server.SendAsync("PUT", "/v1/snapshot", good);
        Assert.DoesNotContain("were replaced", (await server.JsonAsync(Doctor)).GetRawText(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_imported_node_without_its_agent_is_a_finding_only_with_a_service()
    {
        const string Finding = "imported nodes have not joined";
        await using AgentCluster cluster = await AgentCluster.StartAsync(servers: 1);
        HostedAgent server = cluster.Agents[0];
        await server.SendAsync("PUT", "/v1/catalog/register", """
            {"Node": "old", "Address": "192.0.2.1", "Service": {"Service": "web"}, "Check": {"Name": "serfHealth", "Status": "passing",
             "Output": "Imported from Consul. The node is removed unless its agent joins by 2200-01-01T00:00:00Z"}}
            """);
        await server.UntilBodyAsync(Doctor, Finding);

        await server.SendAsync("PUT", "/v1/catalog/deregister", """{"Node": "old", "ServiceID": "web"}""");

        Assert.DoesNotContain(Finding, (await server.JsonAsync(Doctor)).GetRawText(), StringComparison.Ordinal);
    }
}
