using Praetor.Tests.Support;

namespace Praetor.Tests.Host.Mesh;

/// <summary>Intentions of whole agents (mesh 2, 13).</summary>
public sealed class IntentionTests
{
    [Fact]
    public async Task Intentions_are_written_and_checked_at_a_client_agent()
    {
        await using AgentCluster cluster = await AgentCluster.StartAsync(servers: 1, clients: 1, """{"default_intention_policy": "deny"}""");
        HostedAgent client = cluster.Agents[1];

        Assert.Equal((1, "Denied\n", ""), await client.RunAsync("intention", "check", "web", "db"));
        Assert.Equal((0, "Created: web => db (allow)\n", ""), await client.RunAsync("intention", "create", "web", "db"));
        Assert.Equal((0, "Allowed\n", ""), await client.RunAsync("intention", "check", "web", "db"));
        Assert.Equal((0, "web => db (allow)\n", ""), await client.RunAsync("intention", "match", "db"));
        Assert.Equal((0, "Intention deleted.\n", ""), await client.RunAsync("intention", "delete", "web", "db"));
        Assert.Equal((2, "", "There are no intentions.\n"), await client.RunAsync("intention", "list"));
        (int code, _, string error) = await client.RunAsync("intention", "create", "a*", "db");
        Assert.Equal(1, code);
        Assert.Contains("SourceName: wildcard character '*' cannot be used with partial values", error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Without_a_mesh_the_endpoints_say_so()
    {
        await using AgentCluster cluster = await AgentCluster.StartAsync(servers: 1, settings: """{"connect": {"enabled": false}}""");
        Reply reply = await cluster.Agents[0].GetAsync("/v1/connect/intentions");
        Assert.Equal((500, "Connect must be enabled in order to use this endpoint"), (reply.Status, reply.Body));
    }
}
