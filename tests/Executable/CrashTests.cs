using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using System.Text.Json;
using Praetor.Tests.Storage;
using Praetor.Tests.Support;

namespace Praetor.Tests.Executable;

/// <summary>What operators do to a server at night: kill it under load, and start it on what is left.</summary>
[Essential]
public sealed class CrashTests : IDisposable
{
    private readonly TemporaryDirectory _data = new();

    public void Dispose() => _data.Dispose();

    private static string Registration(int i) => $$$"""
        {"Node":"node{{{i}}}","Address":"10.0.{{{i / 250}}}.{{{i % 250}}}",
         "Service":{"Service":"web","ID":"web{{{i}}}","Port":80},
         "Check":{"CheckID":"c{{{i}}}","Status":"passing","ServiceID":"web{{{i}}}"}}
        """;

    /// <summary>Writes until the server is gone; returns what was acknowledged.</summary>
    private static async Task<(ConcurrentBag<int> Keys, ConcurrentBag<int> Nodes)> WriteUntilDeadAsync(AgentProcess agent, int acknowledgedBeforeKill)
    {
        var keys = new ConcurrentBag<int>();
        var nodes = new ConcurrentBag<int>();
        int next = 0;
        async Task WriteAsync(int writer)
        {
            try
            {
                while (true)
                {
                    int i = Interlocked.Increment(ref next);
                    if (writer % 4 == 0)
                    {
                        if (await agent.PutAsync("/v1/catalog/register", Registration(i)))
                            nodes.Add(i);
                    }
                    else if (await agent.PutAsync($"/v1/kv/k/{i}", $"value {i}"))
                    {
                        keys.Add(i);
                    }
                }
            }
            catch (Exception gone) when (gone is HttpRequestException or SocketException or IOException or TaskCanceledException)
            {
                // The server was killed: whatever was under way has an unknown fate.
            }
        }

        Task writers = Task.WhenAll(Enumerable.Range(0, 16).Select(WriteAsync));
        await agent.WaitAsync(() => Task.FromResult(keys.Count + nodes.Count >= acknowledgedBeforeKill), "enough acknowledged writes");
        agent.Kill();
        await writers;
        return (keys, nodes);
    }

    [Fact]
    public async Task Acknowledged_writes_survive_kill_9_under_load()
    {
        string address = Loopback.FreshAddress();
        var keys = new List<int>();
        var nodes = new List<int>();
        for (int round = 0; round < 2; round++)
        {
            using AgentProcess agent = await AgentProcess.StartAsync(_data.Path, address);
            (ConcurrentBag<int> ackedKeys, ConcurrentBag<int> ackedNodes) = await WriteUntilDeadAsync(agent, 1500);
            keys = [.. ackedKeys];
            nodes = [.. ackedNodes];
        }

        using AgentProcess again = await AgentProcess.StartAsync(_data.Path, address);
        using JsonDocument listed = JsonDocument.Parse(await again.Http.GetStringAsync("/v1/kv/k/?recurse"));
        Dictionary<string, string> held = listed.RootElement.EnumerateArray().ToDictionary(
            entry => entry.GetProperty("Key").GetString()!,
            entry => System.Text.Encoding.UTF8.GetString(entry.GetProperty("Value").GetBytesFromBase64()));
        Assert.All(keys, i => Assert.Equal($"value {i}", held.GetValueOrDefault($"k/{i}")));

        using JsonDocument instances = JsonDocument.Parse(await again.Http.GetStringAsync("/v1/health/service/web"));
        HashSet<string> registered = [.. instances.RootElement.EnumerateArray().Select(entry => entry.GetProperty("Node").GetProperty("Node").GetString()!)];
        Assert.All(nodes, i => Assert.Contains($"node{i}", registered));
        Assert.All(instances.RootElement.EnumerateArray(), entry => Assert.Single(entry.GetProperty("Checks").EnumerateArray()));
        using JsonDocument all = JsonDocument.Parse(await again.Http.GetStringAsync("/v1/catalog/nodes"));
        Assert.All(all.RootElement.EnumerateArray().Select(node => node.GetProperty("Node").GetString()!).Where(name => name.StartsWith("node", StringComparison.Ordinal)),
            name => Assert.Contains(name, registered));
    }

    private async Task<string> FilledAndKilledAsync(int keys)
    {
        using AgentProcess agent = await AgentProcess.StartAsync(_data.Path);
        for (int i = 0; i < keys; i++)
            Assert.True(await agent.PutAsync($"/v1/kv/k/{i}", $"value {i}"));
        agent.Kill();
        return Directory.GetFiles(Path.Combine(_data.Path, "raft", "wal"), "*.log").Single();
    }

    [Fact]
    public async Task An_incomplete_end_of_the_log_is_removed_with_a_warning()
    {
        string segment = await FilledAndKilledAsync(50);
        byte[] bytes = await File.ReadAllBytesAsync(segment);
        int end = bytes.AsSpan().LastIndexOfAnyExcept((byte)0);
        bytes.AsSpan(end - 4).Clear();
        await File.WriteAllBytesAsync(segment, bytes);

        using AgentProcess again = await AgentProcess.StartAsync(_data.Path);
        const string Warning = "log tail cut at the last good batch";
        await again.WaitAsync(() => Task.FromResult(again.Output.Contains(Warning, StringComparison.Ordinal)), Warning);
        Assert.Equal("value 10", await again.Http.GetStringAsync("/v1/kv/k/10?raw"));
    }

    [Fact]
    public async Task Damage_inside_the_log_prevents_the_start_and_names_the_file()
    {
        string segment = await FilledAndKilledAsync(50);
        byte[] bytes = await File.ReadAllBytesAsync(segment);
        int end = bytes.AsSpan().LastIndexOfAnyExcept((byte)0);
        bytes[end / 2] ^= 0x40;
        await File.WriteAllBytesAsync(segment, bytes);

        using AgentProcess again = AgentProcess.Launch(_data.Path);
        Assert.Equal(1, await again.ExitAsync());
        Assert.Contains(segment, again.Output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_second_agent_on_the_same_data_directory_is_refused()
    {
        using AgentProcess first = await AgentProcess.StartAsync(_data.Path);
        using AgentProcess second = AgentProcess.Launch(_data.Path);
        Assert.Equal(1, await second.ExitAsync());
        Assert.True(await first.PutAsync("/v1/kv/still", "here"));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Signals_stop_a_server_cleanly_with_the_documented_exit_code(bool terminate)
    {
        using AgentProcess agent = await AgentProcess.StartAsync(_data.Path);
        await agent.WaitAsync(() => Task.FromResult(agent.Output.Contains("agent running!", StringComparison.Ordinal)), "end of the start");
        Assert.Equal(1, terminate ? await agent.TerminateAsync() : await agent.InterruptAsync());
        Assert.Contains("Graceful shutdown disabled. Exiting", agent.Output, StringComparison.Ordinal);
        Assert.Contains("Exit code: code=1", agent.Output, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task The_failure_of_a_vital_task_is_reported_and_ends_the_process(bool isAgent)
    {
        string address = Loopback.FreshAddress();
        using AgentProcess agent = AgentProcess.LaunchWithFault(address, "agent", "-dev", $"-bind={address}", $"-client={address}");
        await agent.WaitAsync(() => agent.PutAsync("/v1/kv/a", "1"), "write");
        using AgentProcess? watch = isAgent ? null : AgentProcess.LaunchWithFault(address, "watch", "-type=key", "-key=a", "echo handled");
        AgentProcess failing = watch ?? agent;
        await failing.WaitAsync(() => Task.FromResult(isAgent || failing.Output.Contains("handled", StringComparison.Ordinal)), "start");

        failing.AskForMetrics();

        Assert.Equal(1, await failing.ExitAsync());
        Assert.Contains(isAgent ? "duty=planted" : "Error in the background (planted)", failing.Output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Watchers_that_have_gone_make_room_at_the_limit_of_open_files()
    {
        Assert.SkipUnless(OperatingSystem.IsLinux() && File.Exists("/usr/bin/prlimit"), "needs prlimit");
        string address = Loopback.FreshAddress();
        using AgentProcess agent = AgentProcess.LaunchThrough(["prlimit", "--nofile=256:256"], address,
            ["-dev", $"-bind={address}", $"-client={address}", "-hcl=limits { http_max_conns_per_client = -1 }"]);
        await agent.WaitAsync(() => agent.PutAsync("/v1/kv/a", "1"), "write");
        var watchers = new List<Socket>();
        try
        {
            // Each only closes its sending side, so no probe of the kernel frees its connection.
            for (int i = 0; i < 250; i++)
            {
                watchers.Add(new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp));
                await SucceedsAsync(WatchAsync(watchers[i]));
            }

            using var later = new HttpClient { BaseAddress = agent.Http.BaseAddress };
            await agent.WaitAsync(() => SucceedsAsync(later.GetStringAsync("/v1/kv/a")), "new connection");
        }
        finally
        {
            watchers.ForEach(static socket => socket.Dispose());
        }

        async Task WatchAsync(Socket socket)
        {
            await socket.ConnectAsync(IPAddress.Parse(address), 8500);
            await socket.SendAsync("GET /v1/kv/a?index=999999 HTTP/1.1\r\nHost: a\r\n\r\n"u8.ToArray());
            socket.Shutdown(SocketShutdown.Send);
        }
    }

    [Theory]
    [InlineData("true")]
    [InlineData("false")]
    public async Task Too_many_connections_stop_neither_writes_nor_snapshots_nor_later_clients(string useLoops)
    {
        Assert.SkipUnless(OperatingSystem.IsLinux() && File.Exists("/usr/bin/prlimit"), "needs prlimit");
        string address = Loopback.FreshAddress();
        using AgentProcess agent = AgentProcess.LaunchThrough(["prlimit", "--nofile=256:256"], address,
            ["-server", "-bootstrap-expect=1", $"-data-dir={_data.Path}", $"-bind={address}", $"-client={address}",
                "-hcl=raft_snapshot_threshold = 100", "-hcl=raft_snapshot_interval = \"1s\"",
                $"-hcl=http_config {{ use_event_loops = {useLoops} }}"]);
        await agent.WaitAsync(async () => (await agent.Http.GetStringAsync("/v1/status/leader")).Contains(':', StringComparison.Ordinal), "a leader");
        var idle = new List<Socket>();
        try
        {
            for (int i = 0; i < 300; i++)
            {
                var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
                idle.Add(socket);
                // The bound of one client is lower.
                socket.Bind(new IPEndPoint(new IPAddress([127, 0, 0, (byte)(1 + (i % 3))]), 0));
                await SucceedsAsync(socket.ConnectAsync(IPAddress.Parse(address), 8500));
            }

            await agent.WaitAsync(() => Task.FromResult(agent.Output.Contains("too many open files", StringComparison.Ordinal)), "refused connection");
            for (int i = 0; i < 300; i++)
                Assert.True(await agent.PutAsync($"/v1/kv/k/{i}", "v"), agent.Output);
            await agent.WaitAsync(() => Task.FromResult(agent.Output.Contains("snapshot complete up to", StringComparison.Ordinal)), "snapshot");
        }
        finally
        {
            idle.ForEach(static socket => socket.Dispose());
        }

        using var later = new HttpClient { BaseAddress = agent.Http.BaseAddress };
        await agent.WaitAsync(() => SucceedsAsync(later.GetStringAsync("/v1/status/leader")), "new connection");
        Assert.Equal(300, (await later.GetStringAsync("/v1/kv/k/?keys")).Split(',').Length);
    }

    /// <summary>The reset of a refused connection can arrive before the client has learnt that it was connected.</summary>
    private static async Task<bool> SucceedsAsync(Task attempt)
    {
        try
        {
            await attempt;
            return true;
        }
        catch (SocketException)
        {
            return false;
        }
    }
}
