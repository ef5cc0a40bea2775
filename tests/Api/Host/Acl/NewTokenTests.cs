using Praetor.Tests.Support;

namespace Praetor.Tests.Host.Acl;

/// <summary>A follower applies a token later than the leader acknowledges it (acl 4).</summary>
public sealed class NewTokenTests
{
    private const string Root = "X-Consul-Token: root";

    private const string Settings = """
        {"acl": {"enabled": true, "default_policy": "deny", "tokens": {"initial_management": "root", "agent": "root"}}}
        """;

    [Slow]
    [Fact]
    public async Task A_new_token_is_known_at_once_at_every_agent()
    {
        await using AgentCluster cluster = AgentCluster.Empty();
        List<HostedAgent> agents = [];
        foreach (bool isServer in new[] { true, true, true, false })
            agents.Add(await cluster.AddAsync(isServer, expect: 3, Settings));
        foreach (HostedAgent agent in agents)
            await agent.UntilBodyAsync("/v1/status/leader", ":8300");

        for (int i = 0; i < 200; i++)
        {
            string secret = Guid.NewGuid().ToString();
            Reply created = await agents[i % 4].SendAsync("PUT", "/v1/acl/token", $$"""{"SecretID": "{{secret}}"}""", header: Root);
            Assert.Equal(200, created.Status);

            Reply[] replies = await Task.WhenAll(
                agents.Select(agent => agent.SendAsync("GET", "/v1/catalog/nodes", header: $"X-Consul-Token: {secret}")));

            Assert.All(replies, static reply => Assert.Equal(200, reply.Status));
        }
    }
}
