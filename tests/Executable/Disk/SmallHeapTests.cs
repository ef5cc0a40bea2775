using System.Globalization;
using System.Net;
using System.Net.Sockets;
using System.Text.Json;

namespace Praetor.Tests.Executable.Disk;

/// <summary>A real follower whose heap holds the state once, but not twice.</summary>
public sealed class SmallHeapTests
{
    private const string Token = "0b0c6d1e-5f0a-4c57-8a53-2f6d0e7b9c41";
    private const string Settings = "-hcl=autopilot { min_quorum = 3 } acl { tokens { default = \"" + Token + "\" } } "
        + "raft_snapshot_threshold = 300 raft_snapshot_interval = \"1ms\" raft_trailing_logs = 40";

    [Fact]
    public async Task A_follower_that_has_served_reads_loads_the_snapshot_of_its_leader()
    {
        await using ClusterOfProcesses cluster = await ClusterOfProcesses.StartAsync(token: Token, settings: Settings);
        int first = await cluster.LeaderAsync(), number = (first + 1) % 3;
        AgentProcess[] others = [cluster.Agents[first], cluster.Agents[(first + 2) % 3]];
        for (int key = 0; key < 12_500; key += 50)
            await others[0].WaitAsync(() => others[0].PutAsync("/v1/txn", LongKeys(key)), "an accepted transaction");
        await WriteUntilSnapshotAsync([others[0], cluster.Agents[number]]);
        cluster.Agents[number].Kill();
        cluster.Start(number, ("DOTNET_GCHeapHardLimit", "6000000"));
        AgentProcess follower = cluster.Agents[number];
        await UntilKeyAsync(others[0], follower, "filled");
        await AskDnsAsync(follower);

        // The kill may still show as a failure. The next wait would then end at once, while the leader keeps its log for the follower.
        await others[0].WaitAsync(async () => await ClusterOfProcesses.AliveAsync(others[0]) == cluster.Agents.Length, "all members alive");
        follower.Pause();
        await others[0].WaitAsync(async () => await ClusterOfProcesses.AliveAsync(others[0]) < cluster.Agents.Length, "a failed member");
        // Eight appends wait in the follower's socket. If they were longer than the trailing log, it would not need the snapshot.
        for (int i = 0; i < 10; i++)
            await others[0].WaitAsync(() => others[0].PutAsync("/v1/kv/tick", $"{i}"), "an accepted write");
        await WriteUntilSnapshotAsync(others);
        follower.Resume();

        await UntilKeyAsync(others[0], follower, "last");
        await follower.WaitAsync(
            () => Task.FromResult(follower.Output.Contains("the old state is released", StringComparison.Ordinal)), "its release");
        Assert.DoesNotContain("still holds the old state", follower.Output, StringComparison.Ordinal);
    }

    /// <summary>Writes until each server has a snapshot well beyond the present end of the log.</summary>
    private static async Task WriteUntilSnapshotAsync(AgentProcess[] servers)
    {
        long wanted = await StatAsync(servers[0], "last_log_index") + 100;
        foreach (AgentProcess server in servers)
        {
            await server.WaitAsync(async () =>
            {
                if (await StatAsync(server, "last_snapshot_index") > wanted)
                    return true;
                await Task.WhenAll(Enumerable.Range(0, 20).Select(_ => servers[0].PutAsync("/v1/kv/tick", "v")));
                return false;
            }, "a snapshot");
        }
    }

    private static async Task<long> StatAsync(AgentProcess server, string name)
    {
        using var self = JsonDocument.Parse(await server.Http.GetStringAsync("/v1/agent/self"));
        JsonElement raft = self.RootElement.GetProperty("Stats").GetProperty("raft");
        return long.Parse(raft.GetProperty(name).GetString()!, CultureInfo.InvariantCulture);
    }

    private static string LongKeys(int first) => JsonSerializer.Serialize(Enumerable.Range(first, 50)
        .Select(static i => new { KV = new { Verb = "set", Key = $"{i:d8}{new string('k', 2000)}", Value = "eA==" } }));

    private static async Task UntilKeyAsync(AgentProcess writer, AgentProcess reader, string key)
    {
        await writer.WaitAsync(() => writer.PutAsync($"/v1/kv/{key}", "v"), "an accepted write");
        await reader.WaitAsync(async () => (await reader.Http.GetAsync($"/v1/kv/{key}?stale")).IsSuccessStatusCode, $"the key {key}");
    }

    /// <summary>Asks for the address of consul.service.consul. DNS must not hold the state afterwards.</summary>
    private static async Task AskDnsAsync(AgentProcess agent)
    {
        using var socket = new Socket(AddressFamily.InterNetwork, SocketType.Dgram, ProtocolType.Udp);
        await socket.ConnectAsync(IPAddress.Parse(agent.Address), 8600);
        await socket.SendAsync("\0\u0001\0\0\0\u0001\0\0\0\0\0\0\u0006consul\aservice\u0006consul\0\0\u0001\0\u0001"u8.ToArray());
        await socket.ReceiveAsync(new byte[512]).WaitAsync(TimeSpan.FromMinutes(1));
    }
}
