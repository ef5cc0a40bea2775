using System.Text.Json;
using Praetor.Tests.Storage;

namespace Praetor.Tests.Executable.Disk;

/// <summary>Three real servers with access control, whose disks come back with less than they had.</summary>
public sealed class DamagedDiskTests
{
    private const string Token = "7f3c1c52-6a0e-4d59-9d0b-0c6f1f0a8e11";
    private const string LostData = "a part of its Raft log or its vote was gone";
    private const string KeepsVoters = "-hcl=autopilot { min_quorum = 3 }";
    private const string Settings = KeepsVoters + " raft_snapshot_threshold = 20 raft_snapshot_interval = \"1ms\" raft_trailing_logs = 5";

    private readonly List<string> _written = [];

    [Theory]
    [InlineData("a lost tail")]
    [InlineData("an earlier copy")]
    [InlineData("an emptied directory")]
    [InlineData("a damaged snapshot")]
    public async Task Each_server_in_turn_heals_loses_no_write_and_is_a_finding(string fault)
    {
        await using ClusterOfProcesses cluster = await ClusterOfProcesses.StartAsync(token: Token, settings: Settings);
        string finding = fault == "a damaged snapshot" ? "one of its snapshots" : LostData;
        for (int server = 0; server < 3; server++)
        {
            string raft = RaftOf(cluster, server), copy = raft + ".copy";
            await WriteAsync(cluster, 25);
            if (fault == "an earlier copy")
                await CopyWhileStoppedAsync(cluster, server, copy);
            await WriteAsync(cluster, 3);
            await UntilHealthyAsync(cluster, server);
            Assert.DoesNotContain(ClusterOfProcesses.NameOf(server), await DamagedAsync(cluster.Agents[3], finding));
            if (fault == "a damaged snapshot")
                await UntilSnapshotAsync(cluster, server);
            await cluster.Agents[3].WaitAsync(() => HaveAllAcknowledgedAsync(cluster.Agents[3]), "equal logs");
            string term = await TermAsync(cluster.Agents[server]);

            cluster.Agents[server].Kill();
            if (fault == "a lost tail")
                FlipLastByte(Newest(raft, "wal", "*.log"));
            else if (fault == "a damaged snapshot")
                FlipLastByte(Newest(raft, "snapshots", "*.snapshot"));
            else
                Directory.Delete(raft, recursive: true);
            if (fault == "an earlier copy")
                Directory.Move(copy, raft);
            cluster.Start(server);

            await UntilHealthyAsync(cluster, server);
            // Only the leader that it had answered can tell an earlier copy from a server that was down.
            if (fault != "an earlier copy" || await TermAsync(cluster.Agents[server]) == term)
                await UntilDamagedAsync(cluster.Agents[3], ClusterOfProcesses.NameOf(server), finding);
        }
    }

    [Fact]
    public async Task A_single_server_that_has_dropped_its_last_write_is_a_finding()
    {
        using var data = new TemporaryDirectory();
        using AgentProcess before = await AgentProcess.StartAsync(data.Path);
        await before.WaitAsync(() => before.PutAsync("/v1/kv/last", "v"), "an accepted write");
        before.Kill();
        FlipLastByte(Newest(Path.Combine(data.Path, "raft"), "wal", "*.log"));

        using AgentProcess after = await AgentProcess.StartAsync(data.Path, before.Address);

        await UntilDamagedAsync(after, "n1", "an acknowledged write may be lost");
    }

    [Fact]
    public async Task A_server_that_returns_with_a_new_id_never_votes_beside_its_old_one()
    {
        await using ClusterOfProcesses cluster =
            await ClusterOfProcesses.StartAsync(settings: "-hcl=autopilot { min_quorum = 3, server_stabilization_time = \"1s\" }");
        AgentProcess client = cluster.Agents[3];
        int emptied = (await cluster.LeaderAsync() + 1) % 3;
        string oldId = (await File.ReadAllTextAsync(Path.Combine(cluster.DataOf(emptied), "node-id"))).Trim();
        cluster.Agents[emptied].Kill();
        Directory.Delete(cluster.DataOf(emptied), recursive: true);

        cluster.Start(emptied);

        await client.WaitAsync(async () =>
        {
            using var answer = JsonDocument.Parse(await client.Http.GetStringAsync("/v1/operator/raft/configuration"));
            string?[] voters = [.. answer.RootElement.GetProperty("Servers").EnumerateArray()
                .Where(static server => server.GetProperty("Voter").GetBoolean())
                .Select(static server => server.GetProperty("ID").GetString())];
            Assert.InRange(voters.Length, 2, 3);
            return voters.Length == 3 && !voters.Contains(oldId);
        }, "three voters without the old id");
        Assert.Empty(await DamagedAsync(client, LostData));
    }

    [Theory]
    [InlineData("an emptied directory")]
    [InlineData("a lost tail")]
    public async Task A_server_that_lost_a_write_does_not_elect_one_that_never_had_it(string fault)
    {
        await using ClusterOfProcesses cluster = await ClusterOfProcesses.StartAsync(token: Token, settings: KeepsVoters);
        await UntilHealthyAsync(cluster, 0);
        int leader = await cluster.LeaderAsync(), damaged = (leader + 1) % 3, behind = (leader + 2) % 3;
        cluster.Agents[behind].Kill();
        await WriteAsync(cluster, 1);
        cluster.Agents[leader].Kill();
        cluster.Agents[damaged].Kill();
        if (fault == "a lost tail")
            FlipLastByte(Newest(RaftOf(cluster, damaged), "wal", "*.log"));
        else
            Directory.Delete(RaftOf(cluster, damaged), recursive: true);

        cluster.Start(damaged);
        cluster.Start(behind);

        AgentProcess asked = cluster.Agents[behind];
        await asked.WaitAsync(() => Task.FromResult(asked.Output.Contains("no leader for", StringComparison.Ordinal)), "an outage");
        await asked.WaitAsync(async () => (await QuorumFindingsAsync(asked)).Contains("Lost data", StringComparison.Ordinal), "a finding");
        cluster.Start(leader);
        await UntilHealthyAsync(cluster, damaged);
    }

    [Fact]
    public async Task A_leader_replaces_its_damaged_snapshot_for_a_follower_that_needs_it()
    {
        await using ClusterOfProcesses cluster = await ClusterOfProcesses.StartAsync(token: Token, settings: Settings);
        await UntilHealthyAsync(cluster, 0);
        int leader = await cluster.LeaderAsync(), follower = (leader + 1) % 3;
        cluster.Agents[follower].Kill();
        await WriteAsync(cluster, 60);
        await UntilSnapshotAsync(cluster, leader);

        FlipLastByte(Newest(RaftOf(cluster, leader), "snapshots", "*.snapshot"));
        cluster.Start(follower);

        await UntilHealthyAsync(cluster, follower);
    }

    [Fact]
    public async Task A_server_with_a_short_segment_refuses_to_start_and_its_remedy_works()
    {
        await using ClusterOfProcesses cluster = await ClusterOfProcesses.StartAsync(token: Token, settings: Settings);
        await WriteAsync(cluster, 5);
        await UntilHealthyAsync(cluster, 1);
        cluster.Agents[1].Kill();
        string raft = RaftOf(cluster, 1), segment = Newest(raft, "wal", "*.log");
        using (FileStream file = File.OpenWrite(segment))
            file.SetLength(100);

        cluster.Start(1);

        Assert.Equal(1, await cluster.Agents[1].ExitAsync());
        Assert.Contains($"log segment {segment} is damaged: it has 100 of", cluster.Agents[1].Output, StringComparison.Ordinal);
        Assert.Contains($"move {raft} away", cluster.Agents[1].Output, StringComparison.Ordinal);
        Directory.Move(raft, raft + ".damaged");
        cluster.Start(1);
        await UntilHealthyAsync(cluster, 1);
    }

    private static string RaftOf(ClusterOfProcesses cluster, int server) => Path.Combine(cluster.DataOf(server), "raft");

    private static Task UntilSnapshotAsync(ClusterOfProcesses cluster, int server) => cluster.Agents[server].WaitAsync(
        () => Task.FromResult(Directory.GetFiles(Path.Combine(RaftOf(cluster, server), "snapshots"), "*.snapshot").Length > 0), "snapshot");

    private static string Newest(string raft, string folder, string pattern) =>
        Directory.GetFiles(Path.Combine(raft, folder), pattern).Max(StringComparer.Ordinal)!;

    /// <summary>The server returns as a follower, because another one accepts a write meanwhile.</summary>
    private async Task CopyWhileStoppedAsync(ClusterOfProcesses cluster, int server, string copy)
    {
        string raft = RaftOf(cluster, server);
        cluster.Agents[server].Kill();
        foreach (string folder in (string[])["wal", "snapshots"])
        {
            Directory.CreateDirectory(Path.Combine(copy, folder));
            foreach (string file in Directory.GetFiles(Path.Combine(raft, folder)))
                File.Copy(file, Path.Combine(copy, folder, Path.GetFileName(file)));
        }

        await WriteAsync(cluster, 1);
        cluster.Start(server);
    }

    /// <summary>Changes the last byte that is not zero, and leaves it so.</summary>
    private static void FlipLastByte(string path)
    {
        using var file = new FileStream(path, FileMode.Open, FileAccess.ReadWrite, FileShare.ReadWrite | FileShare.Delete);
        byte[] bytes = new byte[Math.Min(file.Length, 1 << 20)];
        file.ReadExactly(bytes);
        file.Position = bytes.AsSpan().LastIndexOfAnyExcept((byte)0);
        file.WriteByte((byte)((bytes[file.Position] % 255) + 1));
    }

    private static async Task<string> QuorumFindingsAsync(AgentProcess agent)
    {
        using var answer = JsonDocument.Parse(await agent.Http.GetStringAsync("/v1/operator/doctor"));
        return string.Join('\n', answer.RootElement.GetProperty("Findings").EnumerateArray()
            .Where(static finding => finding.GetProperty("Topic").GetString() == "quorum")
            .Select(static finding => finding.GetProperty("Text").GetString()));
    }

    /// <summary>The nodes of the finding that has this text.</summary>
    private static async Task<string?[]> DamagedAsync(AgentProcess agent, string text)
    {
        using var answer = JsonDocument.Parse(await agent.Http.GetStringAsync("/v1/operator/doctor"));
        return [.. answer.RootElement.GetProperty("Findings").EnumerateArray()
            .Where(finding => finding.GetProperty("Text").GetString()!.Contains(text, StringComparison.Ordinal))
            .SelectMany(static finding => finding.GetProperty("Nodes").EnumerateArray().Select(static node => node.GetString()))];
    }

    private static Task UntilDamagedAsync(AgentProcess asked, string node, string text) =>
        asked.WaitAsync(async () => (await DamagedAsync(asked, text)).Contains(node), $"finding \"{text}\" about {node}");

    private static async Task<string> TermAsync(AgentProcess server)
    {
        using var self = JsonDocument.Parse(await server.Http.GetStringAsync("/v1/agent/self"));
        return self.RootElement.GetProperty("Stats").GetProperty("raft").GetProperty("term").GetString()!;
    }

    /// <summary>A follower applies entries before it has synced them. It can only lose what it has acknowledged.</summary>
    private static async Task<bool> HaveAllAcknowledgedAsync(AgentProcess client)
    {
        using var health = JsonDocument.Parse(await client.Http.GetStringAsync("/v1/operator/autopilot/health"));
        return health.RootElement.GetProperty("Servers").EnumerateArray()
            .Select(static server => server.GetProperty("LastIndex").GetInt64()).Distinct().Count() == 1;
    }

    private async Task WriteAsync(ClusterOfProcesses cluster, int count)
    {
        AgentProcess client = cluster.Agents[3];
        for (int i = 0; i < count; i++)
        {
            string key = $"kept/{_written.Count:d4}";
            await client.WaitAsync(() => client.PutAsync($"/v1/kv/{key}", "v"), "an accepted write");
            _written.Add(key);
        }
    }

    /// <summary>Waits until the server itself has every acknowledged key, and autopilot and the doctor are content.</summary>
    private async Task UntilHealthyAsync(ClusterOfProcesses cluster, int server)
    {
        AgentProcess agent = cluster.Agents[server], client = cluster.Agents[3];
        await WriteAsync(cluster, 1);
        string expected = JsonSerializer.Serialize(_written);
        await agent.WaitAsync(async () => (await agent.Http.GetStringAsync("/v1/kv/kept/?keys&stale")).Trim() == expected, "all keys");
        await client.WaitAsync(async () => await QuorumFindingsAsync(client) == "", "no finding about the quorum");
        await client.WaitAsync(async () => (await client.Http.GetStringAsync("/v1/operator/autopilot/health"))
            .Contains("\"FailureTolerance\":1", StringComparison.Ordinal), "a failure tolerance of 1");
    }
}
