using System.Text;
using Praetor.Core.State.Catalog;
using Praetor.Runtime.Agent;
using Praetor.Runtime.Agent.Checks;
using Praetor.Runtime.Agent.Store;

namespace Praetor.Tests.Agent;

/// <summary>Ports that the agent has given out stay, because rules of a firewall name them.</summary>
public sealed class KeptPortTests
{
    private static readonly AgentOptions s_onePort = AgentHarness.Options with { ExposeMinPort = 21500, ExposeMaxPort = 21500 };

    /// <summary>A service with an HTTP check of the same name, and a sidecar.</summary>
    internal static ServiceDefinition Meshed(string name, bool exposes = true)
    {
        var check = new CheckSpec { CheckId = name, Http = "http://localhost:80/up", Interval = TimeSpan.FromHours(1) };
        var sidecar = new ServiceRecord { Name = "", Proxy = new ServiceProxy { ExposeChecks = exposes } };
        return AgentHarness.Service(name, check) with { Sidecar = new() { Service = sidecar, Checks = [AgentHarness.Ttl()] } };
    }

    internal static string Ports(AgentHarness agent) => string.Join(' ', agent.Agent.Snapshot.Checks.Values
        .Where(static check => check.Record.ExposedPort != 0)
        .Select(static check => $"{check.Record.CheckId}:{check.Record.ExposedPort}"));

    /// <summary>The disk as it is after a kill, without what a stop writes.</summary>
    internal static MemoryAgentStore Killed(AgentHarness agent)
    {
        var copy = new MemoryAgentStore(isPersistent: true);
        foreach (AgentFileKind kind in Enum.GetValues<AgentFileKind>())
        {
            foreach (StoredDocument document in agent.Store.Load(kind))
                copy.Put(kind, document.Place, document.Json);
        }

        return copy;
    }

    private static Task<AgentHarness> StartAsync(
        AgentOptions? options = null, AgentDefinitions? definitions = null, IAgentStore? store = null, FakeCatalog? catalog = null) =>
        AgentHarness.StartAsync(options, definitions, catalog, store: store, checks: new() { Probes = static _ => new PassingProbe() });

    private static AgentDefinitions Files(params string[] names) => new() { Services = [.. names.Select(static name => Meshed(name))] };

    private static async Task<AgentHarness> ZincThenIronAsync()
    {
        AgentHarness agent = await StartAsync();
        await agent.RegisterAsync(Meshed("zinc"));
        await agent.RegisterAsync(Meshed("iron"));
        return agent;
    }

    /// <summary>What 0.4.0 has on disk: the registrations, and no ports.</summary>
    internal static MemoryAgentStore WithoutPorts(AgentHarness agent)
    {
        MemoryAgentStore store = Killed(agent);
        foreach (StoredDocument state in store.Load(AgentFileKind.CheckState))
            store.Remove(AgentFileKind.CheckState, state.Place);
        return store;
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Checks_from_the_api_keep_their_ports_over_a_restart(bool isKilled)
    {
        await using AgentHarness agent = await ZincThenIronAsync();
        if (!isKilled)
            await agent.DisposeAsync();

        await using AgentHarness restarted = await StartAsync(store: Killed(agent));

        Assert.Equal("iron:21501 zinc:21500", Ports(restarted));
    }

    [Fact]
    public async Task Checks_from_files_keep_their_ports_in_another_order()
    {
        await using AgentHarness agent = await StartAsync(definitions: Files("zinc"));
        Assert.Null(await agent.Agent.ReloadAsync(Files("iron", "zinc"), CancellationToken.None));

        await using AgentHarness restarted = await StartAsync(definitions: Files("iron", "zinc"), store: Killed(agent));

        Assert.Equal("iron:21501 zinc:21500", Ports(restarted));
    }

    [Fact]
    public async Task A_new_file_does_not_take_the_port_of_a_check_from_the_api()
    {
        await using AgentHarness agent = await ZincThenIronAsync();

        await using AgentHarness restarted = await StartAsync(definitions: Files("gold"), store: Killed(agent));

        Assert.Equal("gold:21502 iron:21501 zinc:21500", Ports(restarted));
    }

    [Fact]
    public async Task A_check_has_its_port_again_when_its_proxy_is_back()
    {
        await using AgentHarness agent = await StartAsync();
        await agent.RegisterAsync(Meshed("zinc"));
        await agent.Agent.DeregisterServiceAsync("zinc-sidecar-proxy", CancellationToken.None);
        await using AgentHarness restarted = await StartAsync(store: Killed(agent));

        await restarted.RegisterAsync(Meshed("iron"));
        await restarted.RegisterAsync(Meshed("zinc"));

        Assert.Equal("iron:21501 zinc:21500", Ports(restarted));
    }

    [Fact]
    public async Task A_port_that_a_move_has_stored_outlasts_the_second_restart()
    {
        await using AgentHarness agent = await ZincThenIronAsync();
        MemoryAgentStore store = WithoutPorts(agent);
        const string Moved = """{"CheckID":"zinc","Status":"critical","Output":"","ExpiresUnixMs":0,"ExposedPort":21507}""";
        store.Put(AgentFileKind.CheckState, "zinc", Encoding.UTF8.GetBytes(Moved));
        await using AgentHarness first = await StartAsync(store: store);

        await using AgentHarness second = await StartAsync(store: Killed(first));

        Assert.Equal("iron:21500 zinc:21507", Ports(second));
    }

    [Fact]
    public async Task Ports_that_only_the_catalog_has_are_kept_over_an_upgrade()
    {
        await using AgentHarness agent = await ZincThenIronAsync();
        await agent.DisposeAsync();
        await using AgentHarness upgraded = await StartAsync(store: WithoutPorts(agent), catalog: agent.Catalog);

        await using AgentHarness restarted = await StartAsync(store: Killed(upgraded));

        Assert.Equal("iron:21501 zinc:21500", Ports(upgraded));
        Assert.Equal("iron:21501 zinc:21500", Ports(restarted));
    }

    [Fact]
    public async Task Sidecars_from_files_keep_their_ports_in_another_order()
    {
        await using AgentHarness agent = await StartAsync(definitions: Files("zinc"));

        await using AgentHarness restarted = await StartAsync(definitions: Files("iron", "zinc"), store: Killed(agent));

        Assert.Equal(21000, restarted.Agent.Snapshot.Services["zinc-sidecar-proxy"].Record.Port);
        Assert.Equal(21001, restarted.Agent.Snapshot.Services["iron-sidecar-proxy"].Record.Port);
    }

    [Fact]
    public async Task A_sidecar_gives_up_a_port_that_a_file_now_names()
    {
        await using AgentHarness agent = await StartAsync(definitions: Files("zinc"));
        var named = new ServiceDefinition { Service = new ServiceRecord { Name = "iron", Port = 21000 } };

        await using AgentHarness restarted =
            await StartAsync(definitions: new() { Services = [named, Meshed("zinc")] }, store: Killed(agent));

        Assert.Equal(21001, restarted.Agent.Snapshot.Services["zinc-sidecar-proxy"].Record.Port);
    }

    [Fact]
    public async Task The_ports_of_a_file_that_is_gone_leave_nothing_on_disk()
    {
        await using AgentHarness agent = await StartAsync(definitions: Files("zinc"));

        await using AgentHarness restarted = await StartAsync(store: Killed(agent));

        Assert.Empty(restarted.Store.Load(AgentFileKind.CheckState));
    }

    [Fact]
    public async Task The_port_of_a_file_that_is_gone_does_not_refuse_a_start()
    {
        await using AgentHarness agent = await StartAsync(s_onePort, Files("zinc"));

        await using AgentHarness restarted = await StartAsync(s_onePort, Files("iron"), store: Killed(agent));

        Assert.Equal("iron:21500", Ports(restarted));
    }

    [Fact]
    public async Task A_port_that_is_not_in_use_goes_to_another_check_if_it_is_the_last()
    {
        await using AgentHarness agent = await StartAsync(s_onePort);
        await agent.RegisterAsync(Meshed("zinc"));
        await agent.RegisterAsync(Meshed("zinc", exposes: false));

        await agent.RegisterAsync(Meshed("iron"));

        Assert.Equal("iron:21500", Ports(agent));
    }

    [Fact]
    public async Task A_port_outside_of_a_new_range_is_replaced()
    {
        await using AgentHarness agent = await StartAsync(definitions: Files("zinc"));
        AgentOptions moved = AgentHarness.Options with { ExposeMinPort = 21600 };

        await using AgentHarness restarted = await StartAsync(moved, Files("zinc"), store: Killed(agent));

        Assert.Equal("zinc:21600", Ports(restarted));
    }

    private sealed class PassingProbe : ICheckProbe
    {
        public TimeSpan Timeout => TimeSpan.FromSeconds(1);

        public ValueTask<CheckResult> RunAsync(CancellationToken deadline) => new(CheckResult.Passing(""));
    }
}
