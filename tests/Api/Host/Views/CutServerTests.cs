using System.Net;
using Praetor.Load.Relaying;
using Praetor.Tests.Dns;
using Praetor.Tests.Storage;
using Praetor.Tests.Support;

namespace Praetor.Tests.Host.Views;

/// <summary>Servers without a leader that their agents still reach (gossip-raft 8).</summary>
public sealed class CutServerTests
{
    private const string Web = "/v1/health/service/web";

    /// <summary>The hold time is so long that only a move can end a request.</summary>
    [Fact]
    public async Task Waits_names_and_writes_of_an_agent_go_on_when_its_server_is_cut_from_the_others()
    {
        (string bound, string known) = (Loopback.FreshNetwork(), Loopback.FreshNetwork());
        using var data = new TemporaryDirectory();
        await using var network = new Relay();
        await using AgentCluster cluster = AgentCluster.Empty();
        for (int number = 1; number <= 4; number++)
        {
            (string name, bool isServer) = ($"n{number}", number < 4);
            network.Add(name, $"{bound}.{number}", $"{known}.{number}", 8300, 8301);
            cluster.Agents.Add(await HostedAgent.StartAsync(name, $"{bound}.{number}", isServer, [$$"""
                node_name = "{{name}}", data_dir = "{{Path.Combine(data.Path, name)}}", retry_join = ["{{known}}.1"]
                bind_addr = "{{bound}}.{{number}}", client_addr = "{{bound}}.{{number}}", advertise_addr = "{{known}}.{{number}}"
                server = {{(isServer ? "true, bootstrap_expect = 3" : "false")}}, ports { serf_wan = -1 }
                performance { rpc_hold_timeout = "1h" }, dns_config { allow_stale = false }
                telemetry { prometheus_retention_time = "600s", disable_hostname = true }
                """]));
        }

        await cluster.WaitUntilWholeAsync();
        HostedAgent client = cluster.Agents[3];
        await RegisterAsync(client, "10.0.0.1");
        long index = (await client.GetAsync(Web)).Index;
        Task<Reply> inView = client.GetAsync($"{Web}?index={index}");
        Task<Reply> forwarded = client.GetAsync($"{Web}?index={index}&near=n1");
        HostedAgent cut = await FeedingAsync(cluster);
        HostedAgent[] others = [.. cluster.Agents.Where(agent => agent.IsServer && agent != cut)];

        network.Separate(cut.Name, [.. others.Select(static server => server.Name)]);
        await RegisterAsync(others[0], "10.0.0.2");

        Assert.Contains("10.0.0.2", (await inView).Body, StringComparison.Ordinal);
        Assert.Contains("10.0.0.2", (await forwarded).Body, StringComparison.Ordinal);
        Assert.Equal(200, (await client.SendAsync("PUT", "/v1/kv/after", "1")).Status);
        var port = new IPEndPoint(IPAddress.Parse(client.Address), 8600);
        DnsMessage reply = await DnsClient.AskAsync(port, new DnsQuery("web.service.consul"));
        Assert.EndsWith("A 10.0.0.2", Assert.Single(reply.Answers).ToString(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Without_any_leader_default_waits_fail_and_cached_answers_show_their_age()
    {
        await using AgentCluster cluster = await AgentCluster.StartAsync(2, 1, """{"performance": {"rpc_hold_timeout": "2s"}}""");
        (HostedAgent server, HostedAgent client) = (cluster.Agents[0], cluster.Agents[2]);
        await RegisterAsync(client, "10.0.0.1");
        string wait = $"{Web}?index={(await client.UntilBodyAsync($"{Web}?cached", "10.0.0.1")).Index}";
        Task<Reply>[] waits = [server.GetAsync(wait), client.GetAsync(wait), client.GetAsync($"{wait}&near=s1")];
        Task<Reply> stale = server.GetAsync($"{wait}&stale");

        await cluster.Agents[1].StopAsync();

        Assert.All(await Task.WhenAll(waits), static reply => Assert.Equal(500, reply.Status));
        Reply cached = null!;
        await client.UntilAsync(
            async () => (cached = await client.GetAsync($"{Web}?cached")).Header("X-Consul-KnownLeader") == "false", "the next pulse");
        Assert.Equal(200, cached.Status);
        Assert.DoesNotContain("0", new[] { cached.Header("Age"), cached.Header("X-Consul-LastContact") });
        Assert.Equal(500, (await client.SendAsync("GET", $"{Web}?cached", header: "Cache-Control: max-age=1")).Status);
        Assert.False(stale.IsCompleted);
    }

    [Fact]
    public async Task Max_stale_holds_at_the_end_of_a_wait()
    {
        await using ViewCluster cluster = await ViewCluster.StartAsync();
        await RegisterAsync(cluster.Server, "10.0.0.1");
        long index = (await cluster.FollowAsync(Web)).Index;

        foreach (string cached in new[] { "", "&cached" })
        {
            Reply reply = await cluster.Client.GetAsync($"{Web}?index={index}&wait=300ms&max_stale=100ms{cached}");

            // Unchecked, it is the whole wait. It is above 0 only if a pulse has arrived just before the end.
            Assert.InRange(long.Parse(reply.Header("X-Consul-LastContact")!, null), 0, 299);
        }
    }

    private static Task RegisterAsync(HostedAgent agent, string address) => agent.UntilAsync(async () =>
    {
        string instance = $$$"""{"Node": "n", "Address": "{{{address}}}", "Service": {"Service": "web"}}""";
        return (await agent.SendAsync("PUT", "/v1/catalog/register", instance)).Status == 200;
    }, "registration");

    private static async Task<HostedAgent> FeedingAsync(AgentCluster cluster)
    {
        int number = 0;
        await cluster.Agents[0].UntilAsync(async () =>
        {
            Reply metrics = await cluster.Agents[number = (number + 1) % 3].GetAsync("/v1/agent/metrics?format=prometheus");
            return metrics.Body.Contains("consul_views_server_agents 1", StringComparison.Ordinal);
        }, "stream of views");
        return cluster.Agents[number];
    }
}
