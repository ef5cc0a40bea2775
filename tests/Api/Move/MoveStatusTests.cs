using System.Text.Json;
using Praetor.Api.Move;
using Praetor.Api.Move.Servers;
using Praetor.Core.Acl;
using Praetor.Core.Gossip;
using Praetor.Core.State;
using Praetor.Core.State.Catalog;
using Praetor.Core.State.Move;
using Praetor.Core.State.Peering;
using Praetor.Core.State.Restore;
using Praetor.Tests.State;
using Praetor.Tests.Support;

namespace Praetor.Tests.Move;

/// <summary>The states of hosts, and what stops the next step (move 2).</summary>
public sealed class MoveStatusTests
{
    private const string Free = "no obstacle", Stops = "obstacle", MayGiveUp = "obstacle that can be given up";

    [Theory]
    [InlineData("c1", true, true, "front", Free)]
    [InlineData("c1", true, false, "consul", MayGiveUp)]
    [InlineData("c1", false, true, "down", Free)]
    [InlineData("s1", true, true, "front", Free)]
    [InlineData("s1", true, false, "consul", Stops)]
    [InlineData("s1", false, true, "down", Stops)]
    [InlineData("s-new", true, true, "front", Stops)]
    [InlineData("s-removed", false, false, "down", Free)]
    public async Task Before_the_switch_gossip_and_reports_decide(string node, bool isAlive, bool reports, string state, string effect)
    {
        await using MoveUnderWay move = await MoveUnderWay.StartAsync();
        await move.WriteAsync(MoveUnderWay.First);
        bool isServer = node[0] == 's';
        if (reports)
            await move.ReportAsync(node, isServer);
        var tags = new Dictionary<string, string> { ["id"] = $"id-{node}", ["role"] = isServer ? "consul" : "node", ["build"] = "1.7.3:" };
        MemberStatus seen = isAlive ? MemberStatus.Alive : MemberStatus.Failed;
        var member = new Member { Name = node, Addr = "10.0.0.1", Tags = tags, Status = seen };

        var status = MoveStatus.Before(move.Server.Root, [member], move.Hosts, ["id-s1"]);

        Assert.Equal((new MovedHost(node, "10.0.0.1", isServer, state, "1.7.3"), effect), (Assert.Single(status.Hosts), EffectOf(status)));
    }

    [Theory]
    [InlineData(PeeringState.Pending, MayGiveUp)]
    [InlineData(PeeringState.Terminated, Free)]
    public async Task A_peering_stops_the_switch_until_it_has_ended(PeeringState state, string effect)
    {
        await using MoveUnderWay move = await MoveUnderWay.StartAsync();
        await move.Server.ProposeAsync(new SetPeering(new PeeringRecord { Id = "1", Name = "east", State = state }).Encode(), default);
        await move.WriteAsync(MoveUnderWay.First);

        Assert.Equal(effect, EffectOf(MoveStatus.Before(move.Server.Root, [], move.Hosts, [])));
    }

    [Theory]
    [InlineData(MovePhase.Switched, false, "passing", false, "praetor", Free)]
    [InlineData(MovePhase.Switched, false, "passing", true, "consul", MayGiveUp)]
    [InlineData(MovePhase.Switched, false, "critical", true, "down", Free)]
    [InlineData(MovePhase.Switched, true, "critical", false, "down", MayGiveUp)]
    [InlineData(MovePhase.Switched, true, "critical", true, "down", Free, true)]
    [InlineData(MovePhase.Finished, true, "passing", false, "finished", Free)]
    [InlineData(MovePhase.Finished, false, "passing", true, "consul", Free)]
    public void After_the_switch_the_catalog_decides(
        MovePhase phase, bool isServer, string health, bool isAwaited, string state, string effect, bool wasReplaced = false)
    {
        var catalog = new StateHarness();
        CheckRecord gossip = StateHarness.Check("serfHealth", health);
        catalog.Register(StateHarness.Node("without-agent"));
        catalog.Register(StateHarness.Node("n1") with
        {
            Service = StateHarness.Service(isServer ? "consul" : "web"),
            Checks = [isAwaited ? AwaitedAgents.Marked(gossip, new ManualTime().GetUtcNow()) : gossip],
        });

        MoveServer[] servers = isServer && !wasReplaced ? [new("", "id", "n1", "10.0.0.1:8300", 8301)] : [];
        var status = MoveStatus.After(catalog.Root with { Move = new MoveState { Phase = phase, Servers = servers } });

        Assert.Equal((new MovedHost("n1", "10.0.0.1", isServer, state), effect), (Assert.Single(status.Hosts), EffectOf(status)));
    }

    [Theory]
    [InlineData("{'Config':{'Version':'1.7.3'}}", MayGiveUp)]
    [InlineData("{'Config':{'Version':'1.15.0dev'}}", MayGiveUp)]
    [InlineData("{'Config':{'Version':'2.0.4'}}", Free)]
    [InlineData("{'Config':{'Version':'2.0.4'},'xDS':{'SupportedProxies':{'envoy':['1.35.3','1.32.12']}}}", MayGiveUp)]
    [InlineData("{'Config':{'Version':'1.22.9'},'xDS':{'SupportedProxies':{'envoy':['1.35.3','1.33.0']}}}", Free)]
    public async Task A_mesh_stops_the_switch_if_its_Consul_supports_Envoys_that_Praetor_refuses(string self, string effect)
    {
        await using ScriptedChild child = new ScriptedChild().Listening();
        var catalog = new StateHarness();
        catalog.Register(StateHarness.Node("n1") with { Service = StateHarness.Service("edge") with { Kind = ServiceKinds.MeshGateway } });

        Task<Obstacle?> asked = MoveStatus.OfEnvoysAsync(catalog.Root, child.Api, "secret", TestContext.Current.CancellationToken);
        using ScriptedChild.Call call = await child.AcceptAsync();
        await call.ReadAsync();
        await call.AnswerAsync(self.Replace('\'', '"'));

        var status = new MoveStatus(null, [], await asked is { } obstacle ? [obstacle] : []);
        Assert.Equal(effect, EffectOf(status));
        Assert.Empty(status.Remaining(new MoveRequest(MoveVerb.Switch) { GivenUp = ["old-envoys"] }));
    }

    [Theory]
    [InlineData("1.22.7:abc", Free)]
    [InlineData("2.1.0dev:", Free)]
    [InlineData("2.2.0:abc", MayGiveUp)]
    [InlineData("nightly", MayGiveUp)]
    public async Task A_Consul_that_is_unknown_stops_the_switch(string build, string effect)
    {
        await using MoveUnderWay move = await MoveUnderWay.StartAsync();
        await move.WriteAsync(MoveUnderWay.First);
        await move.ReportAsync("c1");
        var tags = new Dictionary<string, string> { ["build"] = build };
        var member = new Member { Name = "c1", Addr = "10.0.0.1", Tags = tags, Status = MemberStatus.Alive };

        Assert.Equal(effect, EffectOf(MoveStatus.Before(move.Server.Root, [member], move.Hosts, [])));
    }

    [Theory]
    [InlineData(ServiceKinds.MeshGateway, "by default at 1970-01-01T00:11:00Z$")]
    [InlineData("", "^$")]
    public void A_mesh_is_told_when_its_long_connections_end(string kind, string told)
    {
        var catalog = new StateHarness();
        catalog.Register(StateHarness.Node("n1") with { Service = StateHarness.Service("edge") with { Kind = kind } });
        var status = new MoveStatus(new MoveState { Phase = MovePhase.Finished, CopiedAtMs = 60_000 }, [], []);

        Assert.Matches(told, status.WithDrain(catalog.Root).Drain);
    }

    [Theory]
    [InlineData("operator = \"read\"", false)]
    [InlineData("acl = \"write\"", true)]
    public void Only_a_management_token_sees_the_services_in_an_objection(string rules, bool sees)
    {
        var status = new MoveStatus(MoveUnderWay.First, [], [new("c1", "payroll would be lost", "Do") { IsObjection = true }]);

        string text = status.AnswerFor(Acl.TestRights.Of(rules, allowsByDefault: false)).Text;

        Assert.Equal(sees, text.Contains("payroll", StringComparison.Ordinal));
    }

    [Fact]
    public async Task Without_proxies_Consul_is_not_asked_about_Envoys()
    {
        await using var child = new ScriptedChild();
        var catalog = new StateHarness();
        catalog.Register(StateHarness.Node("n1") with { Service = StateHarness.Service("web") });

        Assert.Null(await MoveStatus.OfEnvoysAsync(catalog.Root, child.Api, "secret", TestContext.Current.CancellationToken));
    }

    [Fact]
    public void Only_what_can_be_given_up_is()
    {
        var status = new MoveStatus(null, [], [new("c1", "old", "Do", true), new("c2", "old", "Do", true), new("s1", "down", "Do")]);

        var refused = Assert.Throws<MoveRefusedException>(() => status.Refuse(new MoveRequest(MoveVerb.Switch) { GivenUp = ["C1", "s1"] }));

        Assert.Matches("it:\n  c2: old. Do\n  s1: down. Do\n.*-give-up", refused.Message);
    }

    [Fact]
    public void A_refusal_counts_what_it_does_not_name()
    {
        var status = new MoveStatus(null, [], [.. Enumerable.Range(0, 5000).Select(static i => new Obstacle($"s{i}", "down", "Do"))]);

        var refused = Assert.Throws<MoveRefusedException>(() => status.Refuse(new MoveRequest(MoveVerb.Switch)));

        Assert.EndsWith("s19: down. Do\n  and 4980 more: see `praetor move status`", refused.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void The_answer_has_no_token_and_only_the_nodes_that_the_caller_may_read()
    {
        Authorizer rights = Acl.TestRights.Of("""node "c1" { policy = "read" }""", allowsByDefault: false);
        var status = new MoveStatus(MoveUnderWay.First.Next(MovePhase.Fencing),
            [new("c1", "10.0.0.1", false, "front"), new("c2", "10.0.0.2", false, "consul")],
            [new("c2", "old", "Do") { IsOfNode = true }, new("east", "peered", "Do")]);

        string text = status.AnswerFor(rights).Text;

        using var json = JsonDocument.Parse(text);
        IEnumerable<string?> All(string list, string field) =>
            json.RootElement.GetProperty(list).EnumerateArray().Select(each => each.GetProperty(field).GetString());
        Assert.Equal("switching", json.RootElement.GetProperty("Phase").GetString());
        Assert.Equal(["c1", "(hidden by ACLs)", "east"], All("Hosts", "Node").Concat(All("Obstacles", "Subject")));
        Assert.DoesNotMatch("secret|c2", text);
    }

    private static string EffectOf(MoveStatus status) =>
        status.Obstacles.Count == 0 ? Free : Assert.Single(status.Obstacles).CanGiveUp ? MayGiveUp : Stops;
}
