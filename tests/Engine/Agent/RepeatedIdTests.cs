using Praetor.Runtime.Agent;
using Praetor.Runtime.Agent.Checks;
using Praetor.Tests.Support;

namespace Praetor.Tests.Agent;

/// <summary>Ids that two registrations use, in the same or in another case (http-agent 2.11).</summary>
public sealed class RepeatedIdTests
{
    private const string Taken = "check ID \"alive\" is used again by service \"b\": service \"a\" loses that check";

    private static readonly CheckSpec s_alive = AgentHarness.Ttl(600, "alive", "alive");

    [Fact]
    public void Files_get_a_warning_for_each_id_that_replaces_another() => Assert.Equal(
        [
            Taken,
            "service ID \"c\" is defined twice: the last one counts",
            "service IDs \"C\" and \"c\" differ only in case: the catalog holds one of them",
            "check ID \"two\" is defined twice for service \"d\": only the last one runs",
            "check ID \"service:c\" is used again by the node: service \"c\" loses that check",
            "check IDs \"Alive\" and \"alive\" differ only in case: the catalog holds one of them",
        ],
        RepeatedIds.In(new AgentDefinitions
        {
            Services =
            [
                AgentHarness.Service("a", s_alive), AgentHarness.Service("b", s_alive), AgentHarness.Service("c", AgentHarness.Ttl()),
                AgentHarness.Service("c", AgentHarness.Ttl()), AgentHarness.Service("C", AgentHarness.Ttl()),
                AgentHarness.Service("d", AgentHarness.Ttl(id: "two"), AgentHarness.Ttl(id: "two")),
            ],
            Checks = [AgentHarness.Ttl(name: "service:c"), AgentHarness.Ttl(name: "Alive")],
        }));

    [Fact]
    public async Task An_id_that_files_repeat_is_logged_and_is_a_trouble_until_a_reload_mends_it()
    {
        var log = new RecordedLog();
        var files = new AgentDefinitions { Services = [AgentHarness.Service("a", s_alive), AgentHarness.Service("b", s_alive)] };
        await using AgentHarness agent = await AgentHarness.StartAsync(definitions: files, log: log);
        Assert.True(log.Contains(Taken));
        Assert.Equal(Taken, Assert.Single(agent.Agent.Troubles()).Text);

        files = new AgentDefinitions { Services = [AgentHarness.Service("a", s_alive), AgentHarness.Service("b")] };
        Assert.Null(await agent.Agent.ReloadAsync(files, CancellationToken.None));

        Assert.Empty(agent.Agent.Troubles());
    }

    [Fact]
    public async Task A_check_that_a_file_takes_back_at_a_start_is_a_trouble()
    {
        var files = new AgentDefinitions { Services = [AgentHarness.Service("b", s_alive)] };
        AgentHarness first = await AgentHarness.StartAsync(definitions: files);
        await first.RegisterAsync(AgentHarness.Service("a", s_alive));
        await first.DisposeAsync();

        await using AgentHarness second = await AgentHarness.StartAsync(definitions: files, store: first.Store);

        Assert.Equal(Taken, Assert.Single(second.Agent.Troubles()).Text);
    }

    [Fact]
    public async Task A_check_lost_over_HTTP_is_a_trouble_through_restarts_until_the_service_gets_another()
    {
        var log = new RecordedLog();
        await using AgentHarness first = await AgentHarness.StartAsync(log: log);
        await first.RegisterAsync(AgentHarness.Service("a", s_alive));
        await first.RegisterAsync(AgentHarness.Service("b", s_alive));
        Assert.True(log.Contains(Taken));
        await first.DisposeAsync();

        await using AgentHarness second = await AgentHarness.StartAsync(store: first.Store);
        Assert.Equal(Taken, Assert.Single(second.Agent.Troubles()).Text);

        await second.RegisterAsync(AgentHarness.Ttl(name: "own") with { ServiceId = "a" });
        Assert.Empty(second.Agent.Troubles());
    }

    [Theory]
    [InlineData("Tele", "tele")]
    [InlineData("tele", "Tele")]
    public async Task Of_two_spellings_the_catalog_keeps_the_later_one_through_syncs_and_restarts(string earlier, string later)
    {
        await using AgentHarness first = await TwinsAsync(earlier, later);
        first.Catalog.Entries.Clear();
        await first.FullSyncAsync();
        await first.DisposeAsync();

        await using AgentHarness second = await AgentHarness.StartAsync(catalog: first.Catalog, time: first.Time, store: first.Store);

        Assert.Empty(second.Catalog.Entries);
        Assert.Equal($"{later}: of-{later}", Held(second));
        Assert.Contains("differ only in case", Assert.Single(second.Agent.Troubles()).Text, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("Tele", "tele")]
    [InlineData("tele", "Tele")]
    public async Task Deregistering_one_spelling_leaves_the_other(string gone, string kept)
    {
        await using AgentHarness agent = await TwinsAsync("Tele", "tele");

        Assert.Null(await agent.Agent.DeregisterServiceAsync(gone, CancellationToken.None));

        Assert.Equal($"{kept}: of-{kept}", Held(agent));
        Assert.Empty(agent.Agent.Troubles());
    }

    [Theory]
    [InlineData("alive", "a")]
    [InlineData("Alive", "b")]
    public async Task Of_two_spellings_of_a_check_the_catalog_gets_the_failing_one(string failing, string service)
    {
        await using AgentHarness agent = await AgentHarness.StartAsync();
        await agent.RegisterAsync(AgentHarness.Service("a", s_alive with { Status = "passing" }));
        await agent.RegisterAsync(AgentHarness.Service("b", s_alive with { Status = "passing", CheckId = "Alive" }));

        await agent.TtlAsync(failing, "critical");
        await agent.FullSyncAsync();

        Assert.Equal((service, "critical"), (agent.Catalog.Check("alive")!.ServiceId, agent.Catalog.Check("alive")!.Status));
    }

    [Fact]
    public async Task Two_spellings_cause_no_comparison_while_they_stay_as_they_are()
    {
        await using AgentHarness agent = await TwinsAsync("Tele", "tele");
        await agent.TtlAsync("check-84", "passing");
        await agent.SettleAsync();
        int reads = agent.Catalog.Reads;

        await agent.RegisterAsync(AgentHarness.Service("other", s_alive));
        await agent.TtlAsync("alive", "passing");
        using (agent.Catalog.Hold())
            Assert.True(agent.Agent.UpdateTtlAsync("check-84", "passing", "", CancellationToken.None).IsCompletedSuccessfully);
        await agent.SettleAsync();

        Assert.Equal(reads, agent.Catalog.Reads);
    }

    private static async Task<AgentHarness> TwinsAsync(params string[] ids)
    {
        AgentHarness agent = await AgentHarness.StartAsync();
        foreach (string id in ids)
            await agent.RegisterAsync(AgentHarness.Service(id, AgentHarness.Ttl(600, $"of-{id}", $"check-{(int)id[0]}")));
        return agent;
    }

    private static string Held(AgentHarness agent) =>
        $"{agent.Catalog.Service("tele")?.Id}: {Assert.Single(agent.Catalog.Tables.ChecksOfNode("n1")).Name}";
}
