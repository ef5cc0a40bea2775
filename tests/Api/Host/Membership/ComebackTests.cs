using System.Text.Json;
using Praetor.Tests.Support;

namespace Praetor.Tests.Host.Membership;

/// <summary>Servers stop or are replaced, and the cluster comes back (gossip-raft 3.2, 3.3).</summary>
public sealed class ComebackTests
{
    private const string QuickWan = """{"gossip_wan": {"probe_interval": "100ms", "probe_timeout": "50ms", "suspicion_mult": 20}}""";

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_blocking_query_of_a_client_agent_ends_at_the_server_that_replaces_a_crashed_one()
    {
        await using AgentCluster cluster = await AgentCluster.StartAsync(servers: 1);
        string next = Loopback.FreshAddress();
        HostedAgent client = await cluster.AddAsync(isServer: false, settings: $$"""{"retry_join": ["{{next}}"]}""");
        await cluster.WaitUntilWholeAsync();

        await cluster.Agents[0].StopAsync();
        Task<Reply> waiting = client.GetAsync("/v1/session/list?index=100000&wait=5m");
        await client.UntilAsync(async () => await client.StatusOfAsync("s1") == "failed", "failed member");
        await using HostedAgent server = await StartAloneAsync(cluster, "new", next, "{}");

        Assert.Equal(200, (await waiting).Status);
        await client.UntilBodyAsync("/v1/catalog/nodes", "\"new\"");
    }

    [Fact]
    public async Task A_server_finds_the_datacenter_that_replaces_a_crashed_one()
    {
        await using AgentCluster cluster = AgentCluster.Empty();
        (string first, string next) = (Loopback.FreshAddress(), Loopback.FreshAddress());
        HostedAgent server = await cluster.AddAsync(isServer: true, expect: 1,
            $$"""{"retry_join_wan": ["{{first}}", "{{next}}"], "retry_interval_wan": "200ms"}""", more: QuickWan);
        await using (HostedAgent old = await StartAloneAsync(cluster, "old", first, """{"datacenter": "dc2"}"""))
            await server.UntilAsync(async () => (await server.GetAsync("/v1/kv/a?dc=dc2")).Status == 404, "an answer of dc2");

        await using HostedAgent rebuilt = await StartAloneAsync(cluster, "new", next, """{"datacenter": "dc2"}""");

        await server.UntilBodyAsync("/v1/catalog/nodes?dc=dc2", "\"new\"");
    }

    [Fact]
    public async Task Any_two_of_three_servers_that_got_the_signal_together_elect_a_leader()
    {
        await using AgentCluster cluster = await StartThreeAsync(minQuorum: 0);
        HostedAgent leader = await cluster.LeaderAsync();

        await Task.WhenAll(cluster.Agents.Select(static agent => agent.Host.LeaveAsync(Cancellation)));
        await leader.StopAsync();
        foreach (HostedAgent follower in cluster.Agents.FindAll(agent => agent != leader))
            await cluster.RestartAsync(follower);

        await cluster.Agents.First(agent => agent != leader).UntilBodyAsync("/v1/kv/whole/s1?raw&consistent", "yes");
    }

    [Fact]
    public async Task A_signal_does_not_take_the_voters_below_min_quorum()
    {
        await using AgentCluster cluster = await StartThreeAsync(minQuorum: 3);

        await cluster.Agents[2].Host.LeaveAsync(Cancellation);

        await cluster.Agents[0].UntilAsync(async () => await cluster.Agents[0].StatusOfAsync("s3") == "failed", "failed member");
        Assert.Equal(3, await VotersAsync(cluster.Agents[0]));
    }

    [Fact]
    public async Task The_command_removes_a_server_whatever_min_quorum_says()
    {
        await using AgentCluster cluster = await StartThreeAsync(minQuorum: 3);

        Assert.Equal(0, (await cluster.Agents[2].RunAsync("leave")).Code);

        await cluster.Agents[0].UntilAsync(async () => await VotersAsync(cluster.Agents[0]) == 2, "two voters");
    }

    [Fact]
    public async Task A_server_that_left_by_a_signal_is_removed_and_votes_again_when_it_returns()
    {
        await using AgentCluster cluster = await StartThreeAsync(minQuorum: 2);
        HostedAgent first = cluster.Agents[0];
        await cluster.Agents[2].Host.LeaveAsync(Cancellation);
        await first.UntilAsync(async () => await VotersAsync(first) == 2, "two voters");

        await cluster.RestartAsync(cluster.Agents[2]);

        await first.UntilAsync(async () => await VotersAsync(first) == 3, "three voters");
    }

    private static Task<AgentCluster> StartThreeAsync(int minQuorum) => AgentCluster.StartAsync(servers: 3, settings: $$"""
        autopilot { min_quorum = {{minQuorum}} }
        performance { leave_drain_time = "1ms" }
        ports { serf_wan = -1 }
        """);

    private static Task<HostedAgent> StartAloneAsync(AgentCluster cluster, string name, string address, string settings) =>
        HostedAgent.StartAsync(name, address, isServer: true, [settings, $$"""
            server = true bootstrap = true node_name = "{{name}}" data_dir = "{{cluster.DataOf(name)}}"
            bind_addr = "{{address}}" client_addr = "{{address}}"
            """]);

    private static async Task<int> VotersAsync(HostedAgent agent)
    {
        JsonElement configuration = await agent.JsonAsync("/v1/operator/raft/configuration?stale");
        return configuration.GetProperty("Servers").EnumerateArray().Count(static server => server.GetProperty("Voter").GetBoolean());
    }
}
