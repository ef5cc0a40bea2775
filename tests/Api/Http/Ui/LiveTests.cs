using Praetor.Api.Http.Catalog;
using Praetor.Api.Http.Pipeline;
using Praetor.Api.Http.Ui;
using Praetor.Api.Http.Ui.Live;
using Praetor.Core.Acl;
using Praetor.Core.Mesh.Intentions;
using Praetor.Core.State;
using Praetor.Core.State.Catalog;
using Praetor.Core.State.Kv;
using Praetor.Runtime.Acl;
using Praetor.Runtime.Changes;
using Praetor.Tests.Support;

namespace Praetor.Tests.Http.Ui;

/// <summary>The stream behind the web UI (ui 2.1).</summary>
public sealed class LiveTests : IAsyncLifetime
{
    private TestServer _server = null!;

    public async ValueTask InitializeAsync()
    {
        _server = await TestServer.StartAsync(new TestServerOptions
        {
            Http = new HttpOptions { JitterSeed = 1, NodeName = "n1" },
            Map = static (routes, _) =>
            {
                CatalogEndpoints.Map(routes);
                UiEndpoints.Map(routes, IntentionDecision.Default("", aclAllows: true), []);
            },
        });
        await RegisterAsync("web", "passing");
        await RegisterAsync("db", "passing");
    }

    public ValueTask DisposeAsync() => _server.DisposeAsync();

    [Fact]
    public async Task All_rows_come_first_and_then_only_those_that_change()
    {
        using StreamReader events = await OpenAsync("topic=services");
        string full = await NextAsync(events, "services");
        Assert.StartsWith("""{"full":true,"cols":["name","kind",""", full, StringComparison.Ordinal);
        Assert.Contains("""["db",""", full, StringComparison.Ordinal);
        Assert.Contains("""["web",""", full, StringComparison.Ordinal);

        await RegisterAsync("web", "critical");
        string changed = await NextAsync(events, "services");
        Assert.Contains("c-web: connection refused", changed, StringComparison.Ordinal);
        Assert.DoesNotContain("""["db",""", changed, StringComparison.Ordinal);

        Assert.Equal(200, (await _server.PutAsync("/v1/catalog/deregister", """{"Node": "n1", "ServiceID": "db"}""")).Status);
        Assert.Equal("""{"rows":[],"gone":["db"]}""", await NextAsync(events, "services"));
    }

    [Fact]
    public async Task A_failing_sidecar_changes_the_row_of_its_service_7()
    {
        using StreamReader events = await OpenAsync("topic=services");
        await NextAsync(events, "services");

        await _server.PutAsync("/v1/catalog/register", """
            {"Node": "n1", "Address": "10.0.0.1", "Service": {"Kind": "connect-proxy", "Service": "side", "Port": 1, "Proxy": {"DestinationServiceName": "web", "DestinationServiceID": "web"}},
             "Check": {"CheckID": "side", "Status": "critical", "ServiceID": "side"}}
            """);

        Assert.Contains("""["web","","",1,0,1,""", await NextAsync(events, "services"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_service_is_among_the_troubled_only_while_an_instance_does_not_pass()
    {
        using StreamReader events = await OpenAsync("topic=troubled");
        Assert.EndsWith("\"rows\":[]}", await NextAsync(events, "troubled"), StringComparison.Ordinal);

        await RegisterAsync("web", "critical");
        Assert.StartsWith("""{"rows":[["web","","",1,0,1,0,""", await NextAsync(events, "troubled"), StringComparison.Ordinal);

        await RegisterAsync("web", "passing");
        Assert.Equal("""{"rows":[],"gone":["web"]}""", await NextAsync(events, "troubled"));
    }

    [Fact]
    public async Task Maintenance_explains_a_failing_check_and_gives_its_reason()
    {
        await RegisterAsync("web", "critical");
        await _server.PutAsync("/v1/catalog/register", """
            {"Node": "n1", "Address": "10.0.0.1",
             "Check": {"CheckID": "_service_maintenance:web", "Status": "critical", "ServiceID": "web", "Notes": "new disk"}}
            """);

        await _server.AssertAllAsync("""
            GET /v1/internal/ui/live?topic=services&once||200|["web","","",1,0,0,1,
            GET /v1/internal/ui/live?topic=services&once||200|"Maintenance: new disk"
            """);
    }

    [Fact]
    public async Task A_failing_service_is_the_reason_of_its_node_but_not_its_status()
    {
        await _server.PutAsync("/v1/catalog/register", """
            {"Node": "n1", "Address": "10.0.0.1", "Check": {"CheckID": "disk", "Status": "passing"}}
            """);
        await RegisterAsync("web", "critical");

        await _server.AssertAllAsync("""
            GET /v1/internal/ui/live?topic=nodes&once||200|"passing",2,1,
            GET /v1/internal/ui/live?topic=nodes&once||200|"1 of 2 ok. web: c-web: connection refused"
            """);
    }

    [Fact]
    public async Task A_node_counts_a_sidecar_as_a_part_of_its_service()
    {
        await RegisterSidecarAsync("passing");
        await _server.AssertAllAsync("""
            GET /v1/internal/ui/live?topic=nodes&once||200|"unknown",2,0,
            GET /v1/internal/ui/live?topic=nodes&once||200|,2,["web"]]
            """);

        await RegisterSidecarAsync("critical");
        await _server.AssertAllAsync("""
            GET /v1/internal/ui/live?topic=nodes&once||200|"1 of 2 ok. web: listens",{},1,[]]
            GET /v1/internal/ui/live?topic=node:n1&once||200|,["side"]]
            """);

        Task RegisterSidecarAsync(string status) => _server.PutAsync("/v1/catalog/register", $$"""
            {"Node": "n1", "Address": "10.0.0.1",
             "Service": {"Kind": "connect-proxy", "Service": "side", "Port": 1,
                         "Proxy": {"DestinationServiceName": "web", "DestinationServiceID": "web"} },
             "Check": {"CheckID": "side", "Name": "listens", "Status": "{{status}}", "ServiceID": "side"} }
            """);
    }

    [Fact]
    public async Task Totals_count_a_sidecar_as_a_part_of_its_service()
    {
        await _server.PutAsync("/v1/catalog/register", """
            {"Node": "n1", "Address": "10.0.0.1",
             "Service": {"Kind": "connect-proxy", "Service": "side", "Port": 1, "Proxy": {"DestinationServiceName": "web"}}}
            """);
        CatalogCounts before = CatalogCounts.Of(_server.Runtime.Root, null);
        await RegisterAsync("mail", "passing");
        CatalogCounts after = CatalogCounts.Of(_server.Runtime.Root, before);

        Assert.Equal((2, 2, 1), (before.Services, before.Instances, before.Nodes));
        Assert.Equal((3, 3, 1), (after.Services, after.Instances, after.Nodes));
    }

    [Fact]
    public async Task With_once_the_answer_ends_after_the_first_rows() => await _server.AssertAllAsync("""GET /v1/internal/ui/live?topic=services@0&once||200|"full":true""");

    [Fact]
    public async Task A_failing_check_leaves_the_list_when_it_passes()
    {
        using StreamReader events = await OpenAsync("topic=failing");
        Assert.EndsWith("""
            "rows":[]}
            """, await NextAsync(events, "failing"), StringComparison.Ordinal);

        await RegisterAsync("web", "critical");
        Assert.Contains("""["n1\nc-web","n1","c-web","c-web","web","web","","critical",""", await NextAsync(events, "failing"), StringComparison.Ordinal);

        await RegisterAsync("web", "passing");
        Assert.Equal("""{"rows":[],"gone":["n1\nc-web"]}""", await NextAsync(events, "failing"));
    }

    [Fact]
    public async Task A_reader_that_connects_again_gets_only_what_it_missed()
    {
        string seen;
        using (StreamReader first = await OpenAsync("topic=services"))
        {
            seen = await IndexOfNextAsync(first);
            await RegisterAsync("web", "critical");
            await NextAsync(first, "services");
        }

        using StreamReader second = await OpenAsync($"topic=services@{seen}");
        string missed = await NextAsync(second, "services");

        Assert.DoesNotContain("full", missed, StringComparison.Ordinal);
        Assert.Contains("""["web",""", missed, StringComparison.Ordinal);
        Assert.DoesNotContain("""["db",""", missed, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Many_changes_are_at_most_four_events_a_second()
    {
        using StreamReader events = await OpenAsync("topic=services");
        await NextAsync(events, "services");
        long begun = System.Diagnostics.Stopwatch.GetTimestamp();
        for (int i = 0; i < 300; i++)
            await RegisterAsync("web", i % 2 == 0 ? "critical" : "warning");
        await RegisterAsync("last", "critical");

        int count = 1;
        while (!(await NextAsync(events, "services")).Contains("""["last",""", StringComparison.Ordinal))
            count++;

        Assert.InRange(count, 1, 2 + (System.Diagnostics.Stopwatch.GetElapsedTime(begun).TotalSeconds * 4));
    }

    [Fact]
    public void Rows_cached_for_reconnecting_readers_do_not_keep_the_state_root_alive()
    {
        var (cache, time) = (new LiveCache(), new ManualTime());
        var topic = new ServicesTopic { Name = "services" };
        LiveRows rows = cache.Get(topic, _server.Runtime.Root, Authorizer.Everything, new RecentChanges(_server.Runtime, time), time);

        Assert.Same(StateRoot.Empty, cache.Find(topic, Authorizer.Everything, rows.Index)!.Root);
    }

    [Theory]
    [InlineData(100, false)]
    [InlineData(100_000, true)]
    public async Task Older_rows_and_those_of_other_readers_are_dropped_when_they_take_too_much_memory(long maxBytes, bool isKept)
    {
        var (cache, time) = (new LiveCache { MaxBytes = maxBytes }, new ManualTime());
        var changes = new RecentChanges(_server.Runtime, time);
        ServicesTopic topic = new() { Name = "services" }, other = new() { Name = "other" };
        long IndexOf(LiveTopic read) => cache.Get(read, _server.Runtime.Root, Authorizer.Everything, changes, time).Index;
        long ofOther = IndexOf(other), older = IndexOf(topic);
        await RegisterAsync("web", "critical");

        long newest = IndexOf(topic);

        Assert.Equal(isKept, cache.Find(other, Authorizer.Everything, ofOther) is not null);
        Assert.Equal(isKept, cache.Find(topic, Authorizer.Everything, older) is not null);
        Assert.NotNull(cache.Find(topic, Authorizer.Everything, newest));
    }

    [Fact]
    public async Task A_topic_above_its_share_of_the_heap_is_refused()
    {
        var (cache, time) = (new LiveCache { MaxTopicBytes = 100 }, new ManualTime());
        var topic = new ServicesTopic { Name = "services" };
        await RegisterAsync("web", "critical");

        Assert.Throws<TooManyRowsException>(
            () => cache.Get(topic, _server.Runtime.Root, Authorizer.Everything, new RecentChanges(_server.Runtime, time), time));
    }

    [Fact]
    public async Task An_unknown_topic_is_refused() => await _server.AssertAllAsync("""
        GET /v1/internal/ui/live?topic=nonsense||400|=Unknown topic: nonsense
        GET /v1/internal/ui/live?topic=services%0adata:||400|Unknown topic
        """);

    [Fact]
    public async Task A_caller_gets_no_more_than_from_other_endpoints()
    {
        TestServer? server = null;
        await using TestServer closed = server = await TestServer.StartAsync(new TestServerOptions
        {
            FeatureLevel = FeatureLevel.Supported,
            Callers = new StateCallers(() => server!.Runtime.Root, "dc1", allowsByDefault: false, TimeProvider.System),
            Map = static (routes, _) => UiEndpoints.Map(routes, IntentionDecision.Default("", aclAllows: false), []),
        });
        await closed.Runtime.ProposeAsync(new RegisterRequest { Node = new NodeRecord { Name = "hidden", Address = "a" }, Service = new ServiceRecord { Id = "hidden", Name = "hidden" } }.Encode(), CancellationToken.None);
        await closed.Runtime.ProposeAsync(new SetKey("hidden"u8, 0, null, "x"u8).Encode(), CancellationToken.None);
        using var events = new StreamReader(await closed.Client.GetStreamAsync(new Uri("/v1/internal/ui/live?topic=cluster&topic=services&topic=nodes&topic=service:hidden&topic=key:hidden", UriKind.Relative)));

        Assert.DoesNotContain("keys", await NextAsync(events, "cluster"), StringComparison.Ordinal);
        foreach (string topic in new[] { "services", "nodes", "service:hidden" })
            Assert.EndsWith("\"rows\":[]}", await NextAsync(events, topic), StringComparison.Ordinal);
        Assert.Contains("lacks permission 'key:read'", await NextAsync(events, "denied"), StringComparison.Ordinal);
    }

    private async Task RegisterAsync(string service, string status) => Assert.Equal(200, (await _server.PutAsync("/v1/catalog/register",
        $$$"""{"Node": "n1", "Address": "10.0.0.1", "Service": {"Service": "{{{service}}}"}, "Check": {"CheckID": "c-{{{service}}}", "Name": "c-{{{service}}}", "Status": "{{{status}}}", "ServiceID": "{{{service}}}", "Output": "connection refused\nmore"}}""")).Status);

    private async Task<StreamReader> OpenAsync(string query) => new(await _server.Client.GetStreamAsync(new Uri($"/v1/internal/ui/live?{query}", UriKind.Relative)));

    /// <summary>The data of the next event of a topic.</summary>
    private static async Task<string> NextAsync(StreamReader events, string topic)
    {
        while (await events.ReadLineAsync(TestContext.Current.CancellationToken) is { } line)
        {
            if (line == $"event: {topic}")
                return (await events.ReadLineAsync(TestContext.Current.CancellationToken))!["data: ".Length..];
        }

        throw new EndOfStreamException();
    }

    private static async Task<string> IndexOfNextAsync(StreamReader events)
    {
        string line;
        do
            line = (await events.ReadLineAsync(TestContext.Current.CancellationToken))!;
        while (!line.StartsWith("id: ", StringComparison.Ordinal));
        return line[4..];
    }
}
