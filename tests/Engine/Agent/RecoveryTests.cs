using Praetor.Core.State.Catalog;
using Praetor.Runtime.Acl;
using Praetor.Runtime.Agent;
using Praetor.Runtime.Agent.Checks;
using Praetor.Tests.Support;

namespace Praetor.Tests.Agent;

/// <summary>A check fails and recovers after the token of its registration has ended (http-agent 4.2).</summary>
public sealed class RecoveryTests
{
    private const string Web = "service:web";
    private const string Rules = """node_prefix "" { policy = "write" } service_prefix "" { policy = "read" }""";

    private readonly Dictionary<string, string> _rules = new() { ["agent"] = Rules, ["own"] = Rules };
    private readonly FakeCatalog _catalog = new() { AcceptedToken = "agent" };
    private readonly RuledCallers _callers;

    public RecoveryTests() => _callers = new RuledCallers(_rules);

    [Theory]
    [InlineData("passing", false)]
    [InlineData("passing", true)]
    [InlineData("warning", false)]
    [InlineData("warning", true)]
    [InlineData("critical", false)]
    [InlineData("critical", true)]
    public async Task A_check_returns_to_the_status_that_its_own_token_wrote_last(string last, bool restarts)
    {
        await using AgentHarness first = await WithWebAsync(last);
        EndToken();
        await first.TtlAsync(Web, "critical");
        Assert.Equal("critical", _catalog.Check(Web)!.Status);
        await using AgentHarness agent = restarts ? await StartAsync(first) : first;

        await agent.TtlAsync(Web, "passing");

        Assert.Equal(last, _catalog.Check(Web)!.Status);
    }

    [Fact]
    public async Task A_demotion_that_an_earlier_release_left_is_taken_back_at_the_start()
    {
        await using AgentHarness first = await WithWebAsync("passing");
        EndToken();
        _catalog.Edit(new RegisterRequest { Node = first.Agent.Node, Checks = [_catalog.Check(Web)! with { Status = "critical" }] });

        await using AgentHarness second = await StartAsync(first);

        Assert.Equal("passing", _catalog.Check(Web)!.Status);
    }

    [Fact]
    public async Task A_recovery_that_the_servers_refuse_is_repeated_at_the_next_full_sync()
    {
        await using AgentHarness agent = await WithWebAsync("passing");
        EndToken();
        await agent.TtlAsync(Web, "critical");
        _catalog.AcceptedToken = null;
        await agent.TtlAsync(Web, "passing");
        _catalog.AcceptedToken = "agent";

        await agent.FullSyncAsync();

        Assert.Equal("passing", _catalog.Check(Web)!.Status);
    }

    [Theory]
    [InlineData(null)]
    [InlineData("first")]
    [InlineData("second")]
    public async Task An_alias_recovers_with_its_service(string? bootOfRestart)
    {
        await using AgentHarness first = await WithWebAsync("passing");
        ServiceDefinition front = AgentHarness.Service("front", new CheckSpec { AliasService = "web" });
        Assert.Null(await first.Agent.RegisterServiceAsync(front, "own", false, CancellationToken.None));
        await first.UntilAsync(() => _catalog.Check("service:front")?.Status == "passing");
        EndToken();
        await first.TtlAsync(Web, "critical");
        await first.UntilAsync(() => _catalog.Check("service:front")?.Status == "critical");
        await using AgentHarness agent = bootOfRestart is null ? first : await StartAsync(first, bootOfRestart);

        await agent.TtlAsync(Web, "passing");

        await agent.UntilAsync(() => _catalog.Check("service:front")?.Status == "passing");
    }

    private void EndToken()
    {
        _rules.Remove("own");
        _callers.Forget();
        _catalog.Refusal = "ACL not found";
    }

    private async Task<AgentHarness> WithWebAsync(string status)
    {
        AgentHarness agent = await StartAsync();
        ServiceDefinition web = AgentHarness.Service("web", AgentHarness.Ttl(600));
        Assert.Null(await agent.Agent.RegisterServiceAsync(web, "own", false, CancellationToken.None));
        await agent.TtlAsync(Web, status);
        return agent;
    }

    private async Task<AgentHarness> StartAsync(AgentHarness? before = null, string bootId = "first")
    {
        if (before is not null)
            await before.DisposeAsync();
        var tokens = new AgentTokens();
        tokens.Set(AgentTokens.Agent, "agent");
        return await AgentHarness.StartAsync(catalog: _catalog, store: before?.Store, tokens: tokens, callers: _callers, bootId: bootId);
    }
}
