using Praetor.Api.Move;
using Praetor.Api.Move.Servers;
using Praetor.Core.Move;
using Praetor.Core.State.Move;
using Praetor.Tests.Support;

namespace Praetor.Tests.Move;

/// <summary>What the leader asks the frozen survivor, and which answers it passes on (move 4).</summary>
public sealed class SurvivorReadsTests : IAsyncLifetime
{
    private const string Session = """[{"ID":"1","Node":"c1"}]""";

    private static readonly ConsulRaft s_raft = new(IsLeader: true, 1, ["a", "b", "c"], []);
    private static readonly MoveState s_fenced = MoveUnderWay.First with { Phase = MovePhase.Fencing, Attempt = 1 };

    private readonly ScriptedChild _child = new ScriptedChild().Listening();
    private MoveUnderWay _move = null!;

    public async ValueTask InitializeAsync() => await (_move = await MoveUnderWay.StartAsync()).WriteAsync(s_fenced);

    public async ValueTask DisposeAsync()
    {
        await _child.DisposeAsync();
        await _move.DisposeAsync();
    }

    [Fact]
    public async Task A_read_without_a_token_does_not_get_the_default_token_of_the_server()
    {
        Task<MoveAnswer> asked = AskAsync("/v1/kv/a?stale", token: "");

        Assert.Contains("X-Consul-Token: anonymous\r\n", await AnswerAsync("value"), StringComparison.Ordinal);
        Assert.Equal("value"u8.ToArray(), HeldAnswer.Decode((await asked).Body).Body);
    }

    [Theory]
    [InlineData("/v1/kv/a", false)]
    [InlineData("/v1/agent/self", true)]
    [InlineData("/v1/kv/%62locked", true)]
    [InlineData("/v1/kv/a HTTP/1.1\r\n", true)]
    public async Task Consul_is_asked_only_for_its_state_and_only_when_it_is_frozen(string target, bool isFrozen) =>
        Assert.Equal((409, false), ((await AskAsync(target, isFrozen: isFrozen)).Status, _child.IsCalled));

    [Fact]
    public async Task An_answer_that_comes_after_the_abort_is_dropped()
    {
        Task<MoveAnswer> asked = AskAsync("/v1/kv/a?stale");

        await _move.WriteAsync(Switcher.Abort(s_fenced, "a test"));
        await AnswerAsync("value");

        Assert.Equal(409, (await asked).Status);
    }

    [Theory]
    [InlineData("10.0.0.1:8300", "write", Session, "PUT /v1/session/renew/1 ", 200)]
    [InlineData("", "write", Session, "GET /v1/session/info/1?stale ", 200)]
    [InlineData("", "newer", Session, "GET ", 200)]
    [InlineData("", "read", Session, "GET ", 409)]
    [InlineData("", "write", "[]", "GET ", 409)]
    public async Task A_renewal_reaches_the_timer_or_needs_its_session_and_right(
        string leader, string token, string found, string line, int status)
    {
        Task<MoveAnswer> asked = AskAsync("/v1/session/renew/1?stale", token);

        await AnswerAsync($"\"{leader}\"");

        Assert.StartsWith(line, await AnswerAsync(found), StringComparison.Ordinal);
        Assert.Equal(status, (await asked).Status);
    }

    private Task<MoveAnswer> AskAsync(string target, string token = "write", bool isFrozen = true)
    {
        var callers = new RuledCallers(((string[])["read", "write"]).ToDictionary(
            each => each, each => $$"""session "c1" { policy = "{{each}}" }"""));
        var attempt = new SwitchAttempt(1, s_raft) { Frozen = isFrozen ? s_raft : null };
        return new SurvivorReads(_move.Server, _child.Api, callers, ["/v1/kv/blocked"], _move.Time)
            .AnswerAsync(new MoveRequest(MoveVerb.Read, token) { Target = target }, attempt, default);
    }

    private async Task<string> AnswerAsync(string body)
    {
        using ScriptedChild.Call call = await _child.AcceptAsync();
        string request = await call.ReadAsync();
        await call.AnswerAsync(body);
        return request;
    }
}
