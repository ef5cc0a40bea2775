using System.Text.Json;
using Praetor.Tests.Storage;
using Praetor.Tests.Support;

namespace Praetor.Tests.Host.Leases;

/// <summary>Leases and fences at whole agents (leases 1, 2). The table of <c>ConformanceTests</c> has the refusals.</summary>
public sealed class LeaseAgentTests(SharedCluster cluster) : IClassFixture<SharedCluster>
{
    [Feature("keys that expire")]
    [Fact]
    public Task Every_agent_of_a_cluster_takes_leases_and_fences() => Task.WhenAll(cluster.Agents.Select(static agent => LeaseAndFenceAsync(agent, "dc1")));

    [Fact]
    public async Task Leases_survive_the_restart_of_a_single_server()
    {
        await using AgentCluster single = await AgentCluster.StartAsync(servers: 1);
        Assert.Equal(0, (await single.Agents[0].RunAsync("kv", "put", "-ttl=1h", "long")).Code);
        Assert.Equal(0, (await single.Agents[0].RunAsync("kv", "put", "-ttl=1s", "short")).Code);

        HostedAgent again = await single.RestartAloneAsync("{}");

        await again.UntilAsync(async () => (await again.GetAsync("/v1/kv/short")).Status == 404, "the expiry");
        Assert.Contains("Lease            1h0m0s\n", (await again.RunAsync("kv", "get", "-detailed", "long")).Output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Metrics_count_living_and_expired_leases()
    {
        await using AgentCluster single = await AgentCluster.StartAsync(servers: 1, settings: """{"telemetry": {"prometheus_retention_time": "1h", "disable_hostname": true}}""");
        HostedAgent agent = single.Agents[0];

        foreach (string write in (string[])["a?ttl=1s", "b?ttl=1s", "c?ttl=1h"])
            await agent.SendAsync("PUT", $"/v1/kv/{write}");

        foreach (string line in (string[])["consul_leases_expired 2", "consul_state_leases{datacenter=\"dc1\"} 1"])
            await agent.UntilAsync(async () => (await agent.GetAsync("/v1/agent/metrics?format=prometheus")).Body.Split('\n').Contains(line), line);
    }

    [Fact]
    public async Task The_child_of_a_lock_gets_a_fence_that_the_next_holder_does_not_share()
    {
        using var files = new TemporaryDirectory();
        string seen = Path.Combine(files.Path, "seen");
        string child = $"printf %s \"-fence=$PRAETOR_FENCE -fence-key=$PRAETOR_FENCE_KEY\" > {seen}";
        // The session of the lock needs the agent's node, which the leader registers a moment after the start.
        await cluster.Client.UntilAsync(async () => (await cluster.Client.RunAsync("lock", "job", child)).Code == 0, "lock");
        await AcquireAsync(cluster.Client, "job/.lock", "dc1");

        (int code, _, string error) = await cluster.Client.RunAsync(["kv", "delete", .. (await File.ReadAllTextAsync(seen)).Split(' '), "result"]);

        Assert.Equal(1, code);
        Assert.Contains("lock \"job/.lock\" has changed hands", error, StringComparison.Ordinal);
    }

    /// <summary>A leased lock and a leased service expire, and the fence of that lock then refuses writes.</summary>
    internal static async Task LeaseAndFenceAsync(HostedAgent agent, string datacenter)
    {
        string name = $"leased-{agent.Name}";
        await AcquireAsync(agent, name, datacenter);
        string fenced = $"/v1/kv/{name}?fence=1&ttl=1s&dc={datacenter}";
        Assert.Equal("true", (await agent.SendAsync("PUT", fenced, "v")).Body);
        Assert.Equal("true", (await agent.SendAsync("PUT", "/v1/catalog/register", $$"""{"Datacenter":"{{datacenter}}","Node":"{{name}}","Address":"10.0.0.9","Service":{"Service":"{{name}}"},"Lease":"1s"}""")).Body);

        await agent.UntilAsync(async () => (await agent.GetAsync($"/v1/catalog/node/{name}?dc={datacenter}")).Body == "null", "the expiry");

        Assert.Equal(409, (await agent.SendAsync("PUT", fenced, "v")).Status);
        Assert.Equal(404, (await agent.GetAsync($"/v1/kv/{name}?dc={datacenter}")).Status);
    }

    private static async Task AcquireAsync(HostedAgent agent, string key, string datacenter)
    {
        Reply created = null!;
        await agent.UntilAsync(async () => (created = await agent.SendAsync("PUT", $"/v1/session/create?dc={datacenter}", """{"Node":"s1","NodeChecks":[]}""")).Status == 200, "a session");
        string acquire = $"/v1/kv/{key}?dc={datacenter}&acquire={JsonElement.Parse(created.Body).GetProperty("ID")}";
        await agent.UntilAsync(async () => (await agent.SendAsync("PUT", acquire)).Body == "true", "free lock");
    }
}
