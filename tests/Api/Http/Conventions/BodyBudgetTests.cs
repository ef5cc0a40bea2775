using Praetor.Api.Http.Txn;
using Praetor.Runtime.Admission;
using Praetor.Tests.Support;
using Praetor.Tests.Transport;

namespace Praetor.Tests.Http.Conventions;

/// <summary>Requests with a body share one budget (limits.md).</summary>
public sealed class BodyBudgetTests : IAsyncLifetime
{
    private const int Budget = 1 << 20;

    private static readonly string s_long = new('v', 100_000);

    private readonly ManualTime _time = new();
    private readonly RequestBudget _budget;
    private TestServer _server = null!;

    public BodyBudgetTests() => _budget = new RequestBudget(Budget, static () => 4 * Budget, _time);

    public async ValueTask InitializeAsync() => _server = await TestServer.StartAsync(
        new TestServerOptions { Bodies = _budget, Map = static (routes, _) => TxnEndpoints.Map(routes) });

    public ValueTask DisposeAsync() => _server.DisposeAsync();

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_long_write_waits_for_room_and_then_arrives_whole(bool isChunked)
    {
        using RawConnection writer = await _server.ConnectAsync();
        using (_budget.Take(Budget))
        {
            await writer.SendAsync(Put("k", s_long[..20_000], isChunked));
            await Wire.UntilAsync(() => _budget.Waiting == 1);
        }

        Assert.Equal("true", (await writer.ReadReplyAsync()).Body);
        Assert.Equal(s_long[..20_000], (await _server.GetAsync("/v1/kv/k?raw")).Body);
        await Wire.UntilAsync(() => _budget.HeldBytes == 0);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_small_write_never_waits(bool isChunked)
    {
        using RequestBudget.Claim all = _budget.Take(Budget);

        Assert.Equal("true", (await _server.RawAsync(Put("k", s_long[..4096], isChunked))).Body);
    }

    [Fact]
    public async Task A_stalled_body_gives_way_to_a_waiter()
    {
        using RawConnection stalled = await _server.ConnectAsync();
        await stalled.SendAsync("PUT /v1/kv/stalled HTTP/1.1\r\nHost: x\r\nContent-Length: 500000\r\n\r\nv");
        await Wire.UntilAsync(() => _budget.HeldBytes > 0);
        Task<Reply> waiter = _server.PutAsync("/v1/kv/k", s_long);
        await Wire.UntilAsync(() => _budget.Waiting == 1);

        Task<Reply> ended = stalled.ReadReplyAsync();
        await Wire.UntilAsync(() =>
        {
            _time.Advance(TimeSpan.FromMilliseconds(200));
            return _budget.Waiting == 0;
        });

        Assert.Equal((429, "1"), ((await ended).Status, (await ended).Header("Retry-After")));
        Assert.Equal("true", (await waiter).Body);
        Assert.Equal(404, (await _server.GetAsync("/v1/kv/stalled")).Status);
    }

    [Fact]
    public async Task A_transaction_that_reads_more_than_is_free_is_refused_before_it_writes()
    {
        await _server.PutAsync("/v1/kv/k", s_long);
        string reads = string.Concat(Enumerable.Repeat("""{"KV":{"Verb":"get","Key":"k"}},""", 20));

        Reply refused = await _server.PutAsync("/v1/txn", "[" + reads + """{"KV":{"Verb":"set","Key":"new"}}]""");

        Assert.Equal(413, refused.Status);
        Assert.Equal(404, (await _server.GetAsync("/v1/kv/new")).Status);
    }

    [Fact]
    public async Task A_body_that_decodes_to_more_than_is_free_is_refused()
    {
        string tags = string.Join(',', Enumerable.Repeat("\"a\"", 120_000));

        Reply refused = await _server.PutAsync("/v1/txn", """[{"Service":{"Verb":"set","Node":"n","Service":{"Tags":[""" + tags + "]}}}]");

        Assert.Equal(413, refused.Status);
        Assert.Contains("of memory that this agent has free", refused.Body, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(8000, 404)]
    [InlineData(100_000, 429)]
    public async Task Only_a_long_head_needs_room(int length, int status)
    {
        using RequestBudget.Claim all = _server.Services.Budgets.Heads.Take(long.MaxValue / 2);

        Assert.Equal(status, (await _server.RawAsync($"GET /v1/kv/{s_long[..length]} HTTP/1.1\r\nHost: x\r\n\r\n")).Status);
    }

    [Fact]
    public async Task A_blocking_query_keeps_only_what_its_long_head_occupies()
    {
        RequestBudget heads = _server.Services.Budgets.Heads;
        using (RawConnection waiter = await _server.ConnectAsync())
        {
            await waiter.SendAsync($"GET /v1/kv/k?index=999 HTTP/1.1\r\nHost: x\r\nCookie: {s_long}\r\n\r\n");
            await _server.WaitForWaitersAsync(1);
            Assert.InRange(heads.HeldBytes, 6 * s_long.Length, 7 * s_long.Length);
            waiter.Reset();
        }

        await Wire.UntilAsync(() => heads.HeldBytes == 0);
    }

    private static string Put(string key, string value, bool isChunked) => $"PUT /v1/kv/{key} HTTP/1.1\r\nHost: x\r\n" + (isChunked
        ? $"Transfer-Encoding: chunked\r\n\r\n{value.Length:x}\r\n{value}\r\n0\r\n\r\n"
        : $"Content-Length: {value.Length}\r\n\r\n{value}");
}
