using System.Net.Sockets;
using System.Text.Json;
using Praetor.Tests.Storage;
using Praetor.Tests.Support;

namespace Praetor.Tests.Host;

/// <summary>What a reload changes (config 4), asked for or by itself.</summary>
public sealed class ReloadTests : IDisposable
{
    private readonly TemporaryDirectory _files = new();
    private readonly LogLines _log = new();
    private readonly string _address = Loopback.FreshAddress();

    public void Dispose()
    {
        _files.Dispose();
        _log.Dispose();
    }

    private string ConfigPath => Path.Combine(_files.Path, "agent.hcl");

    [Fact]
    public async Task A_reload_changes_the_snapshot_threshold()
    {
        await using HostedAgent agent = await StartAsync("");
        string snapshots = Path.Combine(_files.Path, "data", "raft", "snapshots");
        await WriteKeysAsync(agent);
        Assert.Empty(Directory.GetFileSystemEntries(snapshots));

        await ReloadAsync(agent, "raft_snapshot_threshold = 5, raft_snapshot_interval = \"1ms\"");
        await WriteKeysAsync(agent);

        await agent.UntilAsync(() => Task.FromResult(Directory.GetFileSystemEntries(snapshots).Length > 0), "a snapshot");
    }

    [Fact]
    public async Task A_reload_changes_node_meta_metric_filters_and_the_log_level()
    {
        await using HostedAgent agent = await StartAsync("node_meta { a = \"1\" }");
        await agent.UntilBodyAsync("/v1/catalog/nodes", "\"a\":\"1\"");

        await ReloadAsync(agent, """node_meta { a = "2" }, telemetry { prefix_filter = ["-consul.kvs"] }""");
        await agent.UntilBodyAsync("/v1/catalog/nodes", "\"a\":\"2\"");
        long before = await CountOfAsync(agent);
        await WriteKeysAsync(agent);
        Assert.Equal(before, await CountOfAsync(agent));

        await ReloadAsync(agent, """node_meta { a = "2" }""");
        await WriteKeysAsync(agent);
        Assert.True(await CountOfAsync(agent) > before, "kvs.apply is measured again");
    }

    [Fact]
    public async Task After_a_reload_the_agent_shows_the_configuration_in_effect()
    {
        await using HostedAgent agent = await StartAsync("""node_meta { a = "1" }, max_query_time = "1m", limits { rpc_max_burst = 5 }""");
        string before = (await agent.JsonAsync("/v1/agent/self")).GetProperty("DebugConfig").GetRawText();

        await ReloadAsync(agent, """
            log_level = "trace", node_meta { b = "2" }, recursors = ["127.0.0.1:1"], limits { rpc_max_burst = 7 }
            max_query_time = "2m", ports { https = 8444 }, disable_coordinates = true
            """);

        JsonElement after = (await agent.JsonAsync("/v1/agent/self")).GetProperty("DebugConfig");
        IEnumerable<string> changed = JsonSerializer.Deserialize<JsonElement>(before).EnumerateObject()
            .Where(field => !JsonElement.DeepEquals(field.Value, after.GetProperty(field.Name))).Select(static field => field.Name);
        Assert.Equal(["DNSRecursors", "Logging", "NodeMeta", "RPCMaxBurst"], changed);
        Assert.Equal("""{"b":"2"}""", after.GetProperty("NodeMeta").GetRawText());
        Assert.Equal("trace", after.GetProperty("Logging").GetProperty("LogLevel").GetString());
    }

    [Fact]
    public async Task A_reload_changes_the_connection_limit()
    {
        await using HostedAgent agent = await StartAsync("");
        await ReloadAsync(agent, "limits { http_max_conns_per_client = 1 }");

        using var first = new TcpClient();
        await first.ConnectAsync(_address, 8500, TestContext.Current.CancellationToken);
        using var second = new TcpClient();
        await second.ConnectAsync(_address, 8500, TestContext.Current.CancellationToken);
        using var reader = new StreamReader(second.GetStream());
        Assert.Equal("HTTP/1.1 429 Too Many Requests", await reader.ReadLineAsync(TestContext.Current.CancellationToken));
    }

    [Fact]
    public async Task A_reload_changes_the_timing_of_consensus_without_interruption()
    {
        await using HostedAgent agent = await StartAsync("performance { raft_multiplier = 1 }");
        await ReloadAsync(agent, "performance { raft_multiplier = 10 }");
        await WriteKeysAsync(agent);
        Assert.Equal(200, (await agent.GetAsync("/v1/kv/k0?consistent")).Status);
    }

    [Fact]
    public async Task Changed_files_are_reloaded_automatically_and_invalid_ones_are_ignored()
    {
        await using HostedAgent agent = await StartAsync("auto_reload_config = true");
        await WriteAsync("auto_reload_config = true, service { name = \"web\" }");
        await agent.UntilAsync(async () => await HasServiceAsync(agent, "web"), "the service");

        await WriteAsync("service {");
        await agent.UntilAsync(
            () => Task.FromResult(_log.All.Any(static line => line.Contains("error reloading configuration", StringComparison.Ordinal))),
            "refusal of the file");
        Assert.True(await HasServiceAsync(agent, "web"));

        await WriteAsync("service { name = \"db\" }");
        await agent.UntilAsync(async () => await HasServiceAsync(agent, "db") && !await HasServiceAsync(agent, "web"), "the other service");
    }

    private async Task<HostedAgent> StartAsync(string settings)
    {
        await WriteAsync(settings);
        HostedAgent agent = await HostedAgent.StartAsync(TimeProvider.System, _log, "alone", _address, isServer: true, [$$"""
            node_name = "alone", bind_addr = "{{_address}}", client_addr = "{{_address}}", server = true, bootstrap = true, data_dir = "{{Path.Combine(_files.Path, "data")}}"
            telemetry { prometheus_retention_time = "1h" }
            """], ConfigPath);
        await agent.UntilAsync(async () => (await agent.SendAsync("PUT", "/v1/kv/ready", "x")).Status == 200, "leader");
        return agent;
    }

    private Task WriteAsync(string settings) => File.WriteAllTextAsync(ConfigPath, settings, TestContext.Current.CancellationToken);

    private async Task ReloadAsync(HostedAgent agent, string settings)
    {
        await WriteAsync(settings);
        Reply answer = await agent.SendAsync("PUT", "/v1/agent/reload", "");
        Assert.Equal((200, ""), (answer.Status, answer.Body));
    }

    private static async Task WriteKeysAsync(HostedAgent agent)
    {
        for (int i = 0; i < 20; i++)
            Assert.Equal(200, (await agent.SendAsync("PUT", $"/v1/kv/k{i}", "x")).Status);
    }

    private static async Task<bool> HasServiceAsync(HostedAgent agent, string name) => (await agent.JsonAsync("/v1/agent/services")).TryGetProperty(name, out _);

    /// <summary>How often writing a key was measured since the start. Without a retention, the count would end every ten seconds.</summary>
    private static Task<long> CountOfAsync(HostedAgent agent) =>
        Task.FromResult(agent.Host.Metrics.Accumulated().Where(static series => series.Name == "kvs.apply").Sum(static series => series.Total.Count));
}
