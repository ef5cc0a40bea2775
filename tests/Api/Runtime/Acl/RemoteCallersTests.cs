using Microsoft.Extensions.Logging.Abstractions;
using Praetor.Core;
using Praetor.Core.Acl;
using Praetor.Core.Memory;
using Praetor.Core.State.Acl;
using Praetor.Runtime.Acl;
using Praetor.Tests.Acl;
using Praetor.Tests.Agent;
using Praetor.Tests.Support;

namespace Praetor.Tests.Runtime.Acl;

/// <summary>How a client agent resolves tokens (acl 9).</summary>
public class RemoteCallersTests
{
    private static readonly TimeSpan s_ttl = TimeSpan.FromSeconds(30);

    private readonly ManualTime _time = new();
    private TokenAnswer? _answer = AnswerOf("web");
    private int _asked;

    [Theory]
    [InlineData(DownPolicy.ExtendCache, true, false, "accessor", true, false)]
    [InlineData(DownPolicy.AsyncCache, true, false, "accessor", true, false)]
    [InlineData(DownPolicy.Allow, true, false, "primary-dc-down", true, true)]
    [InlineData(DownPolicy.Deny, true, true, "primary-dc-down", false, false)]
    [InlineData(DownPolicy.ExtendCache, false, false, "primary-dc-down", false, false)]
    [InlineData(DownPolicy.ExtendCache, false, true, "primary-dc-down", true, true)]
    [InlineData(DownPolicy.AsyncCache, false, true, "primary-dc-down", true, true)]
    [InlineData(DownPolicy.Allow, false, false, "primary-dc-down", true, true)]
    [InlineData(DownPolicy.Deny, false, true, "primary-dc-down", false, false)]
    public async Task The_down_policy_decides_while_no_server_answers(DownPolicy policy, bool isCached, bool allowsByDefault, string accessor, bool readsWeb, bool readsOthers)
    {
        RemoteCallers callers = Callers(policy, allowsByDefault);
        if (isCached)
            await ResolveAsync(callers);
        _time.Advance(s_ttl);
        _answer = null;

        Caller caller = await ResolveAsync(callers);

        Assert.Equal((accessor, readsWeb, readsOthers || (allowsByDefault && isCached && policy != DownPolicy.Deny)),
            (caller.AccessorId, caller.Authorizer.ServiceRead("web"), caller.Authorizer.ServiceRead("db")));
        Assert.False(caller.Authorizer.AclRead);
    }

    [Theory]
    [InlineData("secret\0dc2", 1)]
    [InlineData("x", 5000)]
    public async Task A_secret_that_no_question_can_carry_is_unknown(string text, int times)
    {
        RemoteCallers callers = Callers(DownPolicy.Allow);
        string secret = string.Concat(Enumerable.Repeat(text, times));

        await Assert.ThrowsAsync<UnknownTokenException>(() => callers.ResolveAsync(secret, default).AsTask());
    }

    [Theory]
    [InlineData("web", true)]
    [InlineData("db", false)]
    public async Task A_caller_stays_the_same_object_until_its_rules_change(string service, bool isSame)
    {
        RemoteCallers callers = Callers(DownPolicy.ExtendCache);
        Caller before = await ResolveAsync(callers);
        _time.Advance(s_ttl);
        _answer = AnswerOf(service);

        Assert.Equal((isSame, 2), (ReferenceEquals(before, await ResolveAsync(callers)), _asked));
    }

    [Fact]
    public async Task An_outage_is_one_line_of_the_log_in_ten_seconds()
    {
        using var log = new LogLines();
        var callers = new RemoteCallers(static _ => throw new IOException("no leader"), new RemoteCallerOptions(false, DownPolicy.ExtendCache, s_ttl), _time, log.CreateLogger("acl"));
        for (int i = 0; i < 3; i++)
            await ResolveAsync(callers);
        _time.Advance(TimeSpan.FromSeconds(10));
        await ResolveAsync(callers);

        Assert.Equal(
            ["[WARN]  acl: no server resolves tokens, down_policy applies: error=\"no leader\"", "[WARN]  acl: no server resolves tokens, down_policy applies: error=\"no leader (2 more like this)\""],
            log.All);
    }

    [Fact]
    public async Task A_cached_answer_is_used_until_its_time_has_passed()
    {
        RemoteCallers callers = Callers(DownPolicy.ExtendCache);
        await ResolveAsync(callers);
        _answer = AnswerOf("db");
        _time.Advance(s_ttl - TimeSpan.FromSeconds(1));
        Assert.True((await ResolveAsync(callers)).Authorizer.ServiceRead("web"));

        _time.Advance(TimeSpan.FromSeconds(1));

        Assert.True((await ResolveAsync(callers)).Authorizer.ServiceRead("db"));
        Assert.Equal(2, _asked);
    }

    [Theory]
    [InlineData(-1)]
    [InlineData(1)]
    public async Task A_step_of_the_wall_clock_does_not_change_how_long_a_deleted_token_works(int hours)
    {
        RemoteCallers callers = Callers(DownPolicy.ExtendCache);
        Caller before = await ResolveAsync(callers);
        _time.StepWallClock(TimeSpan.FromHours(hours));
        _answer = new TokenAnswer(null, "ACL not found");
        Assert.Same(before, await ResolveAsync(callers));

        _time.Advance(s_ttl);

        await Assert.ThrowsAsync<UnknownTokenException>(() => ResolveAsync(callers));
    }

    [Fact]
    public async Task Enforcement_begins_in_time_after_the_wall_clock_was_set_back()
    {
        RemoteCallers callers = Callers(DownPolicy.ExtendCache);
        _answer = new TokenAnswer(null, TokenAnswer.Disabled);
        Assert.Same(Caller.Unrestricted, await ResolveAsync(callers));
        _time.StepWallClock(TimeSpan.FromHours(-1));
        _answer = AnswerOf("web");

        _time.Advance(TimeSpan.FromSeconds(30));

        Assert.False((await ResolveAsync(callers)).Authorizer.ServiceRead("db"));
    }

    [Fact]
    public async Task An_extended_answer_is_used_for_its_full_time_again()
    {
        RemoteCallers callers = Callers(DownPolicy.ExtendCache);
        await ResolveAsync(callers);
        _answer = null;
        _time.Advance(s_ttl);
        await ResolveAsync(callers);
        _time.Advance(s_ttl - TimeSpan.FromSeconds(1));
        await ResolveAsync(callers);

        Assert.Equal(2, _asked);
    }

    [Fact]
    public async Task Async_cache_answers_at_once_and_refreshes_in_the_background()
    {
        RemoteCallers callers = Callers(DownPolicy.AsyncCache);
        await ResolveAsync(callers);
        _answer = AnswerOf("db");
        _time.Advance(s_ttl);

        Assert.True((await ResolveAsync(callers)).Authorizer.ServiceRead("web"));
        await AgentHarness.UntilAsync(() => callers.ResolveAsync("secret", CancellationToken.None).AsTask().GetAwaiter().GetResult().Authorizer.ServiceRead("db"), "no refresh");
        Assert.Equal(2, _asked);
    }

    [Fact]
    public async Task A_token_that_the_servers_do_not_know_leaves_the_cache()
    {
        RemoteCallers callers = Callers(DownPolicy.ExtendCache);
        await ResolveAsync(callers);
        _time.Advance(s_ttl);
        _answer = new TokenAnswer(null, "ACL not found");
        Assert.Equal("ACL not found", (await Assert.ThrowsAsync<UnknownTokenException>(() => ResolveAsync(callers))).Message);

        _answer = null;

        Assert.Equal(Caller.Unresolved, (await ResolveAsync(callers)).AccessorId);
    }

    [Fact]
    public async Task A_token_is_refused_from_its_expiration_on_even_if_it_is_cached()
    {
        _answer = new TokenAnswer(AnswerOf("web").Token! with { ExpirationTime = _time.GetUtcNow().AddSeconds(10) });
        RemoteCallers callers = Callers(DownPolicy.ExtendCache);
        await ResolveAsync(callers);

        _time.Advance(TimeSpan.FromSeconds(10));

        await Assert.ThrowsAsync<UnknownTokenException>(() => ResolveAsync(callers));
    }

    [Fact]
    public async Task Nothing_is_enforced_for_30_seconds_after_servers_said_that_access_control_is_off()
    {
        RemoteCallers callers = Callers(DownPolicy.ExtendCache);
        _answer = new TokenAnswer(null, TokenAnswer.Disabled);
        Assert.Same(Caller.Unrestricted, await ResolveAsync(callers));
        _answer = AnswerOf("web");
        _time.Advance(TimeSpan.FromSeconds(29));
        Assert.Same(Caller.Unrestricted, await ResolveAsync(callers));

        _time.Advance(TimeSpan.FromSeconds(1));

        Assert.Equal("accessor", (await ResolveAsync(callers)).AccessorId);
    }

    [Fact]
    public async Task The_least_recently_used_token_leaves_a_full_cache()
    {
        RemoteCallers callers = Callers(DownPolicy.ExtendCache);
        for (int i = 0; i < RemoteCallers.MaxTokens; i++)
        {
            await ResolveAsync(callers, $"{i}");
            _time.Advance(TimeSpan.FromMilliseconds(1));
        }

        await ResolveAsync(callers, "0");
        await ResolveAsync(callers, "one more");
        int before = _asked;

        await ResolveAsync(callers, "0");
        Assert.Equal(before, _asked);
        await ResolveAsync(callers, "1");
        Assert.Equal(before + 1, _asked);
    }

    [Theory]
    [InlineData(true, 20)]
    [InlineData(false, 21)]
    public async Task Large_tokens_make_room_by_their_bytes_and_shared_policies_count_once(bool isShared, int asked)
    {
        var options = new RemoteCallerOptions(false, DownPolicy.ExtendCache, s_ttl);
        var callers = new RemoteCallers(AskAsync, options, _time, NullLogger.Instance) { MaxBytes = 300_000 };
        for (int i = 0; i < 20; i++)
        {
            var policy = new AclPolicyRecord { Rules = TestRights.ManyRules(isShared ? "all" : $"own{i}") };
            _answer = new TokenAnswer(new ResolvedToken("accessor", null, [policy]));
            await ResolveAsync(callers, $"secret{i}");
            _time.Advance(TimeSpan.FromMilliseconds(1));
        }

        await ResolveAsync(callers, "secret19");
        await ResolveAsync(callers, "secret0");

        Assert.Equal(asked, _asked);
    }

    [Fact]
    public async Task A_full_heap_takes_the_least_recently_used_tokens()
    {
        var ledger = new MemoryLedger(new HostShape(16 << 20));
        var options = new RemoteCallerOptions(false, DownPolicy.ExtendCache, s_ttl);
        var callers = new RemoteCallers(AskAsync, options, _time, NullLogger.Instance) { Ledger = ledger };
        for (int i = 0; i < 20; i++)
        {
            var policy = new AclPolicyRecord { Rules = TestRights.ManyRules($"own{i}") };
            _answer = new TokenAnswer(new ResolvedToken("accessor", null, [policy]));
            await ResolveAsync(callers, $"secret{i}");
            _time.Advance(TimeSpan.FromMilliseconds(1));
        }

        ledger.Limit(cacheBytes: 0, lifelineBytes: 0);
        ledger.Trim();

        Assert.NotNull(callers.FindCached("secret19"));
        Assert.Null(callers.FindCached("secret0"));
    }

    [Theory]
    [InlineData(DownPolicy.ExtendCache, 4, true)]
    [InlineData(DownPolicy.ExtendCache, 5, false)]
    [InlineData(DownPolicy.Deny, 0, false)]
    public async Task A_silent_server_holds_up_a_cached_token_unless_it_is_recent_and_the_down_policy_uses_it(
        DownPolicy policy, int overdueMinutes, bool isAnswered)
    {
        var frozen = new TaskCompletionSource<TokenAnswer>();
        Task<TokenAnswer> answer = Task.FromResult(AnswerOf("web"));
        var callers = new RemoteCallers(_ => answer, new RemoteCallerOptions(false, policy, s_ttl), _time, NullLogger.Instance)
        {
            Patience = TimeSpan.FromSeconds(1),
        };
        await ResolveAsync(callers);
        _time.Advance(s_ttl + TimeSpan.FromMinutes(overdueMinutes));
        answer = frozen.Task;

        Task<Caller> resolved = ResolveAsync(callers);
        _time.Advance(TimeSpan.FromSeconds(1));

        if (!isAnswered)
            frozen.SetResult(AnswerOf("db"));
        await AgentHarness.UntilAsync(() => resolved.IsCompleted, "the token was not resolved");
        Assert.Equal(isAnswered, (await resolved).Authorizer.ServiceRead("web"));
    }

    [Fact]
    public async Task An_unknown_token_gets_the_down_policy_once_no_server_is_alive()
    {
        var options = new RemoteCallerOptions(false, DownPolicy.ExtendCache, s_ttl);
        var callers = new RemoteCallers(static _ => new TaskCompletionSource<TokenAnswer>().Task, options, _time, NullLogger.Instance)
        {
            Patience = TimeSpan.FromSeconds(1),
            HasServers = static () => false,
        };

        Task<Caller> resolved = ResolveAsync(callers);
        _time.Advance(TimeSpan.FromSeconds(1));

        await AgentHarness.UntilAsync(() => resolved.IsCompleted, "the token was not resolved");
        Assert.Equal(Caller.Unresolved, (await resolved).AccessorId);
    }

    [Theory]
    [InlineData(4)]
    [InlineData(600)]
    public async Task After_a_limit_the_cache_is_extended_however_old_it_is(int minutes)
    {
        Task<TokenAnswer> answer = Task.FromResult(AnswerOf("web"));
        var callers = new RemoteCallers(_ => answer, new(false, DownPolicy.ExtendCache, s_ttl), _time, NullLogger.Instance);
        await ResolveAsync(callers);
        answer = new TaskCompletionSource<TokenAnswer>().Task;
        _time.Advance(TimeSpan.FromMinutes(minutes));

        Caller caller = await callers.Within(TimeSpan.Zero).ResolveAsync("secret", CancellationToken.None);

        Assert.True(caller.Authorizer.ServiceRead("web"));
    }

    [Fact]
    public async Task An_answer_that_was_under_way_is_outdated_with_the_others()
    {
        var late = new TaskCompletionSource<TokenAnswer>();
        Task<TokenAnswer> answer = late.Task;
        var callers = new RemoteCallers(_ => answer, new(false, DownPolicy.ExtendCache, s_ttl), _time, NullLogger.Instance);
        Task<Caller> before = ResolveAsync(callers);

        callers.Outdate();
        late.SetResult(AnswerOf("web"));
        await before;
        answer = Task.FromResult(AnswerOf("db"));

        Assert.True((await ResolveAsync(callers)).Authorizer.ServiceRead("db"));
    }

    [Fact]
    public void An_answer_survives_its_encoding()
    {
        var token = new ResolvedToken("accessor", new DateTimeOffset(2026, 1, 2, 3, 4, 5, TimeSpan.Zero), [new AclPolicyRecord { Id = "id", Name = "name", Rules = "acl = \"read\"" }]);

        ResolvedToken decoded = TokenAnswer.Decode(new TokenAnswer(token).Encode()).Token!;

        Assert.Equal((token.AccessorId, token.ExpirationTime, "acl = \"read\""), (decoded.AccessorId, decoded.ExpirationTime, Assert.Single(decoded.Policies).Rules));
        Assert.Equal(new TokenAnswer(null, "ACL not found"), TokenAnswer.Decode(new TokenAnswer(null, "ACL not found").Encode()));
    }

    private static TokenAnswer AnswerOf(string service) =>
        new(new ResolvedToken("accessor", null, [new AclPolicyRecord { Rules = $$"""service "{{service}}" { policy = "read" }""" }]));

    private static Task<Caller> ResolveAsync(RemoteCallers callers, string secret = "secret") => callers.ResolveAsync(secret, CancellationToken.None).AsTask();

    private RemoteCallers Callers(DownPolicy policy, bool allowsByDefault = false) =>
        new(AskAsync, new RemoteCallerOptions(allowsByDefault, policy, s_ttl), _time, NullLogger.Instance);

    private Task<TokenAnswer> AskAsync(string secret)
    {
        Interlocked.Increment(ref _asked);
        return _answer is { } answer ? Task.FromResult(answer) : Task.FromException<TokenAnswer>(new IOException("no server answers"));
    }
}
