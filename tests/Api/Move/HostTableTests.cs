using System.Buffers;
using Praetor.Api.Move;
using Praetor.Api.Move.Servers;
using Praetor.Core.Consensus;
using Praetor.Core.Ports;
using Praetor.Core.State;
using Praetor.Core.State.Catalog;
using Praetor.Core.State.Move;
using Praetor.Tests.Agent;
using Praetor.Tests.State;
using Praetor.Tests.Support;

namespace Praetor.Tests.Move;

/// <summary>What the leader makes of the reports of hosts, and what it tells them.</summary>
public sealed class HostTableTests : IAsyncLifetime
{
    private static readonly MoveState s_first = MoveUnderWay.First;

    private MoveUnderWay _move = null!;

    public async ValueTask InitializeAsync() => _move = await MoveUnderWay.StartAsync();

    public ValueTask DisposeAsync() => _move.DisposeAsync();

    [Fact]
    public async Task A_server_without_a_vote_gives_up_a_silent_leader()
    {
        var time = new ManualTime();
        await using TestServer follower = await TestServer.StartAsync(new TestServerOptions { HasLeader = false, Time = time });
        var heartbeat = new ArrayBufferWriter<byte>();
        RaftMessageCodec.EncodeHead(heartbeat, new RaftMessage(RaftMessageKind.Append, "s0", "s1", 1), []);
        follower.Runtime.Receive(new Caller("s0", ""), ServerMethod.Raft, heartbeat.WrittenMemory);
        await AgentHarness.UntilAsync(() => HostTable.LeaderOf(follower.Runtime) == "s0", "no leader");

        time.Advance(TimeSpan.FromSeconds(6));

        Assert.Equal(("s0", null), (follower.Runtime.LeaderId, HostTable.LeaderOf(follower.Runtime)));
    }

    [Fact]
    public async Task A_client_with_the_id_of_a_server_does_not_confirm_for_it()
    {
        await _move.WriteAsync(s_first);

        Assert.True((await _move.ReportAsync("c1")).IsNoted);
        Assert.Equal(("s1", false), (_move.Hosts.SilentServer(s_first)?.Name, _move.Hosts.HasServer("id-s1")));

        await _move.ReportAsync("s1", isServer: true);
        Assert.Null(_move.Hosts.SilentServer(s_first));
    }

    [Theory]
    [InlineData("c2", "c1", "node:write")]
    [InlineData("c1", "", "node:write")]
    [InlineData("c1", "unknown", "ACL not found")]
    public async Task A_client_whose_token_is_refused_learns_of_the_move_but_is_not_noted(string node, string token, string refusal)
    {
        await _move.WriteAsync(s_first);

        HostOrder order = await _move.ReportAsync(node, token: token);

        Assert.Equal((1, false, false), (order.Move!.Revision, order.IsNoted, _move.Hosts.HasClient(node)));
        Assert.Contains(refusal, order.Refusal, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(true, "", "secret")]
    [InlineData(false, "c1", "")]
    [InlineData(false, "unknown", "")]
    public async Task Only_servers_get_the_token_of_the_move(bool isServer, string token, string told)
    {
        await _move.WriteAsync(s_first);

        Assert.Equal(told, (await _move.ReportAsync("c1", isServer, token)).Move!.Token);
    }

    [Fact]
    public async Task A_report_from_before_the_start_is_not_noted_and_gets_no_token()
    {
        using var stop = new CancellationTokenSource();
        Task running = _move.Hosts.RunAsync(stop.Token);
        Task<HostOrder> asked = _move.ReportAsync("c1", token: "unknown");
        Assert.False(asked.IsCompleted);

        await _move.WriteAsync(s_first);

        HostOrder order = await asked;
        Assert.Equal((1, "", false), (order.Move!.Revision, order.Move.Token, _move.Hosts.HasClient("c1")));
        await stop.CancelAsync();
        await running.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
    }

    [Fact]
    public async Task A_host_with_the_revision_of_an_earlier_move_confirms_nothing()
    {
        await _move.WriteAsync(s_first);
        Task<HostOrder> asked = _move.ReportAsync("s1", isServer: true, done: 9, known: 9);

        _move.Time.Advance(HostReport.WaitIn(s_first));

        Assert.Contains("an earlier move", (await asked).Refusal, StringComparison.Ordinal);
        Assert.NotNull(_move.Hosts.SilentServer(s_first));
    }

    [Fact]
    public async Task An_objection_counts_for_an_attempt_only_if_the_host_has_looked_again()
    {
        await _move.WriteAsync(s_first);

        await _move.ReportAsync("c1", done: 1, found: new("web would be lost", "Reload", CanGiveUp: true));

        Assert.Equal("c1: web would be lost. Reload", $"{Assert.Single(_move.Hosts.Objections(revision: 1))}");
        Assert.Empty(_move.Hosts.Objections(revision: 2));
    }

    [Fact]
    public async Task A_host_that_cannot_store_an_attempt_objects_to_it()
    {
        await _move.WriteAsync(s_first);
        var report = new HostReport("c1", "", "c1", 0, 0, []) { IsStuck = true, Objections = [new("no space", "Make room", true)] };

        await _move.Hosts.AnswerAsync(report.Encode(), isServer: false, default);

        Assert.Equal("no space", Assert.Single(_move.Hosts.Objections(revision: 2)).Text);
    }

    /// <summary>The move wants s1. A capital is a voter.</summary>
    [Theory]
    [InlineData("OWN LEFT", 1, "OWN")]
    [InlineData("OWN", 0, "OWN s1")]
    [InlineData("OWN s1", 0, "OWN s1")]
    [InlineData("OWN s1", 1, "OWN S1")]
    public async Task A_server_that_has_left_goes_first_and_a_new_one_votes_when_it_has_the_copy(string before, long applied, string after)
    {
        await _move.WriteAsync(s_first);
        await _move.ReportAsync("s1", isServer: true, applied: applied);
        var now = new ClusterConfiguration(
            [.. before.Split(' ').Select(each => new ServerMember($"id-{each.ToLowerInvariant()}", "", char.IsUpper(each[0])))]);

        ClusterConfiguration next = CopyServers.Step(now, s_first, _move.Hosts, "id-own") ?? now;

        Assert.Equal(after, string.Join(' ', next.Servers.Select(each => each.IsVoter ? each.Id[3..].ToUpperInvariant() : each.Id[3..])));
    }

    [Fact]
    public async Task A_late_report_takes_no_confirmation_back()
    {
        await _move.WriteAsync(s_first);
        await _move.ReportAsync("s1", isServer: true, done: 1);

        await _move.ReportAsync("s1", isServer: true, done: 0);

        Assert.Null(_move.Hosts.SilentServer(s_first));
    }

    [Fact]
    public async Task The_leader_does_not_wait_for_a_client_that_has_long_been_silent()
    {
        await _move.WriteAsync(s_first);
        await _move.ReportAsync("c1", done: 0);
        Assert.True(_move.Hosts.HasSilentClient(s_first));

        _move.Time.Advance(TimeSpan.FromSeconds(15));

        Assert.Equal((false, false), (_move.Hosts.HasSilentClient(s_first), _move.Hosts.HasClient("c1")));
    }

    [Fact]
    public async Task A_client_that_has_long_been_silent_is_forgotten()
    {
        await _move.WriteAsync(s_first);
        await _move.ReportAsync("c1");
        _move.Time.Advance(TimeSpan.FromSeconds(15));
        using var stop = new CancellationTokenSource();

        Task running = _move.Hosts.RunAsync(stop.Token);

        Assert.Equal(1, (await _move.ReportAsync("s1", isServer: true)).Hosts);
        await stop.CancelAsync();
        await running.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
    }

    [Theory]
    [InlineData(MovePhase.Switched, "c1", 1)]
    [InlineData(MovePhase.Switched, "unknown", 0)]
    [InlineData(MovePhase.Ready, "c1", 0)]
    public async Task A_host_gets_its_checks_with_the_switch_if_its_token_is_good(MovePhase phase, string token, int checks)
    {
        RegisterRequest node = StateHarness.Node("c1") with { Checks = [StateHarness.Check("web", "warning")] };
        await _move.Server.ProposeAsync(node.Encode(), default);
        await _move.WriteAsync(s_first with { Phase = phase });

        HostOrder order = await _move.ReportAsync("c1", token: token);

        Assert.Equal(Enumerable.Repeat(new SeededCheck("web", "warning", ""), checks), order.Checks);
    }
}
