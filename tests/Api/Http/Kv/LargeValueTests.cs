using Praetor.Api.Http;
using Praetor.Api.Http.Forwarding;
using Praetor.Api.Http.Pipeline;
using Praetor.Api.Http.Txn;
using Praetor.Core.Chunks;
using Praetor.Core.Mvcc;
using Praetor.Core.State;
using Praetor.Core.State.Kv;
using Praetor.Core.State.Uploads;
using Praetor.Runtime.Uploads;
using Praetor.Tests.Support;
using Praetor.Tests.Transport;
using Praetor.Transport.Http1;

namespace Praetor.Tests.Http.Kv;

/// <summary>Large values and transactions on one server (http-core 5.4).</summary>
public sealed class LargeValueTests
{
    private static readonly string s_half = new('v', 5 * UploadLimits.PieceBytes);
    private static readonly TestServerOptions s_options = new()
    {
        Http = new HttpOptions { KvMaxValueSizeBytes = 32 << 20 },
        FeatureLevel = FeatureLevel.Floor,
        History = new HistoryOptions(MaxIndexes: 1),
        Map = static (routes, _) => TxnEndpoints.Map(routes),
    };

    [Fact]
    public async Task Forwarded_writes_that_never_end_do_not_block_large_reads()
    {
        int streams = 0;
        var forwarder = new RequestForwarder(static (_, _, _, _) =>
            new(ForwardedCodec.EncodeAnswer(StreamNeededException.Status, new HeaderList(), [])), static _ => { })
        {
            Large = (_, _, _, aborted) =>
            {
                Interlocked.Increment(ref streams);
                return Task.Delay(Timeout.Infinite, aborted);
            },
        };
        await using TestServer server = await TestServer.StartAsync(s_options with { Map = (routes, _) => routes.Map("GET,PUT", "/v1/far", forwarder.ForwardAsync, RouteRules.Public) });
        List<RawConnection> open = [];
        foreach (string method in Enumerable.Repeat("PUT", 32).Append("GET"))
        {
            open.Add(await server.ConnectAsync());
            await open[^1].SendAsync($"{method} /v1/far HTTP/1.1\r\nHost: h\r\nContent-Length: 600000\r\n\r\n");
        }

        await Wire.UntilAsync(() => Volatile.Read(ref streams) == open.Count);
        open.ForEach(static connection => connection.Dispose());
    }

    [Theory]
    [InlineData("kv/large")]
    [InlineData("txn")]
    [InlineData("far")]
    public async Task A_large_body_that_stalls_loses_its_connection(string path)
    {
        var time = new ManualTime();
        var forwarder = new RequestForwarder(static (_, _, _, _) => default, static _ => { }) { Large = static (_, body, _, aborted) => body.CopyToAsync(Stream.Null, aborted) };
        await using TestServer server = await TestServer.StartAsync(s_options with
        {
            Time = time,
            Map = (routes, _) =>
            {
                TxnEndpoints.Map(routes);
                routes.Map("PUT", "/v1/far", forwarder.ForwardAsync, RouteRules.Public);
            },
        });
        using RawConnection stalled = await server.ConnectAsync();
        await stalled.SendAsync($"PUT /v1/{path} HTTP/1.1\r\nHost: h\r\nExpect: 100-continue\r\nContent-Length: 600000\r\n\r\n");
        Assert.Equal(100, (await stalled.ReadReplyAsync(headRequest: true)).Status);

        time.Advance(TimeSpan.FromMinutes(5));

        Assert.True(await stalled.IsClosedAsync());
    }

    [Fact]
    public async Task A_long_transaction_lists_only_its_first_denials()
    {
        await using TestServer server = await TestServer.StartAsync(s_options with
        {
            Http = new HttpOptions { TxnMaxOps = 200 },
            Callers = new RuledCallers(new Dictionary<string, string> { [""] = "" }),
        });
        Reply denied = await server.PutAsync("/v1/txn", $"[{string.Join(',', Enumerable.Repeat("""{"KV":{"Verb":"set","Key":"k"}}""", 200))}]");

        Assert.Equal((409, 128), (denied.Status, denied.Body.AsSpan().Count("OpIndex")));
    }

    [Fact]
    public async Task Small_writes_pass_between_the_pieces_and_the_condition_is_checked_at_the_end()
    {
        await using TestServer server = await TestServer.StartAsync(s_options);
        using RawConnection large = await BeginAsync(server);
        Assert.Equal("true", (await server.PutAsync("/v1/kv/k?cas=0", "small")).Body);
        await large.SendAsync(s_half);

        Assert.Equal(("false", "small"), ((await large.ReadReplyAsync()).Body, (await server.GetAsync("/v1/kv/k?raw")).Body));
    }

    [Fact]
    public async Task A_body_that_breaks_off_leaves_nothing()
    {
        await using TestServer server = await TestServer.StartAsync(s_options);
        (await BeginAsync(server)).Dispose();
        await Wire.UntilAsync(() => server.Runtime.Root.Uploads.Length == 0);

        Assert.Equal(404, (await server.GetAsync("/v1/kv/k")).Status);
    }

    [Fact]
    public async Task The_leader_drops_the_pieces_of_a_client_that_pauses()
    {
        var time = new ManualTime();
        await using TestServer server = await TestServer.StartAsync(s_options with { Time = time });
        using RawConnection large = await BeginAsync(server);
        time.Advance(IdleUploads.Interval * 2);
        await Wire.UntilAsync(() => server.Runtime.Root.Uploads.Length == 0);
        await large.SendAsync(s_half);

        Assert.EndsWith("Nothing was written", (await large.ReadReplyAsync()).Body, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Leases_and_fences_apply_to_writes_in_pieces()
    {
        await using TestServer server = await TestServer.StartAsync(s_options);
        await server.PutAsync("/v1/kv/k?ttl=1h", s_half + s_half);
        Assert.True(server.Runtime.Root.Kv.TryGet("k"u8, out KvEntry? entry) && entry is { IsLarge: true, Lease.TtlMs: 3_600_000 });
        Assert.Equal(409, (await server.PutAsync("/v1/kv/k?fence=1", s_half + s_half)).Status);
        long index = server.Runtime.Root.Index;

        Assert.Contains("Fenced off", (await server.PutAsync("/v1/txn?fence=1&fence-key=k", Transaction())).Body, StringComparison.Ordinal);
        Assert.Equal((index + 25, 0), (server.Runtime.Root.Index, server.Runtime.Root.Uploads.Length));
    }

    [Fact]
    public async Task No_piece_is_written_without_the_right_to_the_key()
    {
        await using TestServer server = await TestServer.StartAsync(s_options with { Callers = new RuledCallers(new Dictionary<string, string>()) });
        long index = server.Runtime.Root.Index;

        Assert.Equal(403, (await server.PutAsync("/v1/kv/k", s_half + s_half)).Status);
        Assert.Equal(409, (await server.PutAsync("/v1/txn", Transaction())).Status);
        Assert.Equal(index, server.Runtime.Root.Index);
    }

    [Fact]
    public async Task A_long_transaction_is_refused_while_others_fill_the_memory_for_them()
    {
        await using TestServer server = await TestServer.StartAsync(s_options);
        int taken = server.Services.Budgets.LongTransactions.Reserve(HttpBudgets.LongTransactionBytes - 1_000_000);
        Assert.Equal(429, (await server.PutAsync("/v1/txn", Transaction())).Status);
        server.Services.Budgets.LongTransactions.Return(taken);

        Assert.Equal(200, (await server.PutAsync("/v1/txn", Transaction())).Status);
        await Wire.UntilAsync(() => server.Services.Budgets.LongTransactions.ReservedBytes == 0);
    }

    [Fact]
    public async Task A_slow_reader_gets_all_of_a_value_that_is_replaced_meanwhile()
    {
        await using TestServer server = await TestServer.StartAsync(s_options);
        await server.PutAsync("/v1/kv/k", new string('v', 20 << 20));
        using HttpResponseMessage slow = await server.Client.GetAsync(new Uri($"http://{server.EndPoint}/v1/kv/k?raw"), HttpCompletionOption.ResponseHeadersRead, TestContext.Current.CancellationToken);
        for (int i = 0; i < 5; i++)
            await server.PutAsync("/v1/kv/k", $"{i}");

        Assert.Equal(20 << 20, (await Reply.ReadAsync(slow)).Bytes.Length);
    }

    [Fact]
    public void Readers_keep_only_a_few_replaced_values_and_only_while_they_read()
    {
        var values = new HeldValues();
        ChunkedList<long> toFree = [.. Enumerable.Range(1, HeldValues.MaxReplaced + 1).Select(static version => (long)version)];
        List<IDisposable> readers = [.. toFree.Select(values.Hold)];
        values.Filter(toFree);
        Assert.Equal([1], toFree);

        readers[3].Dispose();
        toFree.Clear();
        values.Filter(toFree);
        Assert.Equal([4], toFree);
    }

    private static string Transaction() => $$"""[{"KV": {"Verb": "set", "Key": "t", "Value": "{{new string('v', 2_000_000)}}"} }]""";

    private static async Task<RawConnection> BeginAsync(TestServer server)
    {
        RawConnection connection = await server.ConnectAsync();
        await connection.SendAsync($"PUT /v1/kv/k?cas=0 HTTP/1.1\r\nHost: x\r\nContent-Length: {2 * s_half.Length}\r\n\r\n{s_half}");
        await Wire.UntilAsync(() => server.Runtime.Root.Uploads is [{ Pieces: 5 }]);
        return connection;
    }
}
