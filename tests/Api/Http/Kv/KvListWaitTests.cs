using System.Text;
using Praetor.Api.Http.Txn;
using Praetor.Core.State.Kv;
using Praetor.Tests.Host.Views;
using Praetor.Tests.Support;

namespace Praetor.Tests.Http.Kv;

/// <summary>Waits on prefixes without keys (http-core 2.3).</summary>
[Slow]
public sealed class KvListWaitTests
{
    private readonly ManualTime _time = new();

    [Theory]
    [InlineData("config/shop,dev/?recurse", "config/shop/data", "config/cart/data other/a")]
    [InlineData("config/application/?keys", "config/cart/data", "other/a")]
    [InlineData("none/?recurse", "other/a", "")]
    public async Task The_keys_that_share_the_longest_beginning_end_the_wait(string read, string neighbour, string others)
    {
        await using TestServer server = await StartAsync();
        Task<Reply> waiting = server.GetAsync($"/v1/kv/{read}&index={(await server.GetAsync($"/v1/kv/{read}")).Index}");
        await server.WaitForWaitersAsync(2);

        await server.PutAsync($"/v1/kv/{neighbour}", "2");

        // A write to another key could come before the request's last look at the index, and rightly end it. So these are not written.
        string awaited = Encoding.UTF8.GetString(KvNeighbours.PrefixOf(server.Runtime.Root.Kv, Encoding.UTF8.GetBytes(read.Split('?')[0])));
        Assert.DoesNotContain(
            others.Split(' ', StringSplitOptions.RemoveEmptyEntries), key => key.StartsWith(awaited, StringComparison.Ordinal));
        Assert.Equal((404, (await server.GetAsync($"/v1/kv/{neighbour}")).Index), ((await waiting).Status, (await waiting).Index));
    }

    [Theory]
    [InlineData("config/shop/data", 404)]
    [InlineData("config/shop,dev/data", 200)]
    public async Task After_such_an_end_only_an_own_key_ends_the_next_wait_within_a_second(string key, int status)
    {
        const string Read = "/v1/kv/config/shop,dev/?recurse";
        await using TestServer server = await StartAsync();
        long index = (await server.GetAsync($"{Read}&index=1")).Index;
        await server.PutAsync("/v1/kv/config/shop/data", "2");
        Task<Reply> waiting = server.GetAsync($"{Read}&index={index}");
        await server.WaitForWaitersAsync(1);

        await server.PutAsync($"/v1/kv/{key}", "3");
        while (status == 404 && await Task.WhenAny(waiting, server.GetAsync("/v1/status/leader")) != waiting)
            _time.Advance(TimeSpan.FromMilliseconds(100));

        Assert.Equal((status, (await server.GetAsync($"/v1/kv/{key}")).Index), ((await waiting).Status, (await waiting).Index));
    }

    [Theory]
    [InlineData("config/flags/?recurse", "other/a")]
    [InlineData("config/flags/?keys", "config/shop/data")]
    [InlineData("config/flags/?recurse", "other/a", 65)]
    public async Task A_watcher_that_comes_straight_back_sleeps_on_although_other_keys_raise_the_index(
        string read, string earlier, int batchesOfNeighbours = 0)
    {
        await using TestServer server = await StartAsync();
        for (int batch = 0; batch < batchesOfNeighbours; batch++)
        {
            var sets = Enumerable.Range(batch * 64, 64)
                .Select(static at => $$$"""{"KV": {"Verb": "set", "Key": "config/many/{{{at}}}"}}""");
            Assert.Equal(200, (await server.SendAsync("PUT", "/v1/txn", $"[{string.Join(',', sets)}]")).Status);
        }

        long index = (await server.GetAsync($"/v1/kv/{read}")).Index;
        await server.PutAsync($"/v1/kv/{earlier}", "2");
        index = (await server.GetAsync($"/v1/kv/{read}&index={index}")).Index;
        await server.PutAsync("/v1/kv/other/a", "3");
        Task<Reply> waiting = server.GetAsync($"/v1/kv/{read}&index={index}");
        await server.WaitForWaitersAsync(2);

        _time.Advance(TimeSpan.FromSeconds(2));
        await server.PutAsync("/v1/kv/config/flags/new", "1");

        Assert.Equal(200, (await waiting).Status);
    }

    [Theory]
    [InlineData("config/")]
    [InlineData("")]
    public async Task A_neighbour_ends_a_wait_after_a_recursive_delete_of_a_parent(string parent)
    {
        const string Read = "/v1/kv/config/shop,dev/?recurse";
        await using TestServer server = await StartAsync();
        await server.SendAsync("DELETE", $"/v1/kv/{parent}?recurse");
        await server.PutAsync("/v1/kv/config/shop/data", "1");
        Task<Reply> waiting = server.GetAsync($"{Read}&index={(await server.GetAsync(Read)).Index}");
        await server.WaitForWaitersAsync(2);

        await server.PutAsync("/v1/kv/config/shop/data", "2");

        Assert.Equal((404, (await server.GetAsync("/v1/kv/config/shop/data")).Index), ((await waiting).Status, (await waiting).Index));
    }

    [Theory]
    [InlineData("other/")]
    [InlineData("config/")]
    public async Task A_neighbour_ends_a_wait_in_a_view(string deleted)
    {
        const string Read = "/v1/kv/config/shop,dev/?recurse";
        await using ViewCluster cluster = await ViewCluster.StartAsync();
        await cluster.PutAsync($"/v1/kv/{deleted}old", "1");
        await cluster.Server.SendAsync("DELETE", $"/v1/kv/{deleted}?recurse");
        await cluster.PutAsync("/v1/kv/config/shop/data", "1");
        Task<Reply> waiting = cluster.Client.GetAsync($"{Read}&index={(await cluster.Server.GetAsync(Read)).Index}");
        await cluster.UntilViewAsync();

        await cluster.PutAsync("/v1/kv/config/shop/data", "2");

        long changed = (await cluster.Server.GetAsync("/v1/kv/config/shop/data")).Index;
        Assert.Equal((404, changed), ((await waiting).Status, (await waiting).Index));
    }

    [Fact]
    public async Task A_neighbour_ends_the_wait_of_a_watcher_that_comes_straight_back_to_a_view()
    {
        const string Read = "/v1/kv/config/shop,dev/?recurse";
        await using ViewCluster cluster = await ViewCluster.StartAsync();
        await cluster.PutAsync("/v1/kv/config/shop/data", "1");
        long index = (await cluster.FollowAsync($"{Read}&index=1")).Index;
        Task<Reply> waiting = cluster.Client.GetAsync($"{Read}&index={index}");

        await cluster.PutAsync("/v1/kv/config/shop/data", "2");

        Assert.Equal((await cluster.Server.GetAsync("/v1/kv/config/shop/data")).Index, (await waiting).Index);
    }

    private async Task<TestServer> StartAsync()
    {
        TestServer server = await TestServer.StartAsync(new() { Time = _time, Map = static (routes, _) => TxnEndpoints.Map(routes) });
        _time.Advance(TimeSpan.FromSeconds(1));
        foreach (string key in new[] { "config/shop/data", "config/cart/data", "other/a" })
            await server.PutAsync($"/v1/kv/{key}", "1");
        return server;
    }
}
