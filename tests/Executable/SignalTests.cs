using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using System.Runtime.InteropServices;
using Praetor.Tests.Executable.Datacenters;
using Praetor.Tests.Storage;
using Praetor.Tests.Support;

namespace Praetor.Tests.Executable;

/// <summary>Signals to a starting agent, and to commands that run in the background or as services.</summary>
[Essential]
public sealed partial class SignalTests
{
    private const int SigInt = 2;

    [Fact]
    public async Task An_agent_that_is_terminated_as_its_port_opens_ends()
    {
        string address = Loopback.FreshAddress();
        using var agent = AgentProcess.LaunchAgent(address, ["-dev", $"-bind={address}", $"-client={address}"]);
        await agent.WaitAsync(() => Task.FromResult(Enumerable.Range(0, 1000).Any(_ => Listens())), "an open port");

        Assert.Equal(1, await agent.TerminateAsync());

        // Without pauses, because the start ends a few milliseconds later.
        bool Listens() => Record.Exception(() => new TcpClient(address, 8500).Dispose()) is null;
    }

    [Fact]
    public async Task A_second_signal_ends_a_leave_also_after_SIGUSR1()
    {
        using var data = new TemporaryDirectory();
        using AgentProcess server = await AgentProcess.StartAsync(
            Path.Combine(data.Path, "server"), null, "-hcl=leave_on_terminate = true performance { leave_drain_time = \"1h\" }");
        // An agent without other members leaves at once.
        string address = Loopback.FreshAddress();
        using var client = AgentProcess.LaunchAgent(address,
            [$"-data-dir={data.Path}/client", "-node=c1", $"-bind={address}", $"-client={address}", $"-retry-join={server.Address}"]);
        await server.UntilAsync("GET health/node/c1", "serfHealth");
        Task<int> exit = server.TerminateAsync();
        await SaysAsync(server, "Gracefully shutting down", 1);
        server.AskForMetrics();
        await server.WaitAsync(() => Task.FromResult(server.Output.Contains(" UTC][", StringComparison.Ordinal)), "metrics");

        await Task.WhenAll(exit, server.InterruptAsync());

        Assert.Contains("Caught second signal", server.Output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_agent_that_a_script_has_started_in_the_background_stops_in_order_at_SIGINT()
    {
        string address = Loopback.FreshAddress();
        using var agent = AgentProcess.LaunchThrough(
            ["sh", "-c", "trap '' INT; exec \"$@\"", "sh"], address, ["-dev", $"-bind={address}", $"-client={address}"]);
        await SaysAsync(agent, "agent running!", 1);

        Assert.Equal(1, await agent.InterruptAsync());
        Assert.Contains("Caught: signal=interrupt", agent.Output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_interrupted_background_script_releases_its_lock()
    {
        using var data = new TemporaryDirectory();
        using AgentProcess agent = await AgentProcess.StartAsync(Path.Combine(data.Path, "data"));
        await agent.UntilAsync("GET health/node/n1", "serfHealth");
        string held = Path.Combine(data.Path, "held");
        // As shells do it for jobs that end in '&'.
        string script = $"trap '' INT; exec '{Repository.Program}' lock -http-addr={agent.Address}:8500 job 'touch {held}; sleep 600'";
        using Process command = Process.Start("sh", ["-c", script]);
        await agent.WaitAsync(() => Task.FromResult(File.Exists(held)), "child");
        Assert.Equal(HttpStatusCode.OK, (await agent.Http.GetAsync("/v1/kv/job/.lock")).StatusCode);

        Assert.Equal(0, Kill(command.Id, SigInt));

        using var limit = new CancellationTokenSource(TimeSpan.FromSeconds(60));
        await command.WaitForExitAsync(limit.Token);
        Assert.Equal(HttpStatusCode.NotFound, (await agent.Http.GetAsync("/v1/kv/job/.lock")).StatusCode);
    }

    [Fact]
    public async Task The_snapshot_agent_takes_new_settings_at_SIGHUP_and_keeps_the_old_ones_if_those_do_not_work()
    {
        using var data = new TemporaryDirectory();
        using AgentProcess agent = await AgentProcess.StartAsync(Path.Combine(data.Path, "data"));
        string file = Path.Combine(data.Path, "backups.hcl");
        string[] folders = [data.Path, Directory.CreateDirectory(Path.Combine(data.Path, "second")).FullName];
        void Name(string folder) => File.WriteAllText(file, $$"""snapshot_agent { local_storage { path = "{{folder}}" } }""");
        Name(folders[0]);
        using AgentProcess backups = AgentProcess.LaunchService(agent.Address, "snapshot", "agent", $"-config-file={file}");
        await SaysAsync(backups, "Obtained leadership", 1);

        File.WriteAllText(file, "{");
        backups.HangUp();
        await SaysAsync(backups, "Reload config failed", 1);
        Name(Path.Combine(data.Path, "missing"));
        backups.HangUp();
        await SaysAsync(backups, "Reload config failed", 2);
        await SaysAsync(backups, "Obtained leadership", 2);
        await agent.PutAsync("/v1/kv/a", "1");
        Name(folders[1]);
        backups.HangUp();

        await backups.WaitAsync(() => Task.FromResult(Directory.GetFiles(folders[1], "*.snap").Length > 0), "backup in the new directory");
        Assert.Equal(0, await backups.TerminateAsync());
    }

    [Fact]
    public async Task A_watch_that_runs_as_a_service_outlives_SIGHUP_and_SIGUSR1()
    {
        using var data = new TemporaryDirectory();
        using AgentProcess agent = await AgentProcess.StartAsync(Path.Combine(data.Path, "data"));
        using AgentProcess watch = AgentProcess.LaunchService(agent.Address, "watch", "-type=key", "-key=a", "echo handled");
        await SaysAsync(watch, "handled", 1);

        watch.HangUp();
        watch.AskForMetrics();
        await agent.PutAsync("/v1/kv/a", "1");

        await SaysAsync(watch, "handled", 2);
        Assert.Equal(0, await watch.TerminateAsync());
    }

    [Fact]
    public async Task A_monitor_that_runs_as_a_service_outlives_SIGHUP()
    {
        using var data = new TemporaryDirectory();
        using AgentProcess agent = await AgentProcess.StartAsync(Path.Combine(data.Path, "data"));
        using AgentProcess monitor = AgentProcess.LaunchService(agent.Address, "monitor", "-log-level=debug");
        Task ShowsAsync(string path) => monitor.WaitAsync(
            async () => await agent.PutAsync(path, "1") && monitor.Output.Contains(path, StringComparison.Ordinal), path);
        await ShowsAsync("/v1/kv/before");

        monitor.HangUp();

        await ShowsAsync("/v1/kv/after");
        Assert.Equal(0, await monitor.TerminateAsync());
    }

    [Fact]
    public async Task A_proxy_outlives_SIGHUP()
    {
        using var data = new TemporaryDirectory();
        using AgentProcess agent = await AgentProcess.StartAsync(Path.Combine(data.Path, "data"));
        using AgentProcess proxy = AgentProcess.LaunchService(
            agent.Address, "connect", "proxy", "-drain-time=0s", "-service=web", $"-upstream=db:{agent.Address}:9191");
        await proxy.WaitAsync(ListensAsync, "listener");

        proxy.HangUp();

        Assert.True(await ListensAsync());
        Assert.Equal(0, await proxy.TerminateAsync());

        async Task<bool> ListensAsync()
        {
            using var client = new TcpClient();
            Task connecting = client.ConnectAsync(agent.Address, 9191);
            await connecting.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
            // Without instances the proxy may reset a connection at once.
            return connecting.Exception?.InnerException is not SocketException { SocketErrorCode: SocketError.ConnectionRefused };
        }
    }

    private static Task SaysAsync(AgentProcess process, string text, int times) =>
        process.WaitAsync(() => Task.FromResult(process.Output.Split(text).Length > times), $"{text}, {times} times");

    [LibraryImport("libc", EntryPoint = "kill")]
    private static partial int Kill(int process, int signal);
}
