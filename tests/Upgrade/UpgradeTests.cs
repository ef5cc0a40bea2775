using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using System.Text;
using System.Text.Json;
using Praetor.Tests.Cli;
using Praetor.Tests.Executable;

namespace Praetor.Tests.Upgrade;

/// <summary>
/// A cluster of the previous release becomes one of this release, agent by agent, with access control on, while clients write,
/// hold a lock and call through the mesh. Before the last server, it goes back once.
/// <c>.ci/upgrade</c> passes the previous release's executable in PRAETOR_PREVIOUS.
/// </summary>
public sealed class UpgradeTests
{
    private const string Management = "0a0a0a0a-0000-4000-8000-000000000001";
    private const string Writer = "0a0a0a0a-0000-4000-8000-000000000002";

    private static readonly TimeSpan s_pace = TimeSpan.FromMilliseconds(5);

    private readonly ConcurrentDictionary<string, string> _acknowledged = new();

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Agents_are_upgraded_one_after_the_other_under_load_and_nothing_is_lost(bool isClientFirst)
    {
        string? previous = Environment.GetEnvironmentVariable("PRAETOR_PREVIOUS");
        Assert.SkipWhen(string.IsNullOrEmpty(previous), "PRAETOR_PREVIOUS is not set: run .ci/upgrade");
        await using ClusterOfProcesses cluster = await ClusterOfProcesses.StartAsync(
            program: previous, token: Management, ofClients: MeshAndLock.Settings);
        AgentProcess first = cluster.Agents[0];
        const string Policy = """{"Name": "writer", "Rules": "key_prefix \"upgrade/\" { policy = \"write\" }"}""";
        Assert.True(await first.PutAsync("/v1/acl/policy", Policy));
        Assert.True(await first.PutAsync("/v1/acl/token", $$"""{"SecretID": "{{Writer}}", "Policies": [{"Name": "writer"}]}"""));
        string old = (await ReleasesAsync(first)).Distinct().Single();
        await using MeshAndLock users = await MeshAndLock.StartAsync(cluster);
        using var ending = new CancellationTokenSource();
        Task[] writing = [.. cluster.Agents.Select((_, agent) => WriteAsync(cluster, agent, ending.Token))];

        // The leader last, as upgrades.md says, then the client agents. One that comes first has old servers.
        int leader = await cluster.LeaderAsync();
        int[] servers = [.. Enumerable.Range(0, 3).Where(server => server != leader), leader];
        int[] order = isClientFirst ? [3, .. servers, 4] : [.. servers, 3, 4];
        int[] beforeLastServer = order[..Array.IndexOf(order, leader)];
        HashSet<int> oldServers = [.. servers];
        foreach (int agent in beforeLastServer)
            await RestartAsync(agent, program: null);
        // The way back ends with the last server. One of this release has led before, so the others must read what it wrote.
        await LeadAsync(cluster, servers[0]);
        foreach (int agent in beforeLastServer.Reverse())
            await RestartAsync(agent, previous);
        foreach (int agent in order)
            await RestartAsync(agent, program: null);

        await ending.CancelAsync();
        await Task.WhenAll(writing);
        Assert.True(_acknowledged.Count > 100, $"only {_acknowledged.Count} writes");
        await AwaitEqualStatesAsync(cluster.Agents[3]);
        foreach (AgentProcess agent in cluster.Agents)
        {
            Assert.DoesNotContain("the states of the servers differ", agent.Output, StringComparison.Ordinal);
            Dictionary<string, string> stored = await StoredAsync(agent);
            Assert.DoesNotContain(_acknowledged, write => stored.GetValueOrDefault(write.Key) != write.Value);
            Assert.True(!agent.Output.Contains("[ERROR]", StringComparison.Ordinal), agent.Output);
        }

        async Task RestartAsync(int agent, string? program)
        {
            users.BeginRestart(agent);
            await cluster.Agents[agent].TerminateAsync();
            cluster.Program = program;
            cluster.Start(agent);
            if (program is null)
                oldServers.Remove(agent);
            else if (servers.Contains(agent))
                oldServers.Add(agent);
            await cluster.WaitUntilWholeAsync();
            await AssertMixedClusterWorksAsync(cluster);
            await users.AssertUndisturbedAsync();
            AgentProcess asked = cluster.Agents[agent];
            await asked.WaitAsync(async () => (await ReleasesAsync(asked)).Count(each => each == old) == oldServers.Count, "the releases");
        }
    }

    private static async Task LeadAsync(ClusterOfProcesses cluster, int server)
    {
        AgentProcess agent = cluster.Agents[server];
        string id = File.ReadAllText(Path.Combine(cluster.DataOf(server), "node-id"));
        await agent.WaitAsync(async () =>
        {
            using HttpResponseMessage asked = await agent.Http.PostAsync($"/v1/operator/raft/transfer-leader?id={id}", null);
            return await cluster.LeaderAsync() == server;
        }, "a leader of this release");
        await AssertMixedClusterWorksAsync(cluster);
    }

    /// <summary>Through each agent, rights are enforced and writes of several kinds are accepted.</summary>
    private static async Task AssertMixedClusterWorksAsync(ClusterOfProcesses cluster)
    {
        foreach (AgentProcess agent in cluster.Agents)
        {
            Assert.Equal(HttpStatusCode.Forbidden, await PutAsWriterAsync(agent, "elsewhere", "x"));
            Assert.True(await agent.PutAsync("/v1/kv/leased?ttl=1m", agent.Address));
            Assert.True(await agent.PutAsync("/v1/config", $$"""{"Kind": "service-defaults", "Name": "web-{{agent.Id}}"}"""));
            Assert.True(await agent.PutAsync("/v1/acl/token", """{"Name": "named"}"""));
        }
    }

    private static async Task AwaitEqualStatesAsync(AgentProcess agent)
    {
        async Task<JsonElement> CompareAsync() => JsonDocument.Parse(await agent.Http.GetStringAsync("/v1/operator/state")).RootElement;

        long index = (await CompareAsync()).GetProperty("Index").GetInt64();
        await agent.WaitAsync(async () => (await CompareAsync()).GetProperty("Servers").EnumerateArray().All(
            server => server.GetProperty("Status").GetString() == "equal" && server.GetProperty("Index").GetInt64() >= index), "equality");
    }

    /// <summary>The releases of the servers, as the command of this release shows them.</summary>
    private static async Task<string[]> ReleasesAsync(AgentProcess agent)
    {
        var console = new TestConsole(("CONSUL_HTTP_ADDR", $"{agent.Address}:8500"), ("CONSUL_HTTP_TOKEN", Management));
        Assert.Equal(0, await console.RunAsync("operator", "autopilot", "state"));
        return [.. console.Output.Split('\n').Where(static line => line.Contains("Praetor:", StringComparison.Ordinal))];
    }

    private static async Task<Dictionary<string, string>> StoredAsync(AgentProcess agent) =>
        JsonSerializer.Deserialize<JsonElement[]>(await agent.Http.GetStringAsync("/v1/kv/upgrade/?recurse"))!.ToDictionary(
            static entry => entry.GetProperty("Key").GetString()!,
            static entry => Encoding.UTF8.GetString(entry.GetProperty("Value").GetBytesFromBase64()));

    private static async Task<HttpStatusCode> PutAsWriterAsync(AgentProcess agent, string key, string value)
    {
        using var request = new HttpRequestMessage(HttpMethod.Put, $"/v1/kv/{key}") { Content = new StringContent(value) };
        request.Headers.Add("X-Consul-Token", Writer);
        using HttpResponseMessage answer = await agent.Http.SendAsync(request);
        return answer.StatusCode;
    }

    private async Task WriteAsync(ClusterOfProcesses cluster, int agent, CancellationToken ending)
    {
        for (int number = 0; !ending.IsCancellationRequested; number++)
        {
            string key = $"upgrade/{agent}/{number}";
            try
            {
                if (await PutAsWriterAsync(cluster.Agents[agent], key, $"{number}") == HttpStatusCode.OK)
                    _acknowledged[key] = $"{number}";
            }
            catch (Exception gone) when (gone is HttpRequestException or SocketException or IOException or OperationCanceledException)
            {
                // Its agent is being upgraded: the write may be there or not.
            }

            await Task.Delay(s_pace, CancellationToken.None);
        }
    }
}
