using System.Diagnostics.Metrics;
using Praetor.Core.Acl;
using Praetor.Runtime.Acl;
using Praetor.Runtime.Agent;
using Praetor.Runtime.Agent.Sync;
using Praetor.Tests.Support;

namespace Praetor.Tests.Agent;

/// <summary>Anti-entropy uses the right tokens, and does not repeat what they do not allow (acl 9).</summary>
public class SyncTokenTests
{
    private const string Advised = "Node info update blocked by ACLs: node=x error=Permission denied advice=give this agent a token that may write its node: acl set-agent-token agent TOKEN";

    [Fact]
    public async Task Each_request_to_the_catalog_carries_the_token_that_belongs_to_it()
    {
        AgentTokens tokens = Tokens();
        var definitions = new AgentDefinitions { Services = [AgentHarness.Service("filed"), AgentHarness.Service("owned") with { Token = "own" }] };
        await using AgentHarness harness = await AgentHarness.StartAsync(definitions: definitions, tokens: tokens);

        await harness.RegisterAsync(AgentHarness.Service("web"));
        Assert.Null(await harness.Agent.RegisterServiceAsync(AgentHarness.Service("db"), "request", false, CancellationToken.None));
        Assert.Null(await harness.Agent.DeregisterServiceAsync("db", CancellationToken.None));

        Assert.Equal(["read n1: agent", "register : agent", "register filed: files", "register owned: own", "register web: default", "register db: request", "deregister db: agent"],
            harness.Catalog.Tokens.Distinct());
    }

    [Theory]
    [InlineData("Permission denied: token lacks permission 'service:write' on \"web\"")]
    [InlineData("ACL not found")]
    public async Task A_blocked_registration_is_logged_and_repeated_at_the_next_full_sync_only(string denial)
    {
        var log = new RecordedLog();
        await using AgentHarness harness = await AgentHarness.StartAsync(tokens: Tokens(), log: log);
        harness.Catalog.Refusal = denial;
        await harness.RegisterAsync(AgentHarness.Service("web"));
        Assert.True(log.Contains("Service registration blocked by ACLs: service=web"));
        int requests = harness.Catalog.Requests;

        await harness.SettleAsync();
        Assert.Equal(requests, harness.Catalog.Requests);

        harness.Catalog.Refusal = null;
        await harness.FullSyncAsync();
        Assert.NotNull(harness.Catalog.Service("web"));
    }

    [Fact]
    public async Task A_blocked_registration_is_repeated_at_once_with_another_token()
    {
        await using AgentHarness harness = await AgentHarness.StartAsync(tokens: Tokens());
        harness.Catalog.Refusal = "Permission denied";
        await harness.RegisterAsync(AgentHarness.Service("web"));
        harness.Catalog.Refusal = null;

        Assert.Null(await harness.Agent.RegisterServiceAsync(AgentHarness.Service("web"), "better", false, CancellationToken.None));

        Assert.NotNull(harness.Catalog.Service("web"));
    }

    [Fact]
    public async Task A_trigger_during_a_full_sync_causes_another_within_seconds()
    {
        await using AgentHarness harness = await AgentHarness.StartAsync();
        Task running;
        using (harness.Catalog.Hold())
        {
            harness.Time.Advance(TimeSpan.FromMinutes(2));
            running = harness.SettleAsync();
            await harness.UntilAsync(() => harness.Catalog.HasHeld);
            harness.Agent.TriggerFullSync();
        }

        await running;
        int reads = harness.Catalog.Reads;
        harness.Time.Advance(TimeSpan.FromSeconds(3));
        await harness.SettleAsync();

        Assert.Equal(reads + 1, harness.Catalog.Reads);
    }

    [Fact]
    public async Task An_agent_token_that_does_not_exist_is_logged_with_what_to_do()
    {
        var log = new RecordedLog();
        var catalog = new FakeCatalog();
        await using AgentHarness harness = await AgentHarness.StartAsync(catalog: catalog, tokens: Tokens(), log: log);
        catalog.Fault = new UnknownTokenException();

        await log.UntilAsync("error=ACL not found advice=give this agent a token", () => harness.Time.Advance(TimeSpan.FromSeconds(10)));
    }

    [Fact]
    public async Task An_agent_is_synced_although_the_catalog_refuses_its_node()
    {
        var catalog = new FakeCatalog { Refusal = "Permission denied" };
        await using AgentHarness harness = await AgentHarness.StartAsync(catalog: catalog, tokens: Tokens());

        await harness.FullSyncAsync();

        Assert.True(harness.Agent.IsSynced);
    }

    [Fact]
    public async Task A_blocked_node_update_does_not_prevent_the_registration_of_services()
    {
        var log = new RecordedLog();
        var catalog = new FakeCatalog { Refusal = "Permission denied" };
        await using AgentHarness harness = await AgentHarness.StartAsync(catalog: catalog, tokens: Tokens(), log: log);
        Assert.True(log.Contains("Node info update blocked by ACLs: node=n1"));
        catalog.Refusal = null;

        await harness.RegisterAsync(AgentHarness.Service("web"));

        Assert.True(catalog.Registrations[^1] is { SkipNodeUpdate: true, Service.Id: "web" });
    }

    [Theory]
    [InlineData("node", "registration", "Node info update")]
    [InlineData("service", "registration", "Service registration")]
    [InlineData("service", "deregistration", "Service deregistration")]
    [InlineData("check", "registration", "Check registration")]
    [InlineData("check", "deregistration", "Check deregistration")]
    public void Blocked_syncs_are_logged_and_counted_other_refusals_are_only_logged(string kind, string action, string text)
    {
        using var meter = new Meter("test");
        List<string> counted = [];
        using var listener = new MeterListener { InstrumentPublished = (instrument, own) => { if (instrument.Meter == meter) own.EnableMeasurementEvents(instrument); } };
        listener.SetMeasurementEventCallback<long>((instrument, _, _, _) => counted.Add(instrument.Name));
        listener.Start();
        var log = new RecordedLog();
        var refusals = new SyncRefusals(log, meter);

        Assert.True(refusals.Handle(new(kind, "x"), action, Core.RequestFailure.OfWire("Permission denied")));
        Assert.False(refusals.Handle(new(kind, "x"), action, Core.RequestFailure.OfWire("too long")));

        Assert.Equal([$"acl.blocked.{kind}.{action}"], counted);
        Assert.Equal([kind == "node" ? Advised : $"{text} blocked by ACLs: {kind}=x error=\"Permission denied\"", $"sync refused by the catalog: {kind}=x error=\"too long\""], log.Lines.Select(static line => line.Text));
    }

    private static AgentTokens Tokens()
    {
        var tokens = new AgentTokens();
        tokens.Configure(new Dictionary<string, string> { ["default"] = "default", ["agent"] = "agent", ["config_file_service_registration"] = "files" });
        return tokens;
    }
}
