using Microsoft.Extensions.Logging.Abstractions;
using Praetor.Core.Acl;
using Praetor.Runtime.Acl;
using Praetor.Tests.Support;

namespace Praetor.Tests.Runtime.Acl;

/// <summary>How a server that stands aside resolves tokens (gossip-raft 8.2).</summary>
public sealed class StandInCallersTests
{
    private readonly ManualTime _time = new();
    private readonly OwnState _state = new();
    private readonly StandInCallers _callers;
    private Task<TokenAnswer> _answer = Task.FromResult(new TokenAnswer(new ResolvedToken("other", null, [])));
    private bool _isAside = true;
    private TimeSpan _age = TimeSpan.FromHours(1);

    public StandInCallersTests() => _callers = new(_state, _ => _answer, allowsByDefault: false, _time, NullLogger.Instance)
    {
        InState = _state,
        IsAside = () => _isAside,
        Age = () => _age,
    };

    [Theory]
    [InlineData(false, "own")]
    [InlineData(true, "other")]
    public async Task Another_server_decides_only_while_this_one_stands_aside(bool isAside, string expected)
    {
        _isAside = isAside;

        Assert.Equal(expected, await AccessorAsync());
    }

    [Fact]
    public async Task A_deleted_token_is_refused_after_a_second()
    {
        await AccessorAsync();
        _answer = Task.FromResult(new TokenAnswer(null, "ACL not found"));
        _time.Advance(TimeSpan.FromSeconds(1));

        await Assert.ThrowsAsync<UnknownTokenException>(AccessorAsync);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_refused_token_stays_refused_when_the_others_fail(bool staysAside)
    {
        _answer = Task.FromResult(new TokenAnswer(null, "ACL not found"));
        await Assert.ThrowsAsync<UnknownTokenException>(AccessorAsync);

        _answer = Task.FromException<TokenAnswer>(new IOException("no server answers"));
        _isAside = staysAside;
        _state.Caller = _state.Caller! with { };

        await Assert.ThrowsAsync<UnknownTokenException>(AccessorAsync);
    }

    [Fact]
    public async Task An_earlier_answer_does_not_correct_a_later_state()
    {
        await AccessorAsync();

        _isAside = false;
        _age = TimeSpan.Zero;

        Assert.Equal("own", await AccessorAsync());
    }

    [Theory]
    [InlineData(2, true)]
    [InlineData(31, false)]
    public async Task A_new_token_outlasts_a_short_silence(int seconds, bool isAccepted)
    {
        _state.Caller = null;
        await AccessorAsync();

        _answer = Task.FromException<TokenAnswer>(new IOException("no server answers"));
        _time.Advance(TimeSpan.FromSeconds(seconds));

        Assert.Equal(isAccepted, await Record.ExceptionAsync(AccessorAsync) is null);
    }

    [Fact]
    public async Task After_a_long_silence_the_primary_decides_about_a_token_that_the_state_lacks()
    {
        var callers = new StandInCallers(_state, _ => _answer, allowsByDefault: false, _time, NullLogger.Instance)
        {
            InState = new OwnState { Caller = null },
            IsAside = static () => true,
            Age = () => _age,
        };
        await callers.ResolveAsync("secret", default);

        _answer = Task.FromException<TokenAnswer>(new IOException("no server answers"));
        _time.Advance(TimeSpan.FromSeconds(31));

        Assert.Equal("own", (await callers.ResolveAsync("secret", default)).AccessorId);
    }

    [Fact]
    public async Task A_refusal_keeps_its_text()
    {
        _answer = Task.FromResult(new TokenAnswer(null, "Permission denied: local token"));

        UnknownTokenException refusal = await Assert.ThrowsAsync<UnknownTokenException>(AccessorAsync);

        Assert.Equal("Permission denied: local token", refusal.Message);
    }

    [Fact]
    public async Task Unchanged_rights_stay_the_same_object()
    {
        _answer = Task.FromResult(new TokenAnswer(new ResolvedToken("own", null, [])));

        Assert.Same(_state.Caller, await _callers.ResolveAsync("secret", default));
    }

    [Fact]
    public async Task Its_own_state_counts_if_the_call_fails()
    {
        _answer = Task.FromException<TokenAnswer>(new IOException("no server answers"));

        Assert.Equal("own", await AccessorAsync());
    }

    [Fact]
    public async Task Its_own_state_counts_after_a_second_of_silence()
    {
        _answer = new TaskCompletionSource<TokenAnswer>().Task;

        Task<string> accessor = AccessorAsync();
        _time.Advance(TimeSpan.FromSeconds(1));

        Assert.Equal("own", await accessor);
    }

    [Fact]
    public async Task A_server_without_access_control_grants_nothing()
    {
        _answer = Task.FromResult(new TokenAnswer(null, TokenAnswer.Disabled));

        Assert.Equal(["own", "own"], [await AccessorAsync(), await AccessorAsync()]);
    }

    private async Task<string> AccessorAsync() => (await _callers.ResolveAsync("secret", default)).AccessorId;

    private sealed class OwnState : ICallerResolver
    {
        public Caller? Caller { get; set; } = new("own", new Authorizer([], allowsByDefault: false));

        public ValueTask<Caller> ResolveAsync(string secret, CancellationToken cancellation) =>
            new(Caller ?? throw new UnknownTokenException());
    }
}
