using System.Net;
using System.Net.Sockets;
using System.Text.Json;
using Praetor.Tests.Storage;
using Praetor.Tests.Support;

namespace Praetor.Tests.Executable;

/// <summary>What operators and their tools do to a server by day: wait for its lines, reload it, make it leave.</summary>
public sealed class OperatorTests : IDisposable
{
    private readonly TemporaryDirectory _data = new();

    public void Dispose() => _data.Dispose();

    private string Data => Path.Combine(_data.Path, "data");

    private string WriteConfig(string json)
    {
        string path = Path.Combine(_data.Path, "extra.json");
        File.WriteAllText(path, json);
        return path;
    }

    private static Task<bool> SaysAsync(AgentProcess agent, string line) => Task.FromResult(agent.Output.Contains(line, StringComparison.Ordinal));

    [Theory]
    [InlineData("agent: Consul agent running!")]
    [InlineData("agent.server: New leader elected: payload=n1")]
    [InlineData("agent.server: cluster leadership acquired")]
    [InlineData("agent: Synced node info")]
    [InlineData("agent: Starting server: address={0}:8500 network=tcp protocol=http")]
    [InlineData("agent.dns: Started DNS server: address={0}:8600 network=udp")]
    public async Task A_starting_server_logs_the_lines_that_tools_wait_for(string line)
    {
        using AgentProcess agent = await AgentProcess.StartAsync(Data);

        await agent.WaitAsync(() => SaysAsync(agent, line.Replace("{0}", agent.Address, StringComparison.Ordinal)), line);
    }

    [Fact]
    public async Task SIGHUP_applies_new_services_and_the_new_log_level()
    {
        string config = WriteConfig("""{"service":{"name":"web"},"log_level":"info"}""");
        using AgentProcess agent = await AgentProcess.StartAsync(Data, null, "-config-file=" + config);
        await agent.WaitAsync(async () => (await agent.Http.GetStringAsync("/v1/catalog/services")).Contains("\"web\"", StringComparison.Ordinal), "service of the file");

        WriteConfig("""{"service":{"name":"api"},"log_level":"debug"}""");
        await agent.WaitAsync(() => SaysAsync(agent, "agent running!"), "end of the start");
        agent.HangUp();

        await agent.WaitAsync(async () => (await agent.Http.GetStringAsync("/v1/catalog/services")) is var services
            && services.Contains("\"api\"", StringComparison.Ordinal) && !services.Contains("\"web\"", StringComparison.Ordinal), "service of the new file");
        await agent.WaitAsync(() => SaysAsync(agent, "agent: Caught: signal=hangup"), "line about the signal");
    }

    [Fact]
    public async Task SIGHUP_while_the_agent_reads_its_configuration_is_obeyed_after_the_start()
    {
        string pipe = Path.Combine(_data.Path, "pipe.json");
        using (var mkfifo = System.Diagnostics.Process.Start("mkfifo", pipe))
            await mkfifo.WaitForExitAsync();
        using AgentProcess agent = AgentProcess.Launch(Data, null, "-config-file=" + pipe);

        // Opening the pipe waits for the agent, which then waits for its end.
        FileStream Open() => new(pipe, FileMode.Open, FileAccess.Write, FileShare.ReadWrite);
        await using (FileStream unfinished = await Task.Run(Open))
        {
            File.Move(WriteConfig("""{"service":{"name":"late"}}"""), pipe, overwrite: true);
            agent.HangUp();
            unfinished.Write("{}"u8);
        }

        await agent.WaitAsync(
            async () => (await agent.Http.GetStringAsync("/v1/catalog/services")).Contains("\"late\"", StringComparison.Ordinal), "reload");
    }

    [Fact]
    public async Task Systemd_is_notified_when_the_agent_has_joined()
    {
        string path = Path.Combine(_data.Path, "notify");
        using var systemd = new Socket(AddressFamily.Unix, SocketType.Dgram, ProtocolType.Unspecified);
        systemd.Bind(new UnixDomainSocketEndPoint(path));
        string prefix = Loopback.FreshNetwork();
        using AgentProcess server = await AgentProcess.StartAsync(Data, $"{prefix}.1");
        using AgentProcess client = AgentProcess.LaunchAgent($"{prefix}.2",
            [$"-data-dir={Data}-client", $"-bind={prefix}.2", $"-client={prefix}.2", "-node=c1", $"-retry-join={prefix}.1"], ("NOTIFY_SOCKET", path));

        byte[] told = new byte[100];
        Assert.Equal("READY=1", System.Text.Encoding.UTF8.GetString(told, 0, await systemd.ReceiveAsync(told, TestContext.Current.CancellationToken)));
        Assert.Contains("\"n1\"", await client.Http.GetStringAsync("/v1/agent/members"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_signal_prints_the_metrics_without_stopping_the_agent()
    {
        using AgentProcess agent = await AgentProcess.StartAsync(Data, null, "-hcl=telemetry { disable_hostname = true }");

        // Asked before the server leads, they say so: it is asked again.
        await agent.WaitAsync(() =>
        {
            agent.AskForMetrics();
            return Task.FromResult(System.Text.RegularExpressions.Regex.IsMatch(agent.Output, @"\[\d{4}-\d\d-\d\d \d\d:\d\d:\d\d \+0000 UTC\]\[G\] 'consul\.server\.isLeader': 1\.000"));
        }, "the metrics");
        Assert.True(await agent.PutAsync("/v1/kv/a", "b"));
    }

    [Fact]
    public async Task A_failed_reload_changes_nothing()
    {
        string config = WriteConfig("""{"service":{"name":"web"}}""");
        using AgentProcess agent = await AgentProcess.StartAsync(Data, null, "-config-file=" + config);

        WriteConfig("""{"bogus":1}""");
        using HttpResponseMessage answer = await agent.Http.PutAsync("/v1/agent/reload", null);

        Assert.Equal(HttpStatusCode.InternalServerError, answer.StatusCode);
        Assert.Equal($"failed to parse {config}: 1 error occurred:\n\t* invalid config key bogus\n\n", await answer.Content.ReadAsStringAsync());
        Assert.Contains("\"web\"", await agent.Http.GetStringAsync("/v1/agent/services"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_agent_exits_with_1_after_its_last_attempt_to_join()
    {
        string address = Loopback.FreshAddress();
        using AgentProcess agent = AgentProcess.LaunchAgent(address,
            [$"-data-dir={Data}", $"-bind={address}", $"-client={address}", "-node=c1", $"-retry-join={Loopback.FreshAddress()}",
                "-retry-max=2", "-retry-interval=100ms"]);

        Assert.Equal(1, await agent.ExitAsync());
        Assert.Contains("agent: Retry join failed: error=\"agent: max join LAN retry exhausted, exiting\"", agent.Output, StringComparison.Ordinal);
        Assert.DoesNotContain("stack", agent.Output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Leave_ends_the_process_with_0_after_the_answer_was_sent()
    {
        string pidFile = Path.Combine(_data.Path, "pid");
        using AgentProcess agent = await AgentProcess.StartAsync(Data, null, "-pid-file=" + pidFile);
        Assert.True(File.Exists(pidFile));

        Assert.True(await agent.PutAsync("/v1/agent/leave", ""));

        Assert.Equal(0, await agent.ExitAsync());
        Assert.Contains("agent: Exit code: code=0", agent.Output, StringComparison.Ordinal);
        Assert.False(File.Exists(pidFile));
    }

    [Fact]
    public async Task A_server_configured_to_leave_on_signals_exits_with_0()
    {
        using AgentProcess agent = await AgentProcess.StartAsync(Data, null, "-hcl", """{"leave_on_terminate":true}""");
        await agent.WaitAsync(() => SaysAsync(agent, "agent running!"), "end of the start");

        Assert.Equal(0, await agent.TerminateAsync());
        Assert.Contains("agent: Gracefully shutting down agent...", agent.Output, StringComparison.Ordinal);
        Assert.Contains("agent: Graceful exit completed", agent.Output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_address_in_use_prevents_the_start_and_is_named()
    {
        string address = Loopback.FreshAddress();
        using var taken = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        taken.Bind(new IPEndPoint(IPAddress.Parse(address), 8500));
        taken.Listen();

        using AgentProcess agent = AgentProcess.Launch(Data, address);

        Assert.Equal(1, await agent.ExitAsync());
        Assert.Contains($"[ERROR] agent: Error starting agent: error=\"listen tcp {address}:8500: bind: address already in use\"", agent.Output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_service_without_a_name_prevents_the_start()
    {
        using AgentProcess agent = AgentProcess.Launch(Data, null, "-config-file=" + WriteConfig("""{"service":{"port":1}}"""));

        Assert.Equal(1, await agent.ExitAsync());
        Assert.Contains("agent: Error starting agent: error=\"Failed to register service \\\"\\\": Service name missing\"", agent.Output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_log_can_be_streamed()
    {
        using AgentProcess agent = await AgentProcess.StartAsync(_data.Path);
        using HttpResponseMessage monitor =
            await agent.Http.GetAsync("/v1/agent/monitor?loglevel=debug&logjson", HttpCompletionOption.ResponseHeadersRead);
        Assert.Equal(HttpStatusCode.OK, monitor.StatusCode);
        using var lines = new StreamReader(await monitor.Content.ReadAsStreamAsync(TestContext.Current.CancellationToken));

        await agent.Http.PutAsync("/v1/agent/service/register", new StringContent("""{"Name": "seen"}"""));

        string line;
        do
        {
            line = (await lines.ReadLineAsync(TestContext.Current.CancellationToken))!;
            Assert.True(JsonDocument.Parse(line).RootElement.TryGetProperty("@message", out _), line);
        }
        while (!line.Contains("seen", StringComparison.Ordinal));
        using HttpResponseMessage unknown = await agent.Http.GetAsync("/v1/agent/monitor?loglevel=x");
        Assert.Equal((HttpStatusCode.BadRequest, "Unknown log level: x"), (unknown.StatusCode, await unknown.Content.ReadAsStringAsync()));
    }
}
