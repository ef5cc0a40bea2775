using Praetor.Core.Acl;
using Praetor.Core.Doctor;
using Praetor.Core.State.Catalog;
using Praetor.Runtime.Agent;
using Praetor.Runtime.Agent.Checks;
using Praetor.Tests.Support;

namespace Praetor.Tests.Agent;

/// <summary>
/// A catalog that refuses every registration, as after a token has ended (http-agent 4.2).
/// </summary>
public sealed class DemotionTests
{
    private static readonly ServiceDefinition s_web = AgentHarness.Service("web", AgentHarness.Ttl(600) with { Status = "passing" });

    [Theory]
    [InlineData("critical", false)]
    [InlineData("warning", true)]
    public async Task A_service_whose_status_cannot_be_written_is_deregistered_only_if_it_is_critical(string status, bool stays)
    {
        await using AgentHarness agent = await RefusedAsync();

        await agent.TtlAsync("service:web", status);

        Assert.Equal(stays, agent.Catalog.Service("web") is not null);
        Assert.Equal(stays ? SymptomKind.LeftHealthy : SymptomKind.RefusedRegistration, Assert.Single(agent.Agent.Troubles()).Kind);
    }

    [Fact]
    public async Task An_update_waits_for_a_demotion_that_is_under_way()
    {
        await using AgentHarness agent = await RefusedAsync();
        TaskCompletionSource arrived = new(TaskCreationOptions.RunContinuationsAsynchronously), released = new();
        agent.Catalog.BeforeDeregistration = () =>
        {
            arrived.SetResult();
            return released.Task;
        };
        Task first = agent.TtlAsync("service:web", "critical");
        await arrived.Task;

        Task second = agent.TtlAsync("service:web", "critical");

        Assert.False(second.IsCompleted);
        released.SetResult();
        await Task.WhenAll(first, second);
    }

    [Theory]
    [InlineData(81, false)]
    [InlineData(80, true)]
    public async Task A_refused_change_takes_the_service_out_only_if_it_has_moved(int port, bool stays)
    {
        await using AgentHarness agent = await RefusedAsync();

        await agent.RegisterAsync(s_web with { Service = new ServiceRecord { Name = "web", Port = port, Tags = ["new"] } });

        Assert.Equal(stays, agent.Catalog.Service("web") is not null);
        Assert.Equal("the catalog refuses the registration of service \"web\" (ACL not found)", Assert.Single(agent.Agent.Troubles()).Text);
    }

    [Fact]
    public async Task A_trouble_ends_when_the_catalog_accepts_again()
    {
        await using AgentHarness agent = await RefusedAsync();
        await agent.TtlAsync("service:web", "warning");
        await agent.TtlAsync("service:web", "passing");
        await agent.FullSyncAsync();
        Assert.Equal(SymptomKind.RefusedRegistration, Assert.Single(agent.Agent.Troubles()).Kind);

        agent.Catalog.Refusal = null;
        await agent.FullSyncAsync();

        Assert.Empty(agent.Agent.Troubles());
    }

    [Fact]
    public async Task A_failing_check_of_the_node_that_the_catalog_never_took_is_not_added_with_the_agent_token()
    {
        await using AgentHarness agent = await RefusedAsync();
        await agent.RegisterAsync(AgentHarness.Ttl(600, "disk"));
        int requests = agent.Catalog.Requests;

        await agent.TtlAsync("disk", "critical", "full");

        Assert.Equal(requests + 1, agent.Catalog.Requests);
    }

    [Fact]
    public async Task An_alias_whose_token_has_ended_still_fails_with_its_service()
    {
        Dictionary<string, string> tokens = new() { ["own"] = """service_prefix "" { policy = "write" }""" };
        var callers = new RuledCallers(tokens);
        await using AgentHarness agent = await AgentHarness.StartAsync(callers: callers);
        await agent.RegisterAsync(s_web);
        ServiceDefinition front = AgentHarness.Service("front", new CheckSpec { AliasService = "web" });
        Assert.Null(await agent.Agent.RegisterServiceAsync(front, "own", false, CancellationToken.None));
        await agent.UntilAsync(() => agent.Check("service:front").Record.Status == "passing");
        tokens.Clear();
        callers.Forget();
        await Assert.ThrowsAsync<UnknownTokenException>(async () => await callers.ResolveAsync("own", CancellationToken.None));

        await agent.TtlAsync("service:web", "critical", "secret");

        await agent.UntilAsync(() => agent.Check("service:front").Record.Status == "critical");
        Assert.DoesNotContain("secret", agent.Check("service:front").Record.Output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_alias_that_never_had_a_valid_token_fails_with_a_result()
    {
        await using AgentHarness agent = await AgentHarness.StartAsync(callers: new RuledCallers(new Dictionary<string, string>()));
        ServiceDefinition front = AgentHarness.Service("front", new CheckSpec { AliasService = "missing" });

        Assert.Null(await agent.Agent.RegisterServiceAsync(front, "ended", false, CancellationToken.None));

        await agent.UntilAsync(() => agent.Check("service:front") is { HasResult: true, Record.Status: "critical" });
    }

    [Fact]
    public async Task An_agent_whose_name_another_one_holds_leaves_the_services_of_that_one_alone()
    {
        await using AgentHarness holder = await AgentHarness.StartAsync();
        await holder.RegisterAsync(s_web);
        holder.Catalog.Refusal = "failed inserting node: Node name n1 is reserved";
        AgentOptions namesake = AgentHarness.Options with { NodeId = "99999999-2222-3333-4444-555555555555" };

        await using AgentHarness newcomer = await AgentHarness.StartAsync(namesake, catalog: holder.Catalog);
        await newcomer.FullSyncAsync();

        Assert.NotNull(holder.Catalog.Service("web"));
    }

    private static async Task<AgentHarness> RefusedAsync()
    {
        AgentHarness agent = await AgentHarness.StartAsync();
        await agent.RegisterAsync(s_web);
        agent.Catalog.Refusal = "ACL not found";
        return agent;
    }
}
