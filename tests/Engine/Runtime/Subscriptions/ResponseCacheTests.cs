using System.Text;
using Microsoft.Extensions.Logging.Abstractions;
using Praetor.Core;
using Praetor.Core.Memory;
using Praetor.Core.Subscriptions;
using Praetor.Runtime.Datacenters;
using Praetor.Runtime.Subscriptions;
using Praetor.Tests.Runtime.Datacenters;
using Praetor.Tests.Support;

namespace Praetor.Tests.Runtime.Subscriptions;

/// <summary>Answers that the agent keeps current by blocking queries (http-core 3).</summary>
public sealed class ResponseCacheTests : IAsyncDisposable
{
    private readonly ManualTime _time = new();
    private readonly AskedDatacenter _datacenter = new();
    private readonly SubscriptionHub _hub;
    private readonly ResponseCache _answers;

    public ResponseCacheTests()
    {
        _hub = new(_datacenter.AskAsync, _time);
        _answers = new(_hub, NullLogger.Instance);
    }

    public ValueTask DisposeAsync()
    {
        _answers.Dispose();
        return _hub.DisposeAsync();
    }

    [Fact]
    public async Task The_first_read_asks_and_later_ones_are_answered_from_the_cache()
    {
        Task<CachedRead<string>> first = ReadAsync();
        AskedRequest asked = await _datacenter.NextAsync();
        Assert.Equal(("/v1/x?a=b", "t", TimeSpan.Zero), (asked.Target, asked.Token, asked.Wait));
        asked.Reply(200, 7, "seven");

        Assert.Equal(("seven", 7, false, TimeSpan.Zero), Shown(await first));
        Assert.Equal(("seven", 7, true, TimeSpan.Zero), Shown(await ReadAsync()));
        AskedRequest refresh = await _datacenter.NextAsync();
        Assert.Equal(("/v1/x?a=b&index=7&wait=600s", "t", TimeSpan.FromMinutes(10)), (refresh.Target, refresh.Token, refresh.Wait));
    }

    [Fact]
    public async Task A_read_with_the_current_index_waits_for_the_next_answer()
    {
        await StoreAsync(7, "seven");
        Task<CachedRead<string>> waiting = ReadAsync(index: 7);
        Assert.False(waiting.IsCompleted);

        (await _datacenter.NextAsync()).Reply(200, 9, "nine");

        Assert.Equal(("nine", 9, true, TimeSpan.Zero), Shown(await waiting));
    }

    [Fact]
    public async Task A_read_without_a_change_ends_with_the_same_answer()
    {
        await StoreAsync(7, "seven");
        Task<CachedRead<string>> waiting = ReadAsync(index: 7);

        _time.Advance(TimeSpan.FromMinutes(1));

        Assert.Equal(("seven", 7, true, TimeSpan.Zero), Shown(await waiting));
    }

    [Fact]
    public async Task A_wait_of_less_than_a_millisecond_ends_at_once()
    {
        await StoreAsync(7, "seven");

        CachedRead<string> read =
            await _answers.ReadAsync(Question("/v1/x?a=b"), "t", 7, TimeSpan.FromTicks(1), TestContext.Current.CancellationToken);

        Assert.Equal("seven", read.Answer.Value);
    }

    [Theory]
    [InlineData(500, "CA has not finished initializing")]
    [InlineData(403, "Permission denied")]
    public async Task An_error_is_the_answer_once_and_the_next_read_asks_again(int status, string text)
    {
        Task<CachedRead<string>> first = ReadAsync();
        (await _datacenter.NextAsync()).Reply(status, 0, text);
        DatacenterAnswer refused = (await first).Answer;
        Assert.Equal((status, text), (refused.Status, refused.Text));

        await StoreAsync(7, "seven");
    }

    [Fact]
    public async Task Without_servers_the_first_read_fails_with_their_error()
    {
        Task<CachedRead<string>> first = ReadAsync();
        (await _datacenter.NextAsync()).Fail("No known Consul servers");

        DatacenterAnswer refused = (await first).Answer;
        Assert.Equal((500, "No known Consul servers"), (refused.Status, refused.Text));
    }

    [Fact]
    public async Task While_no_server_answers_the_old_answer_is_used_and_its_age_grows()
    {
        await StoreAsync(7, "seven");
        (await _datacenter.NextAsync()).Fail("rpc error");
        await UntilItPausesAsync();

        _time.Advance(TimeSpan.FromMinutes(2));
        Assert.Equal(("seven", 7, true, TimeSpan.FromMinutes(2)), Shown(await ReadAsync()));

        Task<CachedRead<string>> waiting = ReadAsync(index: 7);
        (await _datacenter.NextAsync()).Reply(200, 8, "eight");
        Assert.Equal(("eight", 8, true, TimeSpan.Zero), Shown(await waiting));
    }

    [Fact]
    public async Task A_token_that_loses_its_rights_loses_the_answer()
    {
        await StoreAsync(7, "seven");
        Task<CachedRead<string>> waiting = ReadAsync(index: 7);

        (await _datacenter.NextAsync()).Reply(403, 0, "ACL not found");

        Assert.Equal(403, (await waiting).Answer.Status);
        Assert.Equal(0, _answers.Count);
    }

    [Fact]
    public async Task Tokens_do_not_share_answers()
    {
        await StoreAsync(7, "seven");
        await _datacenter.NextAsync();
        Task<CachedRead<string>> other = ReadAsync(token: "other");
        AskedRequest asked = await _datacenter.NextAsync();
        Assert.Equal(("/v1/x?a=b", "other"), (asked.Target, asked.Token));
        asked.Reply(403, 0, "Permission denied");
        Assert.Equal(403, (await other).Answer.Status);
    }

    [Fact]
    public async Task An_answer_without_readers_is_dropped_after_three_days()
    {
        await StoreAsync(7, "seven");

        _time.Advance(TimeSpan.FromHours(72));

        Assert.Equal(0, _answers.Count);
    }

    [Theory]
    [InlineData(300_000, 1)]
    [InlineData(1, 75_000)]
    public async Task Large_answers_and_long_tokens_make_room_by_their_bytes(int bodyBytes, int tokenLength)
    {
        async ValueTask<DatacenterAnswer> AskAsync(DatacenterRequest request, CancellationToken stopping)
        {
            await Task.Delay(request.Wait, _time, stopping);
            return new DatacenterAnswer(200, 1, new byte[bodyBytes]);
        }

        await using var hub = new SubscriptionHub(AskAsync, _time);
        using var answers = new ResponseCache(hub, NullLogger.Instance) { MaxBytes = 1_000_000 };
        for (int i = 0; i < 10; i++)
            await answers.ReadAsync(Question($"/v1/{i}"), new string('t', tokenLength), 0, default, TestContext.Current.CancellationToken);

        Assert.Equal(3, answers.Count);
    }

    [Fact]
    public async Task A_full_heap_leaves_the_answers_their_least_room()
    {
        var ledger = new MemoryLedger(new HostShape(64 << 20));
        await using var hub = new SubscriptionHub(async (request, stopping) =>
        {
            await Task.Delay(request.Wait, _time, stopping);
            return new DatacenterAnswer(200, 1, new byte[300_000]);
        }, _time);
        using var answers = new ResponseCache(hub, NullLogger.Instance) { Ledger = ledger };
        for (int i = 0; i < 10; i++)
            await answers.ReadAsync(Question($"/v1/{i}"), "", 0, default, TestContext.Current.CancellationToken);

        ledger.Limit(cacheBytes: 0, lifelineBytes: 0);
        ledger.Trim();

        Assert.Equal(3, answers.Count);
    }

    [Fact]
    public async Task The_least_recently_read_answer_makes_room_for_a_new_one()
    {
        int asked = 0;
        await using var hub = new SubscriptionHub(async (request, cancellation) =>
        {
            if (request.Wait > TimeSpan.Zero)
                await Task.Delay(Timeout.Infinite, cancellation);
            Interlocked.Increment(ref asked);
            return new DatacenterAnswer(200, 1, default);
        }, _time);
        using var answers = new ResponseCache(hub, NullLogger.Instance);
        for (int number = 0; number <= ResponseCache.MaxEntries; number++)
        {
            await answers.ReadAsync(Question($"/v1/{number}"), "", 0, default, default);
            _time.Advance(TimeSpan.FromMilliseconds(1));
        }

        Assert.Equal(ResponseCache.MaxEntries, answers.Count);
        Assert.True((await answers.ReadAsync(Question("/v1/1"), "", 0, default, default)).IsCached);
        Assert.False((await answers.ReadAsync(Question("/v1/0"), "", 0, default, default)).IsCached);
        Assert.Equal(ResponseCache.MaxEntries + 2, asked);
    }

    private static (string Body, long Index, bool IsCached, TimeSpan Age) Shown(CachedRead<string> read) =>
        (read.Answer.Value!, read.Answer.Index, read.IsCached, read.Age);

    private static Topic<string> Question(string target) =>
        new(target, SubscriptionPolicy.Cache) { FromBody = static body => Encoding.UTF8.GetString(body.Span) };

    private Task<CachedRead<string>> ReadAsync(long index = 0, string token = "t") =>
        _answers.ReadAsync(Question("/v1/x?a=b"), token, index, TimeSpan.FromMinutes(1), TestContext.Current.CancellationToken).AsTask();

    private async Task StoreAsync(long index, string body)
    {
        Task<CachedRead<string>> first = ReadAsync();
        (await _datacenter.NextAsync()).Reply(200, index, body);
        Assert.Equal(body, (await first).Answer.Value);
    }

    private async Task UntilItPausesAsync()
    {
        using var limit = new CancellationTokenSource(TimeSpan.FromSeconds(30));
        while (!_time.TimesLeft.Any(static left => left < TimeSpan.FromSeconds(2)))
            await Task.Delay(1, limit.Token);
    }
}
