using Praetor.Core.State.Peering;
using Praetor.Storage.Heap;
using Praetor.Tests.Host;
using Praetor.Tests.Host.Peering;
using static Praetor.Tests.Import.ConsulArchives;

namespace Praetor.Tests.Import;

/// <summary>Peers and agents come back after an import (consul-snapshot 8).</summary>
public sealed class MovedClusterTests(PeeredClusters clusters) : IClassFixture<PeeredClusters>
{
    [Fact]
    public async Task A_peering_connects_again_when_both_sides_have_imported_it()
    {
        await clusters.West.DialAsync(clusters.East, "live");
        PeeringRecord live = Read((await clusters.West.GetAsync("/v1/snapshot")).Bytes).Load(new MemoryRecordHeap()).Peerings.All().Single(static each => each.Name == "live");
        (string east, string west) = (Guid.NewGuid().ToString(), Guid.NewGuid().ToString());

        await clusters.East.SendAsync("PUT", "/v1/snapshot", Archive(Record(35, Proto((1, east), (2, "west"), (6, 3), (12, 5))), Secret(east)));
        await clusters.West.SendAsync("PUT", "/v1/snapshot", Archive(Secret(west), Record(38, Proto((1, live.Remote.TrustDomain), (2, "east"), (4, live.Remote.Roots[0]))),
            Record(35, Proto((1, west), (2, "east"), (6, 3), (7, east), (9, live.Remote.ServerName), (10, live.Remote.Addresses[0]), (12, 5)))));

        await clusters.East.ExportWebAsync("west");
        await clusters.West.UntilBodyAsync("/v1/health/service/web?peer=east", "10.0.0.1");

        static byte[] Secret(string id) => Record(40, Proto((1, id), (3, Proto((1, "shared")))));
    }

    [Fact]
    public async Task A_watcher_with_a_later_index_of_Consul_gets_the_next_change()
    {
        await using AgentCluster cluster = await AgentCluster.StartAsync(servers: 1);
        await cluster.AddAsync(isServer: false);
        await cluster.Agents[0].SendAsync("PUT", "/v1/snapshot", Archive(Record(2, new { Key = "a", ModifyIndex = 5 })));
        await cluster.Agents[1].UntilBodyAsync("/v1/kv/a", "ModifyIndex");
        var watches = Task.WhenAll(cluster.Agents.Select(static agent => agent.GetAsync("/v1/kv/a?raw&index=900000000&wait=10m")));

        await cluster.Agents[0].SendAsync("PUT", "/v1/kv/a", "new"u8.ToArray());

        Assert.All(await watches, static answer => Assert.Equal("new", answer.Body));
    }

    [Fact]
    public async Task An_agent_that_joins_takes_over_its_imported_node_and_keeps_its_session()
    {
        await using AgentCluster cluster = await AgentCluster.StartAsync(servers: 1);
        (HostedAgent server, string id) = (cluster.Agents[0], Guid.NewGuid().ToString());
        await server.SendAsync("PUT", "/v1/snapshot?from-datacenter=old", Archive(
            Record(0, new { ID = id, Node = "c1", Address = server.Address[..^1] + "2", Datacenter = "old", Check = new { CheckID = "serfHealth", Status = "passing" } }),
            Record(3, new { ID = id, Node = "c1", NodeChecks = new[] { "serfHealth" } })));
        Assert.Contains("Imported from Consul", (await server.GetAsync("/v1/health/node/c1")).Body);

        await cluster.AddAsync(isServer: false, settings: $"node_id = \"{id}\"");

        await server.UntilBodyAsync("/v1/health/node/c1", "Agent alive and reachable");
        Assert.Contains(id, (await server.GetAsync("/v1/session/list")).Body);
    }
}
