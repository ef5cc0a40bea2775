using System.Net;
using System.Net.Sockets;
using Praetor.Core.State.Catalog;
using Praetor.Runtime.Agent;
using Praetor.Runtime.Agent.Checks;
using Praetor.Runtime.Agent.Store;
using Praetor.Runtime.Routing;
using Praetor.Tests.Support;

namespace Praetor.Tests.Agent;

/// <summary>A restart or a reload changes no status, and still finds what has died meanwhile (http-agent 2.11).</summary>
public sealed class SteadyStatusTests : IDisposable
{
    private const string Web = "service:web";

    /// <summary>A check of it has no result while the clock stands still.</summary>
    private readonly TcpListener _silent = new(IPAddress.Loopback, 0);

    public SteadyStatusTests() => _silent.Start();

    private static CheckSpec Dead => new() { Tcp = "127.0.0.1:1", Interval = TimeSpan.FromDays(40), Status = "passing" };

    private CheckSpec Slow => Dead with { Tcp = "", Http = $"http://{_silent.LocalEndpoint}/", Timeout = TimeSpan.FromDays(1) };

    public void Dispose() => _silent.Dispose();

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Without_stored_results_the_checks_take_their_status_from_the_catalog(bool isOfFiles)
    {
        ServiceDefinition[] services =
        [
            AgentHarness.Service("front", new CheckSpec { AliasService = "web" }),
            AgentHarness.Service("ttl", AgentHarness.Ttl() with { Status = "passing" }),
            AgentHarness.Service("web", Slow),
        ];
        await using AgentHarness first = await AgentHarness.StartAsync();
        foreach (ServiceDefinition service in services)
            await first.RegisterAsync(service);
        await first.UntilAsync(() => first.Catalog.Check("service:front")?.Status == "passing");
        await KillAsync(first);
        first.Catalog.Entries.Clear();

        var files = new AgentDefinitions
        {
            Services = isOfFiles ? [.. services.Select(static each => each with { Checks = [each.Checks[0] with { Status = "" }] })] : [],
        };
        await using AgentHarness second = await RestartAsync(first, files);

        Assert.All(second.Agent.Snapshot.Checks.Values, static check => Assert.Equal("passing", check.Record.Status));
        Assert.Empty(second.Catalog.Entries);
    }

    [Fact]
    public async Task A_status_that_the_agent_token_cannot_read_is_not_overwritten_before_the_first_result()
    {
        await using AgentHarness first = await AgentHarness.StartAsync();
        await first.RegisterAsync(AgentHarness.Service("web", Slow));
        await KillAsync(first);

        await using AgentHarness second =
            await AgentHarness.StartAsync(store: first.Store, callers: new RuledCallers(new Dictionary<string, string>()));

        Assert.Null(second.Catalog.Service("web"));
        await second.FullSyncAsync();
        Assert.Equal("critical", second.Catalog.Check(Web)?.Status);
    }

    [Theory]
    [InlineData(59, "passing")]
    [InlineData(60, "critical")]
    public async Task After_a_leave_the_results_count_for_a_minute(int seconds, string status)
    {
        await using AgentHarness first = await AgentHarness.StartAsync();
        await first.RegisterAsync(AgentHarness.Service("web", Slow));
        await KillAsync(first);
        await using AgentHarness second = await RestartAsync(first);
        await second.DisposeAsync();
        first.Time.Advance(TimeSpan.FromSeconds(seconds));

        await using AgentHarness third = await AgentHarness.StartAsync(time: first.Time, store: first.Store);

        Assert.Equal(status, third.Catalog.Check(Web)?.Status);
        Assert.Empty(first.Store.Load(AgentFileKind.CheckState));
    }

    [Fact]
    public async Task A_TTL_that_passes_since_its_registration_still_does_after_a_leave()
    {
        await using AgentHarness first = await AgentHarness.StartAsync();
        await first.RegisterAsync(AgentHarness.Service("web", AgentHarness.Ttl() with { Status = "passing" }));
        await first.DisposeAsync();

        await using AgentHarness second = await AgentHarness.StartAsync(time: first.Time, store: first.Store);

        Assert.Equal("passing", second.Catalog.Check(Web)?.Status);
    }

    [Theory]
    [InlineData(1, "critical")]
    [InlineData(3, "passing")]
    public async Task A_service_that_has_died_meanwhile_fails_after_two_seconds_as_its_threshold_says(int failures, string status)
    {
        await using AgentHarness first = await AgentHarness.StartAsync();
        await first.RegisterAsync(AgentHarness.Service("web", Dead with { FailuresBeforeCritical = failures }));
        await first.DisposeAsync();
        var log = new RecordedLog();
        await using AgentHarness second =
            await AgentHarness.StartAsync(catalog: first.Catalog, time: first.Time, store: first.Store, log: log);
        await second.UntilAsync(() => second.Time.TimesLeft.Contains(TimeSpan.FromSeconds(2)));
        Assert.Equal("passing", second.Check(Web).Record.Status);

        second.Time.Advance(TimeSpan.FromSeconds(2));

        await log.UntilAsync("refused");
        await second.SettleAsync();
        Assert.Equal(status, second.Catalog.Check(Web)?.Status);
    }

    [Theory]
    [InlineData("one", "one", 0, "passing")]
    [InlineData("one", "one", 90, "passing")]
    [InlineData(null, "one", 0, "passing")]
    [InlineData("one", "two", 0, "critical")]
    [InlineData("one", "two", 90, "critical")]
    public async Task After_a_reboot_only_a_TTL_keeps_its_status(string? lastBoot, string boot, int secondsAway, string status)
    {
        await using AgentHarness first = await AgentHarness.StartAsync(bootId: lastBoot);
        await first.RegisterAsync(AgentHarness.Service("web", Slow with { FailuresBeforeCritical = 3 }));
        await first.RegisterAsync(AgentHarness.Ttl(600, "ttl") with { Status = "passing" });
        await first.DisposeAsync();
        first.Time.Advance(TimeSpan.FromSeconds(secondsAway));

        await using AgentHarness second =
            await AgentHarness.StartAsync(catalog: first.Catalog, time: first.Time, store: first.Store, bootId: boot);

        Assert.Equal((status, "passing"), (second.Catalog.Check(Web)?.Status, second.Catalog.Check("ttl")?.Status));
        Assert.Single(first.Store.Load(AgentFileKind.CheckState), stored => AgentFiles.DecodeState(stored.Json).Output == boot);
    }

    [Fact]
    public async Task What_fails_during_a_stop_is_stored_as_failed_unless_it_was_frozen()
    {
        await using AgentHarness agent = await AgentHarness.StartAsync();
        await agent.RegisterAsync(AgentHarness.Service("web", AgentHarness.Ttl(600) with { Status = "passing" }));
        foreach (string name in new[] { "meshed", "plain" })
            await agent.RegisterAsync(AgentHarness.Service(name, new CheckSpec { AliasService = "web" }));
        bool AllAre(string status) => agent.Agent.Snapshot.Checks.Values.All(check => check.Record.Status == status);
        await agent.UntilAsync(() => AllAre("passing"));

        agent.Agent.FreezeResults(["meshed"]);
        await agent.TtlAsync(Web, "critical");
        await agent.UntilAsync(() => AllAre("critical"));
        await agent.DisposeAsync();

        Assert.Equal(["service:meshed"], agent.Store.Load(AgentFileKind.CheckState)
            .Where(static stored => AgentFiles.DecodeState(stored.Json).Status == "passing").Select(static stored => stored.Place));
    }

    [Theory]
    [InlineData(9, "passing")]
    [InlineData(10, "critical")]
    public async Task A_repeated_registration_renews_a_TTL_on_disk_only_at_the_stop(int secondsAway, string status)
    {
        ServiceDefinition web = AgentHarness.Service("web", AgentHarness.Ttl(10) with { Status = "passing" });
        await using AgentHarness first = await AgentHarness.StartAsync();
        await first.RegisterAsync(web);
        byte[] stored = Assert.Single(first.Store.Load(AgentFileKind.CheckState)).Json;
        first.Time.Advance(TimeSpan.FromSeconds(8));

        await first.RegisterAsync(web);

        Assert.Same(stored, Assert.Single(first.Store.Load(AgentFileKind.CheckState)).Json);
        await first.DisposeAsync();
        first.Time.Advance(TimeSpan.FromSeconds(secondsAway));
        await using AgentHarness second = await RestartAsync(first);
        Assert.Equal(status, second.Check(Web).Record.Status);
    }

    [Fact]
    public async Task A_start_runs_a_few_checks_at_once_and_all_within_three_seconds()
    {
        CheckSpec open = Dead with { Tcp = $"{_silent.LocalEndpoint}", Status = "", Timeout = TimeSpan.FromDays(1) };
        var files = new AgentDefinitions { Services = [.. Enumerable.Range(0, 40).Select(at => AgentHarness.Service($"s{at}", open))] };
        await using AgentHarness agent = await AgentHarness.StartAsync(definitions: files);
        int Passing() => agent.Catalog.Tables.ChecksOfNode("n1").Count(static check => check.Status == "passing");
        await agent.UntilAsync(() => Passing() == 16);

        agent.Time.Advance(TimeSpan.FromSeconds(3));

        await agent.UntilAsync(() => Passing() == 40);
    }

    [Fact]
    public async Task An_alias_of_another_node_keeps_its_status_while_the_agent_looks_for_its_servers()
    {
        await using AgentHarness first = await AgentHarness.StartAsync();
        await first.RegisterAsync(AgentHarness.Service("web", new CheckSpec { AliasNode = "other" }));
        await first.UntilAsync(() => first.Check(Web).Record.Status == "passing");
        await first.DisposeAsync();
        first.Catalog.Fault = new NoServersException();

        await using AgentHarness second = await RestartAsync(first);

        await second.UntilAsync(() => second.Time.TimesLeft.Contains(TimeSpan.FromSeconds(2)));
        Assert.Equal("passing", second.Check(Web).Record.Status);
    }

    [Fact]
    public async Task A_reload_is_no_sign_of_life_for_a_TTL()
    {
        var files = new AgentDefinitions { Services = [AgentHarness.Service("web", AgentHarness.Ttl(10))] };
        await using AgentHarness agent = await AgentHarness.StartAsync(definitions: files);
        await agent.TtlAsync(Web, "passing");
        agent.Time.Advance(TimeSpan.FromSeconds(9));

        Assert.Null(await agent.Agent.ReloadAsync(files, CancellationToken.None));

        agent.Time.Advance(TimeSpan.FromSeconds(1));
        Assert.Equal("critical", agent.Check(Web).Record.Status);
    }

    [Fact]
    public async Task Local_calls_answer_within_two_seconds_while_the_server_is_frozen()
    {
        await using AgentHarness agent = await AgentHarness.StartAsync();
        await agent.RegisterAsync(AgentHarness.Service("old"));
        Func<Task<AgentRefusal?>>[] calls =
        [
            () => agent.Agent.RegisterServiceAsync(AgentHarness.Service("web", AgentHarness.Ttl(600)), "", false, CancellationToken.None),
            () => agent.Agent.UpdateTtlAsync(Web, CheckStatus.Passing, "", CancellationToken.None),
            () => agent.Agent.SetNodeMaintenanceAsync(true, "", "", CancellationToken.None),
            () => agent.Agent.DeregisterServiceAsync("old", CancellationToken.None),
        ];

        using (agent.Catalog.Hold())
        {
            foreach (Func<Task<AgentRefusal?>> call in calls)
            {
                Task<AgentRefusal?> answer = call();
                Assert.False(answer.IsCompleted);
                agent.Time.Advance(TimeSpan.FromSeconds(1.5));
                await agent.UntilAsync(() => answer.IsCompleted);
                Assert.Null(await answer);
            }
        }

        await agent.UntilAsync(() => agent.Catalog.Check(Web)?.Status == "passing" && agent.Catalog.Service("old") is null);
    }

    /// <summary>Leaves the disk as kill -9 does, or a release that stores no results.</summary>
    private static async Task KillAsync(AgentHarness agent)
    {
        await agent.DisposeAsync();
        foreach (StoredDocument result in agent.Store.Load(AgentFileKind.CheckState))
            agent.Store.Remove(AgentFileKind.CheckState, result.Place);
    }

    private static Task<AgentHarness> RestartAsync(AgentHarness agent, AgentDefinitions? files = null) =>
        AgentHarness.StartAsync(definitions: files, catalog: agent.Catalog, time: agent.Time, store: agent.Store);
}
