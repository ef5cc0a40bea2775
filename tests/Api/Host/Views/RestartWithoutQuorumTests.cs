using System.Net;
using Praetor.Tests.Dns;
using Praetor.Tests.Support;

namespace Praetor.Tests.Host.Views;

/// <summary>After all servers have died, one comes back. Without a leader it cannot apply its log, and so has no tokens.</summary>
public sealed class RestartWithoutQuorumTests
{
    private const string Settings = """
        {"acl": {"enabled": true, "default_policy": "deny", "tokens": {"initial_management": "root", "default": "root", "agent": "root"}},
         "performance": {"rpc_hold_timeout": "300ms"}, "dns_config": {"last_known": {"ttl": "7s"}}}
        """;

    private const string StaleRead = "/v1/kv/whole/c1?stale&raw";

    [Fact]
    public async Task The_server_says_that_it_has_no_leader_and_the_client_agent_keeps_its_last_known_answers()
    {
        await using AgentCluster cluster = await AgentCluster.StartAsync(servers: 2, clients: 1, Settings);
        HostedAgent client = cluster.Agents[2];
        var query = new DnsQuery("s2.node.consul");
        await client.UntilAsync(async () => (await AskAsync()).Answers.Count == 1, "answer");
        await client.UntilBodyAsync("/v1/agent/members", "s2");
        await cluster.Agents[0].StopAsync();
        await cluster.Agents[1].StopAsync();

        HostedAgent server = await cluster.RestartAsync(cluster.Agents[0]);

        foreach (string path in new[] { StaleRead, "/v1/agent/self" })
        {
            Reply reply = await server.GetAsync(path);
            Assert.Equal((500, "No cluster leader"), (reply.Status, reply.Body));
        }

        await UntilAsync(client, "/v1/session/list?stale", "No cluster leader");
        for (int i = 0; i < 2; i++)
            Assert.Equal($"s2.node.consul. 7 A {cluster.Agents[1].Address}", Assert.Single((await AskAsync()).Answers).ToString());

        await cluster.RestartAsync(cluster.Agents[1]);
        await UntilAsync(server, StaleRead, "yes");

        Task<DnsMessage> AskAsync() => DnsClient.AskAsync(new IPEndPoint(IPAddress.Parse(client.Address), 8600), query);
    }

    /// <summary>Repeats a read until it has a text. No answer before it may deny the token or the key.</summary>
    private static Task UntilAsync(HostedAgent agent, string path, string text) => agent.UntilAsync(async () =>
    {
        Reply reply = await agent.GetAsync(path);
        bool hasText = reply.Body.Contains(text, StringComparison.Ordinal);
        Assert.True(hasText || reply.Status == 500, $"{reply.Status} {reply.Body}");
        return hasText;
    }, text);
}
