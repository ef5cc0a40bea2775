using System.Text.Json;

namespace Praetor.Tests.Host.Membership;

/// <summary>Gossip keeps the former name of a server beside its new one (gossip-raft 4).</summary>
public sealed class RenamedServerTests
{
    [Fact]
    public async Task Autopilot_judges_a_renamed_server_by_its_new_name()
    {
        const string Id = "6f5dd7b5-7c40-4759-9e71-acabd219459e", Settings = $$"""{"node_id": "{{Id}}"}""";
        await using AgentCluster cluster = await AgentCluster.StartAsync(servers: 1);
        HostedAgent leader = cluster.Agents[0];
        HostedAgent former = await cluster.AddAsync(isServer: true, settings: Settings, name: "HOST5");
        await leader.UntilBodyAsync("/v1/operator/raft/configuration", Id);
        await former.StopAsync();
        await leader.UntilAsync(async () => await leader.StatusOfAsync("HOST5") is "failed" or "left", "failure");

        await cluster.AddAsync(isServer: true, settings: Settings, name: "host5");

        await leader.UntilBodyAsync("/v1/catalog/nodes", "host5");
        JsonElement health = JsonElement.Parse((await leader.UntilBodyAsync("/v1/operator/autopilot/health", "host5")).Body);
        JsonElement judged =
            Assert.Single(health.GetProperty("Servers").EnumerateArray(), each => each.GetProperty("ID").GetString() == Id);
        Assert.Equal("alive", judged.GetProperty("SerfStatus").GetString());
    }
}
