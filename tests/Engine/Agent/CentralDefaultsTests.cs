using System.Text.Json;
using Praetor.Core.Acl;
using Praetor.Core.State.Catalog;
using Praetor.Runtime;
using Praetor.Runtime.Acl;
using Praetor.Runtime.Agent;
using Praetor.Runtime.Agent.Checks;
using Praetor.Runtime.Agent.Store;
using Praetor.Runtime.Datacenters;
using Praetor.Runtime.Subscriptions;
using Praetor.Tests.Support;
using static Praetor.Tests.Agent.KeptPortTests;

namespace Praetor.Tests.Agent;

/// <summary><c>Expose.Checks</c> of proxy-defaults and service-defaults governs the agent's checks (mesh 6).</summary>
public sealed class CentralDefaultsTests : IAsyncDisposable
{
    private static readonly CentralExposure s_on = new(ExposesChecks: true, []);
    private static readonly CentralExposure s_off = new(ExposesChecks: false, []);
    private static readonly AgentOptions s_onePort = AgentHarness.Options with { ExposeMinPort = 21500, ExposeMaxPort = 21500 };

    private readonly Defaults _defaults = new();
    private readonly Stack<IAsyncDisposable> _running = new();

    public ValueTask DisposeAsync() => StopAllAsync();

    [Fact]
    public async Task A_check_goes_through_the_proxy_when_its_registration_is_answered()
    {
        AgentHarness agent = await StartAsync();

        await agent.RegisterAsync(Plain("zinc"));

        Assert.Equal("http://127.0.0.1:21500/up", agent.Check("zinc").Spec!.ProxyHttp);
        Assert.Equal(21500, agent.Catalog.Check("zinc")?.ExposedPort);
    }

    [Fact]
    public async Task A_check_that_comes_after_its_proxy_is_exposed()
    {
        AgentHarness agent = await StartAsync();
        await agent.RegisterAsync(Plain("zinc") with { Checks = [] });

        await agent.RegisterAsync(Plain("zinc").Checks[0] with { ServiceId = "zinc" });

        Assert.Equal("zinc:21500", Ports(agent));
    }

    [Fact]
    public async Task A_proxy_without_a_check_to_expose_asks_nothing()
    {
        AgentHarness agent = await StartAsync();

        await agent.RegisterAsync(Plain("zinc") with { Checks = [AgentHarness.Ttl()] });

        Assert.Equal(0, _defaults.Reads);
    }

    [Fact]
    public async Task A_service_from_a_file_is_exposed()
    {
        AgentHarness agent = await StartAsync(files: new() { Services = [Plain("zinc")] });

        await agent.UntilAsync(() => Ports(agent) == "zinc:21500");
    }

    [Fact]
    public async Task An_entry_that_is_deleted_and_written_again_gives_the_same_port()
    {
        AgentHarness agent = await StartAsync();
        await agent.RegisterAsync(Plain("zinc"));

        _defaults.Set(s_off);
        await agent.UntilAsync(() => Ports(agent).Length == 0);
        await agent.RegisterAsync(Meshed("iron"));
        _defaults.Set(s_on);

        await agent.UntilAsync(() => Ports(agent) == "iron:21501 zinc:21500");
    }

    [Fact]
    public async Task A_repeated_registration_changes_nothing()
    {
        AgentHarness agent = await StartAsync();
        await agent.RegisterAsync(Plain("zinc"));
        long version = agent.Check("zinc").Version;

        await agent.RegisterAsync(Plain("zinc"));

        Assert.Equal(version, agent.Check("zinc").Version);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_start_without_servers_exposes_what_was_exposed(bool isFromFile)
    {
        var files = new AgentDefinitions { Services = isFromFile ? [Plain("zinc")] : [] };
        AgentHarness agent = await StartAsync(files: files);
        if (!isFromFile)
            await agent.RegisterAsync(Plain("zinc"));
        await agent.UntilAsync(() => Ports(agent).Length > 0);
        _defaults.Set(null);

        AgentHarness restarted = await StartAsync(files: files, store: Killed(agent));

        Assert.Equal("zinc:21500", Ports(restarted));
    }

    [Fact]
    public async Task A_start_without_servers_does_not_expose_what_no_longer_was()
    {
        AgentHarness agent = await StartAsync();
        await agent.RegisterAsync(Plain("zinc"));
        _defaults.Set(s_off);
        await agent.UntilAsync(() => Ports(agent).Length == 0);
        _defaults.Set(null);

        Assert.Empty(Ports(await StartAsync(store: Killed(agent))));
    }

    [Fact]
    public async Task Defaults_are_read_again_when_a_server_has_come()
    {
        _defaults.Set(null);
        AgentHarness agent = await StartAsync();
        await agent.RegisterAsync(Plain("zinc"));

        _defaults.Set(s_on);
        agent.Agent.TriggerFullSync();

        await agent.UntilAsync(() => Ports(agent) == "zinc:21500");
    }

    [Fact]
    public async Task A_token_that_may_not_read_the_entry_ends_no_exposure()
    {
        AgentHarness agent = await StartAsync();
        await agent.RegisterAsync(Plain("zinc"));
        await StopAllAsync();
        _defaults.Set(s_off);
        AgentHarness restarted = await StartAsync(store: agent.Store, callers: new OneCaller(Caller.None));

        // Another token starts another follower, and the registration waits for its answer.
        await restarted.Agent.RegisterServiceAsync(Plain("zinc"), "blind", replaceExistingChecks: false, CancellationToken.None);

        Assert.Equal("zinc:21500", Ports(restarted));
    }

    [Fact]
    public async Task Defaults_give_back_a_port_that_the_catalog_has_for_another_check()
    {
        AgentHarness agent = await StartAsync();
        await agent.RegisterAsync(Meshed("gold"));
        await agent.RegisterAsync(Meshed("iron"));
        await agent.Agent.DeregisterServiceAsync("gold", CancellationToken.None);
        _defaults.Set(s_off);
        await agent.RegisterAsync(Plain("zinc"));
        await StopAllAsync();
        _defaults.Set(s_on);
        agent.Catalog.HasLeader = false;
        AgentHarness upgraded = await StartAsync(store: WithoutPorts(agent), catalog: agent.Catalog);
        await upgraded.UntilAsync(() => Ports(upgraded) == "iron:21500 zinc:21501");

        agent.Catalog.HasLeader = true;
        await upgraded.FullSyncAsync();

        Assert.Equal("iron:21501 zinc:21500", Ports(upgraded));
    }

    [Fact]
    public async Task Without_a_free_port_the_check_goes_to_its_service()
    {
        AgentHarness agent = await StartAsync(s_onePort);
        await agent.RegisterAsync(Plain("zinc"));

        await agent.RegisterAsync(Plain("iron"));

        Assert.Equal("zinc:21500", Ports(agent));
    }

    [Fact]
    public async Task Defaults_do_not_use_up_the_port_that_a_registration_needs()
    {
        AgentHarness agent = await StartAsync(s_onePort);
        await agent.RegisterAsync(Plain("zinc"));

        await agent.RegisterAsync(Meshed("iron"));

        Assert.Equal("iron:21500", Ports(agent));
    }

    [Fact]
    public async Task The_ports_of_exposed_paths_and_of_services_are_left_out()
    {
        _defaults.Set(new(ExposesChecks: true, [21500, 21502]));
        AgentHarness agent = await StartAsync();
        await agent.RegisterAsync(new ServiceDefinition { Service = new ServiceRecord { Name = "iron", Port = 21501 } });

        await agent.RegisterAsync(Plain("zinc"));

        Assert.Equal("zinc:21503", Ports(agent));
    }

    [Theory]
    [InlineData(false, CheckStatus.Passing)]
    [InlineData(true, CheckStatus.Critical)]
    public async Task Without_a_running_sidecar_only_a_check_that_defaults_expose_asks_its_service(bool isRegistered, string status)
    {
        AgentHarness agent = await StartAsync();
        await agent.RegisterAsync(Meshed("zinc", exposes: isRegistered));

        await agent.UntilAsync(() =>
        {
            agent.Time.Advance(TimeSpan.FromHours(1));
            return agent.Check("zinc").HasResult;
        });

        Assert.Equal(status, agent.Check("zinc").Record.Status);
    }

    [Theory]
    [InlineData("pass", "silent", CheckStatus.Passing)]
    [InlineData("fail", "pass", CheckStatus.Passing)]
    [InlineData("pass silent", "pass", CheckStatus.Passing)]
    [InlineData("pass fail", "pass", CheckStatus.Critical)]
    [InlineData("silent", "fail", CheckStatus.Critical)]
    public async Task The_answer_of_a_proxy_is_final_once_the_check_has_passed_there(string proxy, string service, string status)
    {
        string[] answers = proxy.Split(' ');
        using var probe = new FallbackProbe(new ScriptedProbe(answers), new ScriptedProbe(service), new ManualTime());

        CheckResult last = default;
        for (int run = 0; run < answers.Length; run++)
            last = await probe.RunAsync(CancellationToken.None);

        Assert.Equal(status, last.Status);
    }

    [Fact]
    public async Task A_check_gets_a_new_port_when_a_central_path_names_its_own()
    {
        AgentHarness agent = await StartAsync();
        await agent.RegisterAsync(Plain("zinc"));

        _defaults.Set(new(ExposesChecks: true, [21500]));

        await agent.UntilAsync(() => Ports(agent) == "zinc:21501");
    }

    [Theory]
    [InlineData("zinc", "192.0.2.1", "zinc:21501")]
    [InlineData("iron", "192.0.2.1", "zinc:21501")]
    [InlineData("iron", "192.0.2.2", "zinc:21500")]
    public async Task A_check_gets_a_new_port_when_a_proxy_at_its_address_names_its_own(string name, string address, string ports)
    {
        static ServiceDefinition At(string name, string address, params ExposePath[] paths)
        {
            var sidecar = new ServiceRecord { Name = "", Address = address, Proxy = new ServiceProxy { ExposePaths = paths } };
            return AgentHarness.Service(name) with { Sidecar = new() { Service = sidecar, Checks = [AgentHarness.Ttl()] } };
        }

        AgentHarness agent = await StartAsync();
        await agent.RegisterAsync(At("zinc", "192.0.2.1") with { Checks = Plain("zinc").Checks });

        await agent.RegisterAsync(At(name, address, new ExposePath(21500, "/metrics", 80, "http", false)));

        Assert.Equal(ports, Ports(agent));
    }

    [Fact]
    public async Task A_refused_registration_gives_back_the_port_that_it_took()
    {
        AgentHarness agent = await StartAsync(s_onePort);
        await agent.RegisterAsync(Plain("zinc"));
        ServiceDefinition greedy = Meshed("iron") with { Checks = [.. Meshed("iron").Checks, .. Meshed("lead").Checks] };
        Assert.NotNull(await agent.Agent.RegisterServiceAsync(greedy, "", replaceExistingChecks: false, CancellationToken.None));

        await agent.RegisterAsync(Plain("gold"));

        Assert.Equal("zinc:21500", Ports(agent));
    }

    [Fact]
    public async Task A_registration_does_not_wait_for_the_reads_of_the_start()
    {
        _defaults.Stalls = true;
        AgentHarness agent = await StartAsync(files: new() { Services = [Plain("zinc")] });

        Task registration = agent.RegisterAsync(AgentHarness.Service("iron"));

        await agent.UntilAsync(() => registration.IsCompletedSuccessfully);
    }

    [Fact]
    public async Task A_token_that_cannot_be_resolved_ends_no_exposure_and_delays_no_registration()
    {
        AgentHarness agent = await StartAsync();
        await agent.RegisterAsync(Plain("zinc"));
        await StopAllAsync();
        _defaults.Set(s_off);
        AgentHarness restarted = await StartAsync(store: agent.Store, callers: new Outage("unresolved"));

        Task registration =
            restarted.Agent.RegisterServiceAsync(Plain("zinc"), "unresolved", replaceExistingChecks: false, CancellationToken.None);

        await restarted.UntilAsync(() => registration.IsCompletedSuccessfully);
        Assert.Equal("zinc:21500", Ports(restarted));
    }

    [Fact]
    public async Task The_defaults_are_not_followed_after_the_last_check_has_gone()
    {
        AgentHarness agent = await StartAsync();
        await agent.RegisterAsync(Plain("zinc"));
        await agent.UntilAsync(() => _defaults.Waiting == 2);

        await agent.Agent.DeregisterCheckAsync("zinc", CancellationToken.None);
        await agent.UntilAsync(() => agent.Time.TimesLeft.Count(static left => left == SubscriptionHub.Linger) == 2);
        agent.Time.Advance(SubscriptionHub.Linger);

        await agent.UntilAsync(() => _defaults.Waiting == 0);
    }

    [Theory]
    [InlineData(21507, CheckStatus.Critical)]
    [InlineData(0, CheckStatus.Passing)]
    public async Task The_answer_of_a_proxy_is_final_at_a_port_from_a_move(int movedPort, string status)
    {
        var files = new AgentDefinitions { Services = [Plain("zinc")] };
        var store = new MemoryAgentStore(isPersistent: true);
        var moved = new StoredCheckState("zinc", CheckStatus.Critical, "", ExpiresUnixMs: 0, movedPort);
        store.Put(AgentFileKind.CheckState, "zinc", AgentFiles.Encode(moved));
        AgentHarness first = await StartAsync(files: files, store: store);
        await first.UntilAsync(() => Ports(first).Length > 0);
        await StopAllAsync();

        AgentHarness second = await StartAsync(files: files, store: WithoutResults(first), proxyAnswer: "fail");
        await second.UntilAsync(() =>
        {
            second.Time.Advance(TimeSpan.FromHours(1));
            return second.Check("zinc").HasResult;
        });

        Assert.Equal(status, second.Check("zinc").Record.Status);

        static MemoryAgentStore WithoutResults(AgentHarness agent)
        {
            MemoryAgentStore disk = Killed(agent);
            disk.Remove(AgentFileKind.CheckState, "zinc");
            return disk;
        }
    }

    private static ServiceDefinition Plain(string name) => Meshed(name, exposes: false);

    private async ValueTask StopAllAsync()
    {
        while (_running.TryPop(out IAsyncDisposable? part))
            await part.DisposeAsync();
    }

    /// <summary>Starts an agent whose services answer, and whose sidecars by default do not run.</summary>
    private async Task<AgentHarness> StartAsync(AgentOptions? options = null, AgentDefinitions? files = null,
        IAgentStore? store = null, ICallerResolver? callers = null, FakeCatalog? catalog = null, string proxyAnswer = "silent")
    {
        var checks = new CheckRunnerOptions { Probes = spec => new ScriptedProbe(spec.ProxyHttp.Length > 0 ? proxyAnswer : "pass") };
        AgentHarness agent = await AgentHarness.StartAsync(options, files, catalog, store: store, checks: checks, callers: callers);
        _running.Push(agent);
        var hub = new SubscriptionHub(_defaults.SendAsync, agent.Time);
        _running.Push(hub);
        _running.Push(await agent.Agent.UseCentralDefaultsAsync(hub, CancellationToken.None));
        return agent;
    }

    /// <summary>Gives its answers in turn, and then repeats the last.</summary>
    private sealed class ScriptedProbe(params string[] answers) : ICheckProbe
    {
        private int _runs;

        public TimeSpan Timeout => TimeSpan.FromDays(30);

        public ValueTask<CheckResult> RunAsync(CancellationToken deadline)
        {
            string answer = answers[Math.Min(_runs++, answers.Length - 1)];
            return new(answer == "pass" ? CheckResult.Passing("") : CheckResult.Critical("") with { IsUnanswered = answer == "silent" });
        }
    }

    /// <summary>Fails for one token, and gives the others no rights.</summary>
    private sealed class Outage(string token) : ICallerResolver
    {
        public ValueTask<Caller> ResolveAsync(string secret, CancellationToken cancellation) =>
            secret == token ? throw new IOException("no server answers") : new(Caller.None);
    }

    /// <summary>Serves one proxy-defaults entry for all services, and no service-defaults. Null stands for an outage.</summary>
    private sealed class Defaults
    {
        private readonly ChangeSignal _changed = new();
        private volatile CentralExposure? _now = s_on;
        private int _index = 1;
        private int _waiting;

        public int Reads { get; private set; }

        /// <summary>The requests that wait for a change.</summary>
        public int Waiting => Volatile.Read(ref _waiting);

        /// <summary>A first request waits, too.</summary>
        public bool Stalls { get; set; }

        public void Set(CentralExposure? now)
        {
            _now = now;
            Interlocked.Increment(ref _index);
            _changed.Raise();
        }

        public async ValueTask<DatacenterAnswer> SendAsync(DatacenterRequest request, CancellationToken cancellation)
        {
            Reads++;
            bool Blocks() => Stalls || request.Target.Contains($"index={Volatile.Read(ref _index)}&", StringComparison.Ordinal);
            for (Task change = _changed.Next; Blocks(); change = _changed.Next)
            {
                Interlocked.Increment(ref _waiting);
                await change.WaitAsync(cancellation).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                Interlocked.Decrement(ref _waiting);
                cancellation.ThrowIfCancellationRequested();
            }

            int index = Volatile.Read(ref _index);
            if (_now is not { } now)
                return DatacenterAnswer.Failed("No known Consul servers");
            var paths = now.PathPorts.Select(static port => new { ListenerPort = port, Path = "/metrics", LocalPathPort = 80 });
            object entry = new { Kind = "proxy-defaults", Name = "global", Expose = new { Checks = now.ExposesChecks, Paths = paths } };
            object[] entries = request.Resource.Contains("proxy-defaults", StringComparison.Ordinal) ? [entry] : [];
            return new(200, index, JsonSerializer.SerializeToUtf8Bytes(entries));
        }
    }
}
