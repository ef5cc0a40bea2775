using System.Text.Json;
using Microsoft.Extensions.Logging.Abstractions;
using Praetor.Api.Config.Schema;
using Praetor.Api.Config.Sources;
using Praetor.Api.Watches;
using Praetor.Tests.Storage;
using Praetor.Tests.Support;

namespace Praetor.Tests.Host.Views;

/// <summary>Streams and the agent's own readers at a client agent (views 6).</summary>
public sealed class ViewWatchTests
{
    private const string Key = "/v1/watch?type=key&key=a/1";
    private const string Rules = """
        node "n" { policy = "read" }
        service "web" { policy = "read" }
        key "a/1" { policy = "read" }
        """;

    [Fact]
    public async Task Streams_have_the_same_events_at_a_client_agent_and_at_a_server()
    {
        await using ViewCluster cluster = await ViewCluster.StartAsync();
        (string token, _, _) = await cluster.TokenAsync(Rules);
        await WriteAllAsync(cluster, 0);
        (string Watch, string Read)[] targets =
        [
            ("key&key=a/1", "kv/a/1"), ("keyprefix&prefix=a/", "kv/a/?recurse"), ("checks&service=web&stale", "health/checks/web"),
            ("service&service=web&passingonly=true&filter=Service.Port!=82&pretty", "health/service/web"),
        ];

        int round = 0;
        foreach ((string watch, string read) in targets)
        {
            await cluster.FollowAsync($"/v1/{read}", token);
            double hits = await cluster.MetricAsync("views_hits");
            await using WatchStream atServer = await WatchStream.OpenAsync(cluster.Server, $"/v1/watch?type={watch}", token: token);
            await using WatchStream atAgent = await WatchStream.OpenAsync(cluster.Client, $"/v1/watch?type={watch}", token: token);
            Assert.Equal(hits + 1, await cluster.MetricAsync("views_hits"));
            Assert.Equal(await atServer.NextAsync(), await atAgent.NextAsync());

            await WriteAllAsync(cluster, ++round);

            Assert.Equal(await atServer.NextAsync(), await atAgent.NextAsync());
        }
    }

    [Theory]
    [InlineData("services")]
    [InlineData("nodes")]
    public async Task A_stream_of_a_whole_list_has_what_its_token_may_read(string list)
    {
        await using ViewCluster cluster = await ViewCluster.StartAsync();
        (string token, _, _) = await cluster.TokenAsync(Rules);
        await WriteAllAsync(cluster, 0);
        Reply read = await cluster.FollowAsync($"/v1/catalog/{list}", token);
        double hits = await cluster.MetricAsync("views_hits");

        await using WatchStream events = await WatchStream.OpenAsync(cluster.Client, $"/v1/watch?type={list}", token: token);

        Assert.Equal(read.Body, (await events.NextAsync()).Text);
        Assert.Equal(hits + 1, await cluster.MetricAsync("views_hits"));
    }

    [Theory]
    [InlineData("key&key=a/1", "kv/a/1", 1)]
    [InlineData("service&service=web", "health/service/web", 0)]
    public async Task Forty_streams_cost_the_server_one_view(string watch, string read, int callsPerChange)
    {
        await using ViewCluster cluster = await ViewCluster.StartAsync();
        await WriteAllAsync(cluster, 0);
        await cluster.FollowAsync($"/v1/{read}");
        double calls = await cluster.MetricAsync("client_rpc");
        var streams = new List<WatchStream>();
        for (int i = 0; i < 40; i++)
            streams.Add(await WatchStream.OpenAsync(cluster.Client, $"/v1/watch?type={watch}"));
        await Task.WhenAll(streams.Select(static stream => stream.NextAsync()));

        for (int round = 1; round <= 5; round++)
        {
            await WriteAllAsync(cluster, round);
            Assert.Single((await Task.WhenAll(streams.Select(static stream => stream.NextAsync()))).Distinct());
        }

        Assert.Equal(1, await cluster.MetricAsync("views_count"));
        // The agent makes a few calls of its own. Forwarded streams would be 40, and a call for each event 200.
        Assert.InRange(await cluster.MetricAsync("client_rpc") - calls, 5 * callsPerChange, 35);
        foreach (WatchStream stream in streams)
            await stream.DisposeAsync();
    }

    [Fact]
    public async Task A_stream_has_a_regular_end_when_its_agent_leaves()
    {
        await using ViewCluster cluster = await ViewCluster.StartAsync();
        await cluster.PutAsync("/v1/kv/a/1", "first");
        await cluster.FollowAsync("/v1/kv/a/1");
        await using WatchStream events = await WatchStream.OpenAsync(cluster.Client, "/v1/watch?type=key&key=a/1");
        await events.NextAsync();

        Assert.Equal(200, (await cluster.Client.SendAsync("PUT", "/v1/agent/leave")).Status);

        await Assert.ThrowsAsync<EndOfStreamException>(events.NextAsync);
    }

    [Fact]
    public async Task No_write_is_left_out_or_repeated_when_the_view_becomes_too_large()
    {
        await using ViewCluster cluster = await ViewCluster.StartAsync("""{"views": {"max_bytes": "64KB"}}""");
        await cluster.PutAsync("/v1/kv/a/1", "first");
        await cluster.FollowAsync("/v1/kv/a/?recurse");
        await using WatchStream atServer = await WatchStream.OpenAsync(cluster.Server, "/v1/watch?type=keyprefix&prefix=a/");
        await using WatchStream atAgent = await WatchStream.OpenAsync(cluster.Client, "/v1/watch?type=keyprefix&prefix=a/");

        for (int round = 0; round < 5; round++)
        {
            await Task.WhenAll(Enumerable.Range(0, 10).Select(i => cluster.PutAsync($"/v1/kv/a/{i % 2}", $"{round} {i}")));
            await cluster.PutAsync("/v1/kv/a/big", new string('a', (round * 8_000) + 1));
        }

        for (int i = 0; i <= 55; i++)
            Assert.Equal(await atServer.NextAsync(), await atAgent.NextAsync());
        await cluster.Client.UntilAsync(async () => await cluster.MetricAsync("""views_ended{reason="toolarge"}""") > 0, "end of the view");
        await cluster.PutAsync("/v1/kv/a/1", "last");
        Assert.Equal(await atServer.NextAsync(), await atAgent.NextAsync());
    }

    [Fact]
    public async Task After_a_restore_a_stream_begins_anew_and_returns_to_a_view()
    {
        await using ViewCluster cluster = await ViewCluster.StartAsync();
        await cluster.PutAsync("/v1/kv/a/1", "saved");
        byte[] archive = (await cluster.Server.GetAsync("/v1/snapshot")).Bytes;
        await cluster.PutAsync("/v1/kv/a/1", "later");
        await cluster.FollowAsync("/v1/kv/a/1");
        await using WatchStream events = await WatchStream.OpenAsync(cluster.Client, Key);
        Assert.Equal(("state", "later"), Value(await events.NextAsync()));
        double hits = await cluster.MetricAsync("views_hits");

        Assert.Equal(200, (await cluster.Server.SendAsync("PUT", "/v1/snapshot", archive)).Status);

        Assert.Equal(("resync", "saved"), Value(await events.NextAsync()));
        await cluster.Client.UntilAsync(async () => await cluster.MetricAsync("views_hits") > hits, "return to a view");
        await cluster.PutAsync("/v1/kv/a/1", "new");
        Assert.Equal("new", Value(await events.NextAsync()).Value);
    }

    [Fact]
    public async Task Changed_rights_bring_the_state_that_they_may_read_and_a_deleted_token_ends_the_stream()
    {
        await using ViewCluster cluster = await ViewCluster.StartAsync();
        (string token, string accessor, string policy) = await cluster.TokenAsync(Rules);
        await WriteAllAsync(cluster, 0);
        await cluster.FollowAsync("/v1/kv/a/?recurse", token);
        await using WatchStream events = await WatchStream.OpenAsync(cluster.Client, "/v1/watch?type=keyprefix&prefix=a/", token: token);
        Assert.Equal(["a/1"], Keys(await events.NextAsync()));

        string rules = """key "a/2" { policy = "read" }""";
        await cluster.PutAsync($"/v1/acl/policy/{policy}", JsonSerializer.Serialize(new { Name = token, Rules = rules }));
        WatchEvent anew = await events.NextAsync();
        await cluster.PutAsync($"/v1/acl/token/{accessor}", "", "DELETE");

        Assert.Equal("resync", anew.Kind);
        Assert.Equal(["a/2"], Keys(anew));
        await Assert.ThrowsAsync<EndOfStreamException>(events.NextAsync);
    }

    [Fact]
    public async Task A_deleted_token_ends_a_stream_that_reads_from_a_view_and_the_next_is_refused()
    {
        await using ViewCluster cluster = await ViewCluster.StartAsync();
        (string token, string accessor, _) = await cluster.TokenAsync(Rules);
        await WriteAllAsync(cluster, 0);
        await cluster.FollowAsync("/v1/kv/a/1", token);
        await using WatchStream events = await WatchStream.OpenAsync(cluster.Client, Key, token: token);
        await events.NextAsync();

        await cluster.PutAsync($"/v1/acl/token/{accessor}", "", "DELETE");

        await Assert.ThrowsAsync<EndOfStreamException>(events.NextAsync);
        Reply refused = await ViewCluster.GetAsync(cluster.Client, Key, token);
        Assert.Equal((403, "ACL not found"), (refused.Status, refused.Body));
    }

    [Fact]
    public async Task A_configured_watch_waits_in_a_view()
    {
        using var files = new TemporaryDirectory();
        string seen = Path.Combine(files.Path, "seen");
        await using ViewCluster cluster = await ViewCluster.StartAsync();
        string text = $$"""{"type": "key", "key": "w", "args": ["sh", "-c", "cat >> {{seen}}"]}""";
        Assert.Null(JsonConfigText.Parse(text, out ConfigValue given));
        Assert.Null(ConfiguredWatch.TryRead(given, out ConfiguredWatch watch));
        await using var runner =
            WatchRunner.Start([watch], () => new() { Address = $"{cluster.Client.Address}:8500" },
                NullLoggerFactory.Instance, TimeProvider.System);
        await cluster.UntilViewAsync();

        await cluster.PutAsync("/v1/kv/w", "1");

        await cluster.Client.UntilAsync(async () => await cluster.MetricAsync("views_hits") > 0
            && File.Exists(seen) && (await File.ReadAllTextAsync(seen)).Contains("MQ==", StringComparison.Ordinal), "the change");
    }

    [Fact]
    public async Task The_agent_follows_the_roots_in_a_view()
    {
        await using ViewCluster cluster = await ViewCluster.StartAsync();
        await cluster.Server.UntilBodyAsync("/v1/connect/ca/roots", "BEGIN CERTIFICATE");
        Reply before = await cluster.Client.GetAsync("/v1/agent/connect/ca/roots");
        await cluster.UntilViewAsync();

        await cluster.PutAsync("/v1/connect/ca/configuration", """
            {"Provider": "consul", "Config": {"PrivateKeyType": "ec", "PrivateKeyBits": 384}}
            """);

        Reply after = await cluster.Client.GetAsync($"/v1/agent/connect/ca/roots?index={before.Index}");
        Assert.Equal((200, true), (after.Status, after.Index > before.Index));
        Assert.Equal((await cluster.Server.GetAsync("/v1/connect/ca/roots")).Body, after.Body);
    }

    private static (string Kind, string Value) Value(WatchEvent seen) =>
        (seen.Kind, System.Text.Encoding.UTF8.GetString(seen.Data[0].GetProperty("Value").GetBytesFromBase64()));

    private static string[] Keys(WatchEvent seen) =>
        [.. seen.Data.EnumerateArray().Select(static entry => entry.GetProperty("Key").ToString())];

    /// <summary>Changes the key and the service once each. Limited tokens do not see the second key.</summary>
    private static async Task WriteAllAsync(ViewCluster cluster, int round)
    {
        await cluster.PutAsync("/v1/kv/a/2", $"{round}");
        await cluster.PutAsync("/v1/kv/a/1", $"{round}");
        await cluster.PutAsync("/v1/catalog/register", $$$"""
            {"Node": "n", "Address": "10.0.0.1", "Service": {"Service": "web", "Port": {{{80 + round}}}},
             "Check": {"Name": "c", "ServiceID": "web", "Status": "passing", "Output": "{{{round}}}"}}
            """);
    }
}
