using static Praetor.Tests.Host.Proxies.MeshSteps;

namespace Praetor.Tests.Host.Proxies;

/// <summary>A restart of the agent is no outage (mesh 14).</summary>
public sealed class ProxyRestartTests : IAsyncLifetime
{
    private readonly NamedApp _app = new("app");
    private AgentCluster _cluster = null!;

    private HostedAgent Server => _cluster.Agents[0];

    private HostedAgent Client => _cluster.Agents[1];

    public async ValueTask InitializeAsync() => _cluster = await AgentCluster.StartAsync(servers: 1, clients: 1, Settings(connect: "'drain_time':'1m'"));

    public async ValueTask DisposeAsync()
    {
        _app.Dispose();
        await _cluster.DisposeAsync();
    }

    [Fact]
    public async Task The_first_call_after_a_start_without_servers_succeeds_from_private_files()
    {
        int port = await ReachAsync();
        await Server.StopAsync();
        string directory = Path.Combine(_cluster.DataOf("c1"), "proxies");
        Assert.All(Directory.GetFiles(directory, "*.json"), static file => Assert.True(OperatingSystem.IsWindows() || File.GetUnixFileMode(file) == (UnixFileMode.UserRead | UnixFileMode.UserWrite)));
        await File.WriteAllTextAsync(Path.Combine(directory, "damaged.json"), "{\"Plan\":");
        await _cluster.RestartAsync(Client);
        Assert.Equal("app", await Client.CallAsync(port));
    }

    [Fact]
    public async Task A_running_call_ends_before_the_agent_does()
    {
        int port = await ReachAsync();
        Task<string> running = Client.CallAsync(port, "/held");
        await _app.Held.Task;
        Task stopping = Client.StopAsync();
        await Client.UntilAnswerAsync(port, "no listener");
        _app.Release.SetResult();
        Assert.Equal("app", await running);
        await stopping;
    }

    [Fact]
    public async Task The_check_of_a_sidecar_keeps_its_status()
    {
        await ReachAsync($"'Check':{{'TCP':'127.0.0.1:{_app.Port}','Interval':'1000h','Status':'passing'}}");
        await _cluster.RestartAsync(Client);
        Assert.Equal(200, (await Client.GetAsync("/v1/agent/health/service/id/api-sidecar-proxy")).Status);
    }

    [Fact]
    public async Task A_proxy_in_its_own_process_goes_on_without_the_agent_and_follows_again_afterwards()
    {
        await Server.SidecarAsync("api", _app.Port);
        int port = await Client.CallerAsync("api", sidecar: Passing + ",'Meta':{'proxy':'external'}");
        await using var proxy = new RunningProxy(Client, "-sidecar-for=to-api");
        await Client.UntilAnswerAsync(port, "app");
        await Client.StopAsync();
        Assert.Equal("app", await Client.CallAsync(port));
        await _cluster.RestartAsync(Client);
        await Server.WriteAsync("/v1/agent/check/fail/service:api-sidecar-proxy");
        await Client.UntilAnswerAsync(port, "closed");
    }

    private async Task<int> ReachAsync(string sidecar = Passing)
    {
        await Client.SidecarAsync("api", _app.Port, sidecar: sidecar);
        int port = await Client.CallerAsync("api");
        await Client.UntilAnswerAsync(port, "app");
        return port;
    }
}
