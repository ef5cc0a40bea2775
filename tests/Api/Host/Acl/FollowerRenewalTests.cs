using System.Text.Json;
using Praetor.Tests.Support;

namespace Praetor.Tests.Host.Acl;

public sealed class FollowerRenewalTests
{
    private const string Root = GuardedCluster.Root;

    [Fact]
    public async Task A_follower_shows_no_new_session_to_a_token_without_the_right()
    {
        await using AgentCluster cluster = await AgentCluster.StartAsync(servers: 3, settings: $$"""
            {"acl": {"enabled": true, "default_policy": "deny", "tokens": {"initial_management": "{{Root}}", "default": "{{Root}}"} } }
            """);
        HostedAgent leader = await cluster.LeaderAsync(), follower = cluster.Agents.First(agent => agent != leader);

        // The leader answers a moment before a follower has the session.
        for (int i = 0; i < 20; i++)
        {
            using var created = JsonDocument.Parse((await leader.SendAsync("PUT", "/v1/session/create")).Body);
            string path = $"/v1/session/renew/{created.RootElement.GetProperty("ID")}";
            Reply renewed = await follower.SendAsync("PUT", path, header: "X-Consul-Token: anonymous");

            Assert.Contains("lacks permission 'session:write'", renewed.Body, StringComparison.Ordinal);
        }
    }
}
