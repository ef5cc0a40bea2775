using System.Diagnostics;
using System.Text.Json;
using Praetor.Tests.Support;

namespace Praetor.Tests.Host.Views;

/// <summary>Reads that a client agent answers from its views (views 1, 2, 3, 4).</summary>
[Essential]
public sealed class ViewTests
{
    private const string Web = "/v1/health/service/web";

    private static readonly string[] s_reads =
    [
        "/v1/health/service/web", "/v1/health/service/WEB?passing", "/v1/health/service/db?tag=a",
        "/v1/health/service/web?node-meta=rack:1",
        "/v1/health/service/db?filter=Service.Port==81", "/v1/health/service/web?filter=nonsense", "/v1/catalog/service/web?pretty",
        "/v1/catalog/service/db?tag=b&consistent", "/v1/health/checks/web", "/v1/health/checks/db?node-meta=rack:0", "/v1/kv/a/1",
        "/v1/kv/a/2?raw", "/v1/kv/b/1", "/v1/kv/a/?recurse", "/v1/kv/?recurse", "/v1/kv/?keys&separator=/", "/v1/kv/b?recurse&limit=1",
    ];

    [Fact]
    public async Task Random_reads_give_the_same_bytes_and_indexes_at_a_client_agent_and_at_a_server()
    {
        await using ViewCluster cluster = await ViewCluster.StartAsync();
        (string limited, _, _) = await cluster.TokenAsync("""
            node "n0" { policy = "read" }
            node "n1" { policy = "read" }
            service "web" { policy = "read" }
            key "a/1" { policy = "read" }
            """);
        var random = new Random(1);
        int compared = 0;

        for (int step = 0; step < 120; step++)
        {
            await WriteAsync(cluster.Server, random);
            for (int i = 0; i < 6; i++)
            {
                (string path, string token) = (s_reads[random.Next(s_reads.Length)], random.Next(2) == 0 ? "" : limited);
                string before = Shown(await ViewCluster.GetAsync(cluster.Server, path, token));
                string atAgent = Shown(await ViewCluster.GetAsync(cluster.Client, path, token));
                // The agents write their own nodes at any time, which changes the index of a missing service.
                if (before != Shown(await ViewCluster.GetAsync(cluster.Server, path, token)))
                    continue;
                Assert.Equal($"{path}: {before}", $"{path}: {atAgent}");
                compared++;
            }
        }

        Assert.InRange(compared, 600, 720);
        Assert.InRange(await cluster.MetricAsync("views_hits"), 50, 720);
    }

    [Theory]
    [InlineData("")]
    [InlineData("&stale")]
    [InlineData("&consistent")]
    public async Task A_blocking_query_at_a_view_ends_with_the_change(string mode)
    {
        await using ViewCluster cluster = await ViewCluster.StartAsync();
        await RegisterAsync(cluster, "passing");
        long index = (await cluster.Server.GetAsync(Web)).Index;
        Task<Reply> waiting = cluster.Client.GetAsync($"{Web}?index={index}&wait=5m{mode}");
        await cluster.UntilViewAsync();

        await RegisterAsync(cluster, "critical");

        Assert.Equal((await cluster.Server.GetAsync(Web)).Body, (await waiting).Body);
    }

    [Fact]
    public async Task A_blocking_query_for_a_missing_key_ends_when_it_is_written()
    {
        await using ViewCluster cluster = await ViewCluster.StartAsync();
        long index = (await cluster.Client.GetAsync("/v1/kv/late")).Index;
        Task<Reply> waiting = cluster.Client.GetAsync($"/v1/kv/late?raw&index={index}&wait=5m");
        await cluster.UntilViewAsync();

        await cluster.PutAsync("/v1/kv/late", "here");

        Assert.Equal("here", (await waiting).Body);
    }

    [Fact]
    public async Task A_stale_read_has_the_writes_that_its_agent_has_acknowledged()
    {
        await using ViewCluster cluster = await ViewCluster.StartAsync();
        await cluster.PutAsync("/v1/kv/a", "first");
        await cluster.FollowAsync("/v1/kv/a?stale");

        for (int i = 0; i < 100; i++)
        {
            await cluster.Client.SendAsync("PUT", "/v1/kv/a", $"{i}");
            var waited = Stopwatch.StartNew();
            string read = (await cluster.Client.GetAsync("/v1/kv/a?stale&raw")).Body;
            // A read that has waited its second for the server may answer what it has.
            Assert.True(read == $"{i}" || waited.ElapsedMilliseconds > 900, $"{read} instead of {i}");
        }
    }

    [Fact]
    public async Task A_cached_read_is_a_miss_first_and_a_hit_when_it_has_a_view()
    {
        await using ViewCluster cluster = await ViewCluster.StartAsync();
        await RegisterAsync(cluster, "passing");

        Reply first = await cluster.Client.GetAsync($"{Web}?cached");
        await cluster.FollowAsync($"{Web}?cached");
        Reply later = await cluster.Client.GetAsync($"{Web}?cached");

        Assert.Equal(("MISS", null), (first.Header("X-Cache"), first.Header("Age")));
        Assert.Equal(("HIT", first.Body), (later.Header("X-Cache"), later.Body));
    }

    [Fact]
    public async Task A_changed_policy_takes_rows_from_the_next_read()
    {
        await using ViewCluster cluster = await ViewCluster.StartAsync();
        await RegisterAsync(cluster, "passing");
        (string token, _, string policy) = await cluster.TokenAsync("""node "n" { policy = "read" } service "web" { policy = "read" }""");
        Assert.Contains("passing", (await cluster.FollowAsync(Web, token)).Body, StringComparison.Ordinal);

        await cluster.PutAsync($"/v1/acl/policy/{policy}", JsonSerializer.Serialize(new { Name = token, Rules = "" }));

        Assert.Equal("[]", (await ViewCluster.GetAsync(cluster.Client, Web, token)).Body);
    }

    [Fact]
    public async Task A_deleted_token_ends_its_waits()
    {
        await using ViewCluster cluster = await ViewCluster.StartAsync();
        await RegisterAsync(cluster, "passing");
        (string token, string accessor, _) = await cluster.TokenAsync("""node "n" { policy = "read" } service "web" { policy = "read" }""");
        long index = (await cluster.Server.GetAsync(Web)).Index;
        Task<Reply> waiting = ViewCluster.GetAsync(cluster.Client, $"{Web}?index={index}&wait=5m", token);
        await cluster.UntilViewAsync();

        await cluster.PutAsync($"/v1/acl/token/{accessor}", "", "DELETE");

        Assert.Equal(403, (await waiting).Status);
    }

    [Fact]
    public async Task Without_a_server_stale_reads_go_on_and_others_fail()
    {
        await using ViewCluster cluster = await ViewCluster.StartAsync("""{"performance": {"rpc_hold_timeout": "200ms"}}""");
        await RegisterAsync(cluster, "passing");
        Reply known = await cluster.FollowAsync(Web);

        await cluster.Server.StopAsync();

        Assert.Equal(500, (await cluster.Client.GetAsync($"{Web}?index={known.Index}&wait=50ms")).Status);
        Assert.Equal(500, (await cluster.Client.GetAsync(Web)).Status);
        Reply stale = await cluster.Client.GetAsync($"{Web}?stale");
        Assert.Equal((known.Body, "false"), (stale.Body, stale.Header("X-Consul-KnownLeader")));
        Assert.NotEqual("0", stale.Header("X-Consul-LastContact"));
    }

    [Fact]
    public async Task A_view_resumes_after_a_restart_of_its_server()
    {
        await using ViewCluster cluster = await ViewCluster.StartAsync();
        await cluster.PutAsync("/v1/kv/a", "before");
        await cluster.FollowAsync("/v1/kv/a?stale");

        await cluster.RestartServerAsync();
        await cluster.Server.UntilAsync(async () => (await cluster.Server.SendAsync("PUT", "/v1/kv/a", "after")).Status == 200, "write");

        Assert.Equal("after", (await cluster.FollowAsync("/v1/kv/a?raw")).Body);
    }

    [Fact]
    public async Task A_restore_replaces_what_views_hold()
    {
        await using ViewCluster cluster = await ViewCluster.StartAsync();
        await cluster.PutAsync("/v1/kv/a", "saved");
        byte[] archive = (await cluster.Server.GetAsync("/v1/snapshot")).Bytes;
        await cluster.PutAsync("/v1/kv/a", "later");
        await cluster.FollowAsync("/v1/kv/a");

        Assert.Equal(200, (await cluster.Server.SendAsync("PUT", "/v1/snapshot", archive)).Status);

        Assert.Equal(Shown(await cluster.Server.GetAsync("/v1/kv/a")), Shown(await cluster.Client.GetAsync("/v1/kv/a")));
        Assert.Equal("saved", (await cluster.FollowAsync("/v1/kv/a?raw")).Body);
    }

    [Fact]
    public async Task A_prefix_beyond_the_budget_is_forwarded_and_counted()
    {
        await using ViewCluster cluster = await ViewCluster.StartAsync("""{"views": {"max_bytes": "64KB"}}""");
        await cluster.PutAsync("/v1/kv/big/a", new string('a', 30_000));
        const string Path = "/v1/kv/big/?recurse&index=1";

        await cluster.Client.UntilAsync(async () =>
        {
            Assert.Equal((await cluster.Server.GetAsync(Path)).Body, (await cluster.Client.GetAsync(Path)).Body);
            return await cluster.MetricAsync("""views_ended{reason="toolarge"}""") > 0;
        }, "counted reason");

        Assert.Equal(0, await cluster.MetricAsync("views_bytes"));
    }

    [Fact]
    public async Task A_budget_of_0_forwards_everything()
    {
        await using ViewCluster cluster = await ViewCluster.StartAsync("""{"views": {"max_bytes": 0}}""");
        await RegisterAsync(cluster, "passing");

        for (int i = 0; i < 3; i++)
            Assert.Contains("passing", (await cluster.Client.GetAsync($"{Web}?index=1")).Body, StringComparison.Ordinal);

        Assert.Equal(0, await cluster.MetricAsync("views_hits"));
    }

    [Fact]
    public async Task Waiting_for_a_cluster_leaves_no_view_however_often_it_asks()
    {
        await using AgentCluster agents = await AgentCluster.StartAsync(servers: 1, clients: 1);

        for (int i = 0; i < 3; i++)
            await agents.WaitUntilWholeAsync();

        Assert.Matches(@"\n0 +0 ", (await agents.Agents[^1].RunAsync("top", "-views")).Output);
    }

    [Fact]
    public async Task Top_shows_the_views_of_a_client_agent_and_says_that_a_server_has_none()
    {
        await using ViewCluster cluster = await ViewCluster.StartAsync();
        await RegisterAsync(cluster, "passing");
        await cluster.FollowAsync(Web);

        Assert.Matches(@"^Views +Bytes +Hits +Resets +Lag\(ms\)\n1 +\d+ +[1-9]", (await cluster.Client.RunAsync("top", "-views")).Output);
        Assert.StartsWith("This agent has no views", (await cluster.Server.RunAsync("top", "-views")).Error, StringComparison.Ordinal);
    }

    private static string Shown(Reply reply) => string.Join(' ', reply.Status, reply.Header("X-Consul-Index"), reply.ContentType,
        reply.Header("X-Consul-Results-Filtered-By-ACLs"), reply.Header("X-Consul-Default-ACL-Policy"), reply.Body);

    private static Task<string> RegisterAsync(ViewCluster cluster, string status) => cluster.PutAsync("/v1/catalog/register", $$$"""
        {"Node": "n", "Address": "10.0.0.1", "Service": {"Service": "web"},
         "Check": {"Name": "c", "ServiceID": "web", "Status": "{{{status}}}"}}
        """);

    private static Task<Reply> WriteAsync(HostedAgent server, Random random)
    {
        string Any(params string[] choices) => choices[random.Next(choices.Length)];
        (string node, string id, string key) = (Any("n0", "n1", "n2"), Any("i0", "i1"), Any("a/1", "a/2", "b/1", "b/2"));
        string host = $$"""
            "Node": "{{node}}", "Address": "10.0.0.1", "NodeMeta": {"rack": "{{random.Next(2)}}"}
            """;
        string status = Any("passing", "warning", "critical");
        return random.Next(12) switch
        {
            < 4 => server.SendAsync("PUT", "/v1/catalog/register", $$$"""
                { {{{host}}}, "Service": {"ID": "{{{id}}}", "Service": "{{{Any("web", "Web", "db")}}}", "Port": {{{80 + random.Next(2)}}},
                  "Tags": ["{{{Any("a", "b")}}}"]},
                  "Check": {"Name": "{{{id}}}{{{Any("x", "y")}}}", "ServiceID": "{{{id}}}", "Status": "{{{status}}}"}}
                """),
            4 => server.SendAsync("PUT", "/v1/catalog/register", $$$"""
                { {{{host}}}, "Check": {"Name": "own", "Status": "{{{status}}}"}}
                """),
            5 or 6 => server.SendAsync("PUT", "/v1/catalog/deregister", Any(
                $$"""{"Node": "{{node}}", "ServiceID": "{{id}}"}""",
                $$"""{"Node": "{{node}}", "CheckID": "{{Any("own", "i0x", "i1y")}}"}""",
                $$"""{"Node": "{{node}}"}""")),
            < 11 => server.SendAsync("PUT", $"/v1/kv/{key}?flags={random.Next(3)}", Any("", "x", "y")),
            _ => server.SendAsync("DELETE", $"/v1/kv/{Any(key, "a?recurse", "b/?recurse")}"),
        };
    }
}
