using System.Globalization;
using System.Text.Json;
using Praetor.Runtime.Backups;
using Praetor.Tests.Host.Acl;
using Praetor.Tests.Storage;
using Praetor.Tests.Support;

namespace Praetor.Tests.Host.Backups;

/// <summary>Backups of whole clusters, by the leader (config 5.14) and by <c>snapshot agent</c> (cli 12.2).</summary>
public sealed class ScheduledBackupTests : IDisposable
{
    private const string Metrics = """{"telemetry": {"prometheus_retention_time": "1h", "disable_hostname": true}}""";

    private readonly TemporaryDirectory _folder = new();

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task A_new_leader_counts_the_backup_of_the_one_before()
    {
        var time = new ShiftedTime();
        await using AgentCluster cluster = await AgentCluster.StartAsync(servers: 1, settings: Metrics, time: time);
        // The gauge of a server that knows of no backup counts from its start, so the second one starts later.
        HostedAgent first = await cluster.RestartAloneAsync(Stanza("s1"));
        await first.UntilAsync(() => Task.FromResult(Archives("*.snap").Length == 1), "first backup");
        time.Advance(TimeSpan.FromMinutes(30));
        HostedAgent second = await cluster.AddAsync(isServer: true, settings: Stanza("s2"));

        await first.UntilAsync(async () => await TransferAsync(first) || await cluster.LeaderAsync() == second, "new leader");
        await second.UntilAsync(async () => await GaugeAsync(second, "age") >= 1800, "age of the first backup");

        Assert.Single(Archives("*"));
    }

    [Fact]
    public async Task Servers_that_start_empty_leave_the_last_good_archive_plain_to_see()
    {
        await using (AgentCluster lost = AgentCluster.Empty())
        {
            HostedAgent old = await lost.AddAsync(isServer: true, expect: 1, Stanza("s1", "1s"));
            await old.UntilAsync(async () => (await old.SendAsync("PUT", "/v1/kv/color", "red")).Status == 200, "write");
            long written = BackupFile.IdOf(DateTimeOffset.UtcNow);
            await old.UntilAsync(() => Task.FromResult(Archives("*.snap").Any(path => IdOf(path) > written)), "backup");
        }

        string good = Archives("*.snap")[^1];
        await using AgentCluster cluster = AgentCluster.Empty();
        HostedAgent server = await cluster.AddAsync(isServer: true, expect: 1, Stanza("s1", "1s"));
        await server.UntilAsync(() => Task.FromResult(Archives("*.unrestored").Length > 0), "backup of the empty state");
        Assert.Equal(good, Archives("*.snap")[^1]);

        Assert.Equal(0, (await server.RunAsync("snapshot", "restore", good)).Code);
        await server.UntilAsync(() => Task.FromResult(Archives("*.snap")[^1] != good), "backup of the restored state");
        Assert.Equal(("red", true), ((await server.GetAsync("/v1/kv/color?raw")).Body, File.Exists(good)));
    }

    [Feature("backups")]
    [Fact]
    public async Task A_cluster_that_is_only_used_for_discovery_has_good_backups()
    {
        const string Entry = """{"config_entries": {"bootstrap": [{"kind": "proxy-defaults", "name": "global"}]}}""";
        await using AgentCluster cluster = AgentCluster.Empty();
        HostedAgent server = await cluster.AddAsync(isServer: true, expect: 1, Stanza("s1", "1s"), more: Entry);
        await server.UntilBodyAsync("/v1/config/proxy-defaults", "global");
        await server.SendAsync("PUT", "/v1/agent/service/register", """{"Name": "web"}""");
        await server.UntilBodyAsync("/v1/catalog/services", "web");
        long synced = BackupFile.IdOf(DateTimeOffset.UtcNow);

        await server.UntilAsync(() => Task.FromResult(Archives("*.snap").Any(path => IdOf(path) > synced)), "backup");

        Assert.Empty(Archives("*.unrestored"));
    }

    [Fact]
    public async Task A_snapshot_agent_with_few_rights_saves_through_a_client_agent_and_the_servers_know_of_it()
    {
        const string acl = """
            {"acl": {"enabled": true, "default_policy": "deny", "tokens": {"initial_management": "root", "agent": "root"}}}
            """;
        await using AgentCluster cluster = AgentCluster.Empty();
        HostedAgent server = await cluster.AddAsync(isServer: true, expect: 1, acl, more: Metrics);
        HostedAgent client = await cluster.AddAsync(isServer: false, settings: acl);
        await client.UntilBodyAsync("/v1/health/node/c1?token=root", "Agent alive and reachable");
        const string rules = """
            acl = "write"
            key "consul-snapshot/lock" { policy = "write" }
            session "c1" { policy = "write" }
            service "consul-snapshot" { policy = "write" }
            """;
        string token = Guid.NewGuid().ToString();
        await server.SendAsync("PUT", "/v1/acl/policy?token=root", JsonSerializer.Serialize(new { Name = "backups", Rules = rules }));
        await server.SendAsync("PUT", "/v1/acl/token?token=root", $$"""{"SecretID": "{{token}}", "Policies": [{"Name": "backups"}]}""");
        string file = Path.Join(_folder.Path, "agent.json");
        var keys = new { token, datacenter = "dc1", local_storage = new { path = "overruled" } };
        string stanza = JsonSerializer.Serialize(new { snapshot_agent = keys });
        await File.WriteAllTextAsync(file, stanza, TestContext.Current.CancellationToken);
        Assert.Equal(double.NaN, await GaugeAsync(server, "age"));

        using var stop = new CancellationTokenSource();
        var running = client.RunUntilAsync(stop.Token, "snapshot", "agent", $"-config-file={file}", $"-local-path={_folder.Path}");
        await server.UntilAsync(() => Task.FromResult(running.IsCompleted || Archives("*.snap").Length == 1), "backup");
        await server.UntilBodyAsync("/v1/health/checks/consul-snapshot?token=root", $"last={IdOf(Archives("*.snap")[0])}");
        Assert.Equal(3600, await GaugeAsync(server, "interval"));
        await stop.CancelAsync();

        (int code, string output, _) = await running;
        Assert.Equal((0, false), (code, output.Contains(token, StringComparison.Ordinal)));
        Assert.Equal("{}", (await client.GetAsync("/v1/agent/services?token=root")).Body.Trim());
    }

    [Fact]
    public async Task The_interval_zero_takes_one_backup_and_tells_by_its_exit_code_whether_it_could()
    {
        await using GuardedAgent agent = await GuardedAgent.StartAsync();
        string[] words = ["snapshot", "agent", "-interval=0", $"-local-path={_folder.Path}"];

        (int code, _, string error) = await agent.Server.RunAsync(words);
        Assert.Equal((1, 0), (code, Archives("*").Length));
        Assert.Contains("Permission denied", error, StringComparison.Ordinal);

        Assert.Equal((0, 1), ((await agent.Server.RunAsync([.. words, "-token=root"])).Code, Archives("*").Length));
    }

    private static long IdOf(string path) => long.Parse(Path.GetFileName(path)[7..26], CultureInfo.InvariantCulture);

    private static async Task<bool> TransferAsync(HostedAgent leader) =>
        (await leader.SendAsync("POST", "/v1/operator/raft/transfer-leader")).Status == 200;

    private static async Task<double> GaugeAsync(HostedAgent server, string name)
    {
        string[] lines = (await server.GetAsync("/v1/agent/metrics?format=prometheus&token=root")).Body.Split('\n');
        return double.Parse(lines.Single(line => line.StartsWith($"consul_backup_{name} ", StringComparison.Ordinal)).Split(' ')[1],
            CultureInfo.InvariantCulture);
    }

    private string Stanza(string server, string interval = "1h") => JsonSerializer.Serialize(new
    {
        // The archives of a server that seems to have failed would not count.
        gossip_lan = new { suspicion_mult = 1000 },
        snapshot_agent = new
        {
            snapshot = new { interval, retain = 1 },
            local_storage = new { path = Directory.CreateDirectory(Path.Join(_folder.Path, server)).FullName },
        },
    });

    private string[] Archives(string pattern) =>
        [.. Directory.GetFiles(_folder.Path, "consul-" + pattern, SearchOption.AllDirectories).OrderBy(IdOf)];
}
