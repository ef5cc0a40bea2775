using System.Text.Json;
using Praetor.Core.Mvcc;
using Praetor.Core.State;
using Praetor.Core.State.History;
using Praetor.Tests.Support;

namespace Praetor.Tests.Http.Kv;

/// <summary>A deleted prefix, after the server's memory has forgotten it (http-core 5.6).</summary>
public sealed class KvUndoTests : IAsyncLifetime
{
    private const string Incomplete = "X-Praetor-Incomplete";
    private const string Filtered = "X-Consul-Results-Filtered-By-ACLs";
    private const int MemoryIndexes = 3;

    private TestServer _server = null!;

    /// <summary>The last index before the delete of <c>shop/</c>.</summary>
    private long _before;

    public async ValueTask InitializeAsync()
    {
        var callers = new RuledCallers(new Dictionary<string, string>
        {
            ["all"] = """key_prefix "" { policy = "write" }""",
            ["part"] = """key_prefix "shop/" { policy = "read" } key_prefix "shop/db/" { policy = "deny" }""",
        });
        _server = await TestServer.StartAsync(new TestServerOptions
        {
            FeatureLevel = FeatureLevel.Floor,
            History = new HistoryOptions(MaxIndexes: MemoryIndexes),
            Callers = callers,
        });
        await LimitAsync(1 << 20);
        await PutAsync("older", "1");
        await PutAsync("older", "2");
        foreach (string key in new[] { "shop/a", "shop/db/host", "shop/db/port", "shop/z", "shops" })
            await PutAsync(key, key);
        _before = _server.Runtime.Root.ClientIndex;
        await _server.DeleteAsync("/v1/kv/shop/?recurse&token=all");
    }

    public ValueTask DisposeAsync() => _server.DisposeAsync();

    [Theory]
    [InlineData("all", "recurse", "shop/a shop/db/host shop/db/port shop/z")]
    [InlineData("all", "recurse&after=shop/a&limit=2", "shop/db/host shop/db/port")]
    [InlineData("all", "keys", "shop/a shop/db/host shop/db/port shop/z")]
    [InlineData("all", "keys&separator=/", "shop/a shop/db/ shop/z")]
    [InlineData("part", "recurse", "shop/a shop/z")]
    [InlineData("part", "keys&separator=/", "shop/a shop/z")]
    public async Task The_history_lists_a_prefix_as_the_memory_did(string token, string query, string keys)
    {
        Reply fromMemory = await GetAsync($"shop/?{query}&at={_before}", token);
        await PutAsync("shop/a", "newer");
        await PutAsync("shop/new", "newer");
        await ForgetAsync();

        Reply fromHistory = await GetAsync($"shop/?{query}&at={_before}", token);

        Assert.Equal(keys, KeysOf(fromHistory));
        Assert.Equal(fromMemory.Body, fromHistory.Body);
        Assert.Null(fromHistory.Header(Incomplete));
        Assert.All([fromMemory, fromHistory], reply => Assert.Equal(token == "part", reply.Header(Filtered) is not null));
    }

    [Theory]
    [InlineData("never/?recurse&at={0}", 404)]
    [InlineData("never/?keys&at={0}", 404)]
    [InlineData("shop/?recurse&at=99999", 410)]
    [InlineData("shop/?recurse&at=1", 410)]
    public async Task An_empty_list_is_told_from_an_unknown_one(string path, int status)
    {
        await ForgetAsync();

        Assert.Equal(status, (await GetAsync(path.Replace("{0}", $"{_before}", StringComparison.Ordinal))).Status);
    }

    [Fact]
    public async Task Dropped_keys_do_not_shorten_a_page_of_a_partial_list()
    {
        await ForgetAsync();
        await LimitAsync(500);

        Assert.Equal("shop/db/port", KeysOf(await GetAsync($"shop/?recurse&at={_before}&partial&limit=1")));
    }

    [Fact]
    public async Task A_partial_list_says_that_the_history_has_dropped_keys()
    {
        await ForgetAsync();
        await LimitAsync(500);

        Reply reply = await GetAsync($"shop/?recurse&at={_before}&partial");

        Assert.Equal(("shop/db/port shop/z", "true"), (KeysOf(reply), reply.Header(Incomplete)));
        Assert.All(RowsOf(await GetAsync("shop/?deleted")), static row => Assert.True(row.GetProperty("Incomplete").GetBoolean()));
    }

    [Theory]
    [InlineData("recurse")]
    [InlineData("keys")]
    [InlineData("recurse&limit=10")]
    [InlineData("recurse&after=shop/a")]
    public async Task A_list_that_may_lack_keys_is_gone(string form)
    {
        await ForgetAsync();
        await LimitAsync(500);

        Assert.Equal(410, (await GetAsync($"shop/?{form}&at={_before}")).Status);
    }

    [Fact]
    public async Task A_list_is_gone_if_one_of_its_keys_has_too_many_newer_versions()
    {
        for (int i = 0; i < 11; i++)
            await PutAsync("shop/db/host", $"{i}");
        await ForgetAsync();

        Assert.Equal(410, (await GetAsync($"shop/?recurse&at={_before}")).Status);
    }

    [Theory]
    [InlineData("all", "shop/a shop/db/port shop/z", "true")]
    [InlineData("part", "shop/a shop/z", null)]
    public async Task A_key_with_too_many_newer_versions_is_a_gap_for_those_who_may_read_it(string token, string keys, string? header)
    {
        for (int i = 0; i < 11; i++)
            await PutAsync("shop/db/host", $"{i}");
        await ForgetAsync();

        Reply reply = await GetAsync($"shop/?recurse&at={_before}&partial", token);

        Assert.Equal((keys, header), (KeysOf(reply), reply.Header(Incomplete)));
    }

    [Fact]
    public async Task A_name_is_listed_although_its_value_is_lost()
    {
        for (int i = 0; i < 11; i++)
            await PutAsync("shops", $"{i}");
        await ForgetAsync();

        Reply reply = await GetAsync($"shop?keys&separator=/&at={_before}");

        Assert.Equal(("shop/ shops", null), (KeysOf(reply), reply.Header(Incomplete)));
    }

    [Fact]
    public async Task A_purged_key_is_in_no_list()
    {
        await _server.DeleteAsync("/v1/kv/shop/db/?recurse&purge&token=all");
        await ForgetAsync();

        Assert.Equal("shop/a shop/z", KeysOf(await GetAsync($"shop/?recurse&at={_before}")));
        Assert.Equal("shop/a shop/z", KeysOf(await GetAsync("shop/?deleted")));
    }

    [Theory]
    [InlineData("all", "?deleted", "shop/a shop/db/host shop/db/port shop/z")]
    [InlineData("all", "shop/?deleted&after=shop/a&limit=1", "shop/db/host")]
    [InlineData("all", "older?deleted", "")]
    [InlineData("part", "?deleted&values", "shop/a shop/z")]
    public async Task Deleted_keys_are_listed_with_the_index_of_the_delete(string token, string path, string keys)
    {
        Reply reply = await GetAsync(path, token);

        Assert.Equal((keys, token == "part"), (KeysOf(reply), reply.Header(Filtered) is not null));
        Assert.All(RowsOf(reply), row => Assert.Equal(_before + 1, row.GetProperty("ModifyIndex").GetInt64()));
    }

    [Fact]
    public async Task A_deleted_key_has_its_former_value_although_it_exists_again()
    {
        await PutAsync("shop/a", "newer");

        JsonElement row = Assert.Single(RowsOf(await GetAsync("shop/a?deleted&values")));

        Assert.True(row.GetProperty("Exists").GetBoolean());
        Assert.Equal("shop/a"u8, row.GetProperty("Former").GetProperty("Value").GetBytesFromBase64());
    }

    private static JsonElement[] RowsOf(Reply reply) => [.. JsonDocument.Parse(reply.Bytes).RootElement.EnumerateArray()];

    private static string KeysOf(Reply reply) =>
        string.Join(' ', RowsOf(reply).Select(static row => row.ValueKind == JsonValueKind.String ? row : row.GetProperty("Key")));

    private Task<Reply> GetAsync(string path, string token = "all") => _server.GetAsync($"/v1/kv/{path}&token={token}");

    private async Task PutAsync(string key, string value) =>
        Assert.Equal(200, (await _server.PutAsync($"/v1/kv/{key}?token=all", value)).Status);

    private async Task LimitAsync(long bytes) =>
        await _server.Runtime.ProposeAsync(new LimitHistory(bytes).Encode(), CancellationToken.None);

    /// <summary>Writes new keys until the server's memory has passed the delete.</summary>
    private async Task ForgetAsync()
    {
        for (int i = 0; _server.Runtime.History.Oldest <= _before + 1; i++)
        {
            Assert.InRange(i, 0, 1000);
            await PutAsync($"filler/{i}", "");
        }
    }
}
