using System.Text.Json;
using Praetor.Tests.Support;

namespace Praetor.Tests.Host.Views;

/// <summary>Blocking queries whose rights or data are replaced, at a server and at a client agent (acl 7, http-core 2.2).</summary>
public sealed class ReplacedWaitTests
{
    private const string Key = "/v1/kv/color?raw";

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_deleted_token_does_not_get_the_secret_that_replaces_it(bool atClient)
    {
        await using ViewCluster cluster = await ViewCluster.StartAsync();
        (string token, string accessor, _) = await cluster.TokenAsync("acl = \"write\"");
        long ahead = (await cluster.Server.GetAsync("/v1/acl/tokens")).Index + 1000;
        Task<Reply> waiting = await BeginWaitAsync(cluster, atClient, $"/v1/acl/tokens?index={ahead}&wait=5m", token);

        await cluster.PutAsync($"/v1/acl/token/{accessor}", "", "DELETE");
        await cluster.TokenAsync("acl = \"write\"");

        Assert.Equal(403, (await waiting).Status);
    }

    [Fact]
    public async Task A_list_of_tokens_hides_their_secrets_once_its_reader_may_no_longer_write()
    {
        await using ViewCluster cluster = await ViewCluster.StartAsync();
        (string token, _, string policy) = await cluster.TokenAsync("acl = \"write\"");
        long index = (await cluster.Server.GetAsync("/v1/acl/tokens")).Index;
        Task<Reply> waiting = await BeginWaitAsync(cluster, atClient: false, $"/v1/acl/tokens?index={index}&wait=5m", token);

        await cluster.PutAsync($"/v1/acl/policy/{policy}", JsonSerializer.Serialize(new { Name = "narrow", Rules = "acl = \"read\"" }));
        await cluster.TokenAsync("");

        Reply reply = await waiting;
        Assert.Equal(200, reply.Status);
        Assert.DoesNotContain(token, reply.Body, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_wait_in_a_view_ends_with_a_higher_index_when_its_policy_shows_more()
    {
        const string Keys = "/v1/kv/app/?recurse";
        await using ViewCluster cluster = await ViewCluster.StartAsync();
        await cluster.PutAsync("/v1/kv/app/a", "1");
        await cluster.PutAsync("/v1/kv/app/b", "2");
        (string token, _, string policy) = await cluster.TokenAsync("""key "app/a" { policy = "read" }""");
        long index = (await cluster.Server.GetAsync(Keys)).Index;
        Task<Reply> waiting = ViewCluster.GetAsync(cluster.Client, $"{Keys}&index={index}&wait=5m", token);
        await cluster.UntilViewAsync();
        await cluster.FollowAsync(Keys, token);

        string wider = JsonSerializer.Serialize(new { Name = "wide", Rules = """key_prefix "app/" { policy = "read" }""" });
        await cluster.PutAsync($"/v1/acl/policy/{policy}", wider);

        Reply reply = await waiting;
        Assert.Contains("app/b", reply.Body, StringComparison.Ordinal);
        Assert.True(reply.Index > index);
    }

    [Theory]
    [InlineData(false, false)]
    [InlineData(true, false)]
    [InlineData(true, true)]
    public async Task A_watcher_that_has_missed_a_restore_gets_the_restored_value_once(bool atClient, bool restarts)
    {
        await using ViewCluster cluster = await ViewCluster.StartAsync();
        HostedAgent asked = atClient ? cluster.Client : cluster.Server;
        await cluster.PutAsync("/v1/kv/color", "restored");
        byte[] archive = (await cluster.Server.GetAsync("/v1/snapshot")).Bytes;
        await cluster.PutAsync("/v1/kv/color", "replaced");
        long missed = (await cluster.Server.GetAsync(Key)).Index;
        Assert.Equal(200, (await cluster.Server.SendAsync("PUT", "/v1/snapshot", archive)).Status);
        if (restarts)
            await cluster.RestartServerAsync();
        await asked.UntilBodyAsync(Key, "restored");

        Reply heard = await asked.GetAsync($"{Key}&index={missed}&wait=5m");
        Task<Reply> next = asked.GetAsync($"{Key}&index={heard.Index}&wait=5m");
        await cluster.PutAsync("/v1/kv/color", "later");

        Assert.Equal("restored", heard.Body);
        Assert.True(heard.Index > missed);
        Assert.Equal("later", (await next).Body);
    }

    [Fact]
    public async Task After_a_restore_a_wait_on_an_empty_table_keeps_its_index()
    {
        await using ViewCluster cluster = await ViewCluster.StartAsync();
        byte[] archive = (await cluster.Server.GetAsync("/v1/snapshot")).Bytes;
        Assert.Equal(200, (await cluster.Server.SendAsync("PUT", "/v1/snapshot", archive)).Status);

        Assert.Equal(1, (await cluster.Client.GetAsync("/v1/connect/intentions?index=1&wait=10ms")).Index);
    }

    [Fact]
    public async Task A_list_of_events_that_has_waited_is_refused_to_a_deleted_token()
    {
        await using ViewCluster cluster = await ViewCluster.StartAsync();
        (string token, string accessor, _) = await cluster.TokenAsync("""event_prefix "" { policy = "read" }""");
        string? index = (await cluster.Server.GetAsync("/v1/event/list")).Header("X-Consul-Index");
        Task<Reply> waiting = ViewCluster.GetAsync(cluster.Server, $"/v1/event/list?index={index}&wait=5m", token);

        await cluster.PutAsync($"/v1/acl/token/{accessor}", "", "DELETE");
        await cluster.PutAsync("/v1/event/fire/deploy", "secret");

        Assert.Equal(403, (await waiting).Status);
    }

    /// <summary>A client agent that starts before its servers begins its watches without any right.</summary>
    [Fact]
    public async Task A_list_of_events_that_has_waited_has_those_that_its_token_may_read_by_then()
    {
        await using ViewCluster cluster = await ViewCluster.StartAsync();
        (string token, _, string policy) = await cluster.TokenAsync("");
        string? index = (await cluster.Server.GetAsync("/v1/event/list")).Header("X-Consul-Index");
        Task<Reply> waiting = ViewCluster.GetAsync(cluster.Server, $"/v1/event/list?index={index}&wait=5m", token);

        const string Rules = """event_prefix "" { policy = "read" }""";
        await cluster.PutAsync($"/v1/acl/policy/{policy}", JsonSerializer.Serialize(new { Name = "wide", Rules }));
        await cluster.PutAsync("/v1/event/fire/deploy", "");

        Assert.Contains("deploy", (await waiting).Body, StringComparison.Ordinal);
    }

    /// <summary>Returns when a query waits at the server.</summary>
    private static async Task<Task<Reply>> BeginWaitAsync(ViewCluster cluster, bool atClient, string target, string token)
    {
        Task<double> WaitsAsync() => ViewCluster.MetricAsync(cluster.Server, "rpc_queries_blocking");
        double before = await WaitsAsync();
        Task<Reply> waiting = ViewCluster.GetAsync(atClient ? cluster.Client : cluster.Server, target, token);
        await cluster.Server.UntilAsync(async () => await WaitsAsync() > before, "wait");
        return waiting;
    }
}
