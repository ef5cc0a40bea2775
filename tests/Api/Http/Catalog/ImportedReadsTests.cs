using Praetor.Api.Http.Catalog;
using Praetor.Api.Http.ConfigEntries;
using Praetor.Api.Http.Health;
using Praetor.Api.Http.Pipeline;
using Praetor.Api.Http.PreparedQueries;
using Praetor.Api.Http.Ui;
using Praetor.Api.Http.Watch;
using Praetor.Core.Mesh.Intentions;
using Praetor.Core.State;
using Praetor.Core.State.Peering;
using Praetor.Tests.Support;
using static Praetor.Tests.State.StateHarness;

namespace Praetor.Tests.Http.Catalog;

/// <summary>Reads of what a peer exports, beside a local node and service of the same names (datacenters 3, 6.5, 6.8).</summary>
public sealed class ImportedReadsTests
{
    [Fact]
    public async Task Reads_with_a_peer_show_its_records_and_others_do_not()
    {
        await using TestServer server = await StartAsync();
        await server.AssertAllAsync("""
            GET /v1/health/service/web||200|"Address":"10.0.0.1"
            GET /v1/health/service/web?peer=east||200|"Address":"10.9.0.1","Datacenter":"dc9","PeerName":"east"
            GET /v1/health/service/web?peer=east||200|"Connect":{},"PeerName":"east"
            GET /v1/health/service/web?peer=east||200|"ExposedPort":0,"PeerName":"east"
            GET /v1/health/service/web?peer=||200|"Address":"10.0.0.1"
            GET /v1/health/service/web?peer=north||200|=[]
            GET /v1/health/service/web?peer=east&filter=Node.PeerName==east+and+Service.PeerName==east+and+Checks.PeerName==east||200|10.9.0.1
            GET /v1/catalog/service/web?peer=east&filter=PeerName==east||200|"ServiceLocality":null,"PeerName":"east"
            GET /v1/catalog/connect/web?peer=east||200|{"PeerMeta":{"SNI":["web.default.default.west.external.td2.consul"],"SpiffeID":["spiffe://td2.consul/ns/default/dc/dc9/svc/web"],"Protocol":"tcp"}}
            GET /v1/catalog/connect/web||200|=[]
            GET /v1/health/ingress/web?peer=east||200|=[]
            GET /v1/health/services||200|"Address":"10.0.0.1"
            GET /v1/health/services?peer=east||200|"Address":"10.9.0.1"
            GET /v1/health/services?peer=east&service=web&format=prometheus||200|"__meta_consul_peer":"east"
            GET /v1/catalog/services||200|={"web":[]}
            GET /v1/catalog/services?peer=east||200|={"web":[],"web-sidecar-proxy":[]}
            GET /v1/catalog/node/n1?peer=east||200|10.9.0.1
            GET /v1/health/state/passing?peer=east||200|web:overall-check
            """);
    }

    [Fact]
    public async Task Local_config_entries_do_not_apply_to_imports()
    {
        await using TestServer server = await StartAsync();
        await server.AssertAllAsync($$$"""
            PUT /v1/config|{"Kind": "proxy-defaults", "Name": "global", "Mode": "transparent"}|200|=true
            PUT /v1/config|{"Kind": "terminating-gateway", "Name": "exit", "Services": [{"Name": "web"}]}|200|=true
            GET /v1/health/connect/web?peer=east&merge-central-config||200|={{{(await server.GetAsync("/v1/health/connect/web?peer=east")).Body}}}
            GET /v1/catalog/gateway-services/exit?peer=east||200|={{{(await server.GetAsync("/v1/catalog/gateway-services/exit")).Body}}}
            """);
    }

    [Theory]
    [InlineData("health/service/WEB", "web")]
    [InlineData("catalog/service/web", "web")]
    [InlineData("health/connect/web", "web-sidecar-proxy")]
    [InlineData("catalog/connect/web", "web-sidecar-proxy")]
    [InlineData("catalog/node/n1", "web")]
    [InlineData("catalog/services", "web")]
    public async Task A_wait_ends_with_a_change_in_the_peer_and_not_with_a_local_one(string path, string removed)
    {
        await using TestServer server = await StartAsync();
        Task<Reply> waiting = server.GetAsync($"/v1/{path}?peer=east&index={(await server.GetAsync($"/v1/{path}?peer=east")).Index}");
        while (server.Runtime.Watches.Count == 0)
            await Task.Yield();

        await server.ApplyAsync((Node("n1") with { Service = Service("web", port: 81) }).Encode(), TestPeer.Remove(removed));

        Assert.Equal(server.Runtime.Root.Index, (await waiting).Index);
    }

    [Fact]
    public async Task A_stream_of_events_follows_the_peer()
    {
        await using TestServer server = await StartAsync();
        using StreamReader events = await WatchAsync(server, "type=service&service=web");
        Assert.Contains("10.9.0.1", await NextAsync(events), StringComparison.Ordinal);

        await server.ApplyAsync(TestPeer.Remove("web"));

        Assert.Equal("data: []", await NextAsync(events));
    }

    [Theory]
    [InlineData("type=service&service=web", "passingonly=true")]
    [InlineData("type=checks", "state=critical")]
    public async Task Streams_with_different_conditions_share_no_answer(string target, string condition)
    {
        await using TestServer server = await StartAsync();
        await server.ApplyAsync(TestPeer.Import(Service("web"), SharedHealth.Warning));
        using StreamReader all = await WatchAsync(server, target);
        Assert.Contains("warning", await NextAsync(all), StringComparison.Ordinal);

        using StreamReader some = await WatchAsync(server, $"{target}&{condition}");
        Assert.Equal("data: []", await NextAsync(some));
    }

    [Fact]
    public async Task Imports_need_the_right_to_read_everything_or_to_write_any_service()
    {
        await using TestServer server = await StartAsync(new TestServerOptions { Callers = TestPeer.Callers() });
        await server.AssertAllAsync("""
            GET /v1/health/service/web?peer=east&token=all||200|10.9.0.1
            GET /v1/health/service/web?peer=east&token=proxy||200|10.9.0.1
            GET /v1/health/connect/web?peer=east&token=proxy||200|PeerMeta
            GET /v1/health/service/web?peer=east&token=named||200|=[]
            GET /v1/catalog/connect/web?peer=east&token=named||200|=[]
            GET /v1/health/connect/web?peer=east&token=named||403|Permission denied
            GET /v1/catalog/nodes?peer=east&token=all||200|10.9.0.1
            GET /v1/catalog/nodes?peer=east&token=named||200|=[]
            """);
        Assert.Equal("true", (await server.GetAsync("/v1/health/service/web?peer=east&token=named")).Header("X-Consul-Results-Filtered-By-ACLs"));
    }

    [Theory]
    [InlineData("services?stale")]
    [InlineData("nodes?stale")]
    [InlineData("live?once&topic=services&topic=nodes&topic=cluster")]
    [InlineData("live?once&topic=peer:east:service:web&topic=peer:east:node:n1")]
    public async Task The_web_ui_shows_imports_with_the_same_rights(string read)
    {
        await using TestServer server = await StartAsync(new TestServerOptions { Callers = TestPeer.Callers() });

        Assert.Contains("\"east\"", (await server.GetAsync($"/v1/internal/ui/{read}&token=all")).Body, StringComparison.Ordinal);
        Assert.DoesNotContain("\"east\"", (await server.GetAsync($"/v1/internal/ui/{read}&token=named")).Body, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_prepared_query_fails_over_to_a_peer_and_translates_its_addresses_43()
    {
        await using TestServer server = await StartAsync(new TestServerOptions { Http = new HttpOptions { TranslateWanAddresses = true } });
        await server.AssertAllAsync("""
            POST /v1/query|{"Name": "q", "Service": {"Service": "web", "Failover": {"Targets": [{"Peer": "east"}, {"Peer": "north"}]}}}|200|ID
            POST /v1/query|{"Name": "direct", "Service": {"Service": "web", "Peer": "east"}}|200|ID
            GET /v1/query/q/execute||200|"Datacenter":"dc1","PeerName":"","Failovers":0
            GET /v1/query/direct/execute||200|"Datacenter":"","PeerName":"east","Failovers":0
            GET /v1/query/direct/execute?connect=true||200|PeerMeta
            PUT /v1/catalog/deregister|{"Node": "n1"}|200|=true
            GET /v1/query/q/execute||200|"Datacenter":"","PeerName":"east","Failovers":1
            GET /v1/query/q/execute||200|"Node":"n1","Address":"198.51.100.1"
            """);
    }

    private static async Task<StreamReader> WatchAsync(TestServer server, string target) =>
        new(await server.Client.GetStreamAsync(new Uri($"http://{server.EndPoint}/v1/watch?peer=east&{target}"), TestContext.Current.CancellationToken));

    private static async Task<string?> NextAsync(StreamReader events)
    {
        string? line = await events.ReadLineAsync(TestContext.Current.CancellationToken);
        return line?.StartsWith("data:", StringComparison.Ordinal) == false ? await NextAsync(events) : line;
    }

    private static async Task<TestServer> StartAsync(TestServerOptions? options = null)
    {
        TestServer server = await TestServer.StartAsync((options ?? new TestServerOptions()) with
        {
            FeatureLevel = FeatureLevel.Floor,
            Map = static (routes, _) =>
            {
                CatalogEndpoints.Map(routes);
                HealthEndpoints.Map(routes);
                WatchEndpoints.Map(routes);
                UiEndpoints.Map(routes, IntentionDecision.Default("", aclAllows: true), []);
                ConfigEntryEndpoints.Map(routes);
                new PreparedQueryEndpoints(Guid.NewGuid).Map(routes);
            },
        });
        await server.ApplyAsync((Node("n1") with { Service = Service("web") }).Encode(), TestPeer.Create(), TestPeer.Import(Service("web")), TestPeer.Import(TestPeer.Proxy("web")));
        return server;
    }
}
