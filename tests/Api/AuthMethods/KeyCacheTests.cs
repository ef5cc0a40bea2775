using System.Text.Json;
using Praetor.Api.Jwt;
using Praetor.Tests.Support;

namespace Praetor.Tests.AuthMethods;

/// <summary>When published keys are fetched, and which tokens wait for that.</summary>
public class KeyCacheTests
{
    private readonly ManualTime _time = new();
    private readonly KeyCache _cache;
    private Task<VerificationKeys> _answer = Task.FromResult(NewKeys());
    private int _requests;

    public KeyCacheTests() => _cache = new KeyCache(_time, () =>
    {
        _requests++;
        return _answer;
    });

    private static VerificationKeys NewKeys() => VerificationKeys.FromKeySet(JsonElement.Parse(TestTokens.KeySet("1")));

    private Task<VerificationKeys> GetAsync(VerificationKeys? insufficient = null) =>
        _cache.GetAsync(insufficient, TestContext.Current.CancellationToken);

    [Fact]
    public async Task A_refresh_that_hangs_delays_no_token_with_a_cached_key()
    {
        VerificationKeys first = await GetAsync();
        _answer = new TaskCompletionSource<VerificationKeys>().Task;

        _time.Advance(KeyCache.MaxAge);

        Assert.Equal(2, _requests);
        Assert.Same(first, await GetAsync());
    }

    [Fact]
    public async Task A_withdrawn_key_is_gone_in_time_although_no_token_has_asked()
    {
        await GetAsync();
        _answer = Task.FromResult(NewKeys());

        _time.Advance(KeyCache.MaxAge);

        Assert.Same(await _answer, _cache.GetCached());
    }

    [Fact]
    public async Task Keys_in_use_stay_while_the_provider_fails_and_are_replaced_soon_after_it_is_back()
    {
        VerificationKeys first = await GetAsync();
        _answer = Task.FromException<VerificationKeys>(new AuthRefusedException("down"));
        for (int hour = 0; hour < 50; hour++)
        {
            _time.Advance(TimeSpan.FromHours(1));
            Assert.Same(first, await GetAsync());
        }

        _answer = Task.FromResult(NewKeys());
        _time.Advance(KeyCache.RetryAfter);
        Assert.Same(await _answer, await GetAsync());
    }

    [Fact]
    public async Task Tokens_with_an_unknown_key_share_one_request()
    {
        VerificationKeys first = await GetAsync();
        var late = new TaskCompletionSource<VerificationKeys>();
        _answer = late.Task;
        _time.Advance(KeyCache.Pause);

        Task<VerificationKeys[]> both = Task.WhenAll(GetAsync(first), GetAsync(first));
        late.SetResult(NewKeys());

        Assert.Equal([await _answer, await _answer], await both);
        Assert.Equal(2, _requests);
    }

    [Fact]
    public async Task Keys_that_no_token_needs_are_dropped_and_no_longer_fetched()
    {
        await GetAsync();

        _time.Advance(KeyCache.MaxIdle + KeyCache.MaxAge);

        Assert.Equal((0, null), (_time.ActiveTimers, _cache.GetCached()));
        Assert.Same(await _answer, await GetAsync());
    }
}
