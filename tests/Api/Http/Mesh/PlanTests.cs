using System.Text;
using Praetor.Api.Http.Catalog;
using Praetor.Api.Http.ConfigEntries;
using Praetor.Api.Http.Mesh;
using Praetor.Api.Http.Pipeline;
using Praetor.Core.Mesh.Intentions;
using Praetor.Core.Mesh.Plans.Sets;
using Praetor.Core.State;
using Praetor.Core.State.Catalog;
using Praetor.Tests.Mesh.Plans;
using Praetor.Tests.Support;

namespace Praetor.Tests.Http.Mesh;

/// <summary>Plans and explanations over HTTP (mesh 14).</summary>
public sealed class PlanTests : IAsyncLifetime
{
    private TestServer _server = null!;

    public async ValueTask InitializeAsync()
    {
        _server = await TestServer.StartAsync(new TestServerOptions
        {
            FeatureLevel = FeatureLevel.Floor,
            Http = new HttpOptions { JitterSeed = 1, FilterTime = TimeSpan.FromMilliseconds(200) },
            Map = static (routes, _) =>
            {
                CatalogEndpoints.Map(routes);
                ConfigEntryEndpoints.Map(routes);
                new PlanEndpoints(IntentionDecision.Default("", aclAllows: true)).Map(routes);
            },
        });
        await RegisterAsync("api", "passing", "");
        await RegisterAsync("web", "passing", """, "Upstreams": [{"DestinationName": "api", "LocalBindPort": 9100}]""");
    }

    public ValueTask DisposeAsync() => _server.DisposeAsync();

    [Fact]
    public Task Requests_are_answered_as_the_reference_says() => _server.AssertAllAsync("""
        GET /v1/internal/mesh/plan/||400|=Missing proxy ID
        GET /v1/internal/mesh/plan/x?node=n1||404|=no proxy with ID "x" on node "n1"
        GET /v1/internal/mesh/plan/web-proxy?node=n1||200|{"Node":"n1","ID":"web-proxy","Kind":"connect-proxy","Service":"web","Datacenter":"dc1"
        GET /v1/internal/mesh/explain?source=peer:a/web&destination=peer:b/api||400|=Source or destination must belong to this cluster
        GET /v1/internal/mesh/explain?source=web&destination=peer:b/api||200|the roots of peer b are not known
        GET /v1/internal/mesh/explain?source=web||400|=Missing source or destination
        GET /v1/internal/mesh/explain?source=web&destination=api||200|{"Source":"web","Destination":"api","Arrives":false,"Protocol":"tcp","Route":"","Parts":[{"Target":"api.default.default.dc1","Percent":100,"Failover":false,"Arrives":true
        GET /v1/internal/mesh/explain?source=web&destination=api||200|"Obstacles":["the certificate authority of the mesh is not set up"]
        """);

    [Fact]
    public async Task The_path_of_a_call_may_lack_its_first_slash()
    {
        Assert.Equal("true", (await _server.PutAsync("/v1/config", """{"Kind": "service-defaults", "Name": "api", "Protocol": "http"}""")).Body);
        Assert.Equal("true", (await _server.PutAsync("/v1/config", """{"Kind": "service-router", "Name": "api", "Routes": [{"Match": {"HTTP": {"PathPrefix": "/admin"}}}]}""")).Body);

        await _server.AssertAllAsync("""
            GET /v1/internal/mesh/explain?source=web&destination=api&path=admin||200|"Route":"1 of 2"
            GET /v1/internal/mesh/explain?source=web&destination=api&path=x||200|"Route":"2 of 2"
            """);
    }

    [Fact]
    public async Task A_wait_ends_when_the_plan_changes_and_only_then()
    {
        Reply first = await _server.GetAsync("/v1/internal/mesh/plan/web-proxy?node=n1");
        Task<Reply> waiting = _server.GetAsync($"/v1/internal/mesh/plan/web-proxy?node=n1&index={first.Index}");
        while (_server.Runtime.Watches.Count == 0)
            await Task.Yield();
        await RegisterAsync("other", "critical", "");
        Assert.Equal("true", (await _server.PutAsync("/v1/config", """{"Kind": "service-defaults", "Name": "other", "Protocol": "http"}""")).Body);
        await RegisterAsync("api", "critical", "");

        Reply second = await waiting;

        Assert.Contains("\"Healthy\":false", second.Body, StringComparison.Ordinal);
        Assert.Equal(_server.Runtime.Root.Index, second.Index);
    }

    [Fact]
    public async Task A_wait_ends_when_roots_or_services_of_a_peer_arrive_and_when_a_last_instance_goes()
    {
        const string Plan = "/v1/internal/mesh/plan/shop-proxy?node=n1";
        await RegisterAsync("shop", "passing", """, "Upstreams": [{"DestinationName": "api", "LocalBindPort": 9100}, {"DestinationName": "pay", "DestinationPeer": "east", "LocalBindPort": 9200}]""");
        foreach (CommandBuffer change in new[] { TestPeer.Create(), TestPeer.Import(TestPeer.Proxy("pay")), TestPeer.Remove("pay-sidecar-proxy"), new DeregisterRequest("n1", "api-proxy", "").Encode() })
        {
            Task<Reply> waiting = _server.GetAsync($"{Plan}&index={(await _server.GetAsync(Plan)).Index}");
            while (_server.Runtime.Watches.Count == 0)
                await Task.Yield();
            await _server.ApplyAsync(change);

            Assert.Equal(_server.Runtime.Root.Index, (await waiting).Index);
        }
    }

    [Fact]
    public async Task A_proxy_that_asks_for_changes_gets_only_the_changed_endpoint()
    {
        const string Plan = "/v1/internal/mesh/plan/web-proxy?node=n1";
        var copy = new PlanCopy();
        Reply first = await _server.GetAsync($"{Plan}&since=");
        copy.Apply(Encoding.UTF8.GetBytes(first.Body));
        await RegisterAsync("api", "critical", "");

        Reply second = await _server.GetAsync($"{Plan}&since={copy.Version}&index={first.Index}");

        Assert.DoesNotContain("local_app", second.Body, StringComparison.Ordinal);
        Assert.Equal((await _server.GetAsync(Plan)).Body.TrimEnd(), MeshState.Json(copy.Apply(Encoding.UTF8.GetBytes(second.Body))));
    }

    [Fact]
    public async Task A_wait_follows_entries_that_the_plan_came_to_depend_on_without_changing()
    {
        const string Plan = "/v1/internal/mesh/plan/web-proxy?node=n1";
        async Task RedirectAsync(string from, string to) => Assert.Equal("true", (await _server.PutAsync(
            "/v1/config", $$"""{"Kind": "service-resolver", "Name": "{{from}}", "Redirect": {"Service": "{{to}}"} }""")).Body);
        await RedirectAsync("api", "db");
        await RedirectAsync("between", "db");
        Task<Reply> waiting = _server.GetAsync($"{Plan}&index={(await _server.GetAsync(Plan)).Index}");
        while (_server.Runtime.Watches.Count == 0)
            await Task.Yield();

        await RedirectAsync("api", "between");
        await RedirectAsync("between", "elsewhere");

        Assert.Contains("elsewhere.default", (await waiting).Body, StringComparison.Ordinal);
    }

    private async Task RegisterAsync(string service, string status, string proxy) => Assert.Equal(200, (await _server.PutAsync("/v1/catalog/register", $$$"""
        {"Node": "n1", "Address": "10.0.0.1", "Service": {"Kind": "connect-proxy", "ID": "{{{service}}}-proxy", "Service": "{{{service}}}-proxy", "Port": 21000, "Proxy": {"DestinationServiceName": "{{{service}}}"{{{proxy}}} } },
         "Check": {"CheckID": "{{{service}}}", "Name": "x", "ServiceID": "{{{service}}}-proxy", "Status": "{{{status}}}"} }
        """)).Status);

    /// <summary>Each of these takes some tenths of a second.</summary>
    [Fact]
    public async Task An_explanation_does_not_follow_slow_regular_expressions_to_their_end()
    {
        string routes = string.Join(',', Enumerable.Repeat("""{"Match": {"HTTP": {"PathRegex": "/.*a[ab]{990}"}}}""", 200));
        Assert.Equal("true", (await _server.PutAsync("/v1/config", """{"Kind": "service-defaults", "Name": "api", "Protocol": "http"}""")).Body);
        Assert.Equal("true", (await _server.PutAsync("/v1/config", $$"""{"Kind": "service-router", "Name": "api", "Routes": [{{routes}}]}""")).Body);
        var random = new Random(1);
        string path = string.Concat(Enumerable.Range(0, 1500).Select(_ => "ab"[random.Next(2)])) + "b" + new string('a', 990);

        Reply reply = await _server.GetAsync($"/v1/internal/mesh/explain?source=web&destination=api&path=/{path}");

        Assert.Equal(500, reply.Status);
        Assert.StartsWith("The filter took longer than 0.2 seconds", reply.Body, StringComparison.Ordinal);
    }

    /// <summary>With the right to one service, a client can register a proxy that leads to all others.</summary>
    [Theory]
    [InlineData("web", false)]
    [InlineData("all", true)]
    public async Task A_plan_has_only_endpoints_that_the_token_may_read(string token, bool isVisible)
    {
        await using TestServer server = await TestServer.StartAsync(new TestServerOptions
        {
            FeatureLevel = FeatureLevel.Floor,
            Http = new HttpOptions { JitterSeed = 1, HasAccessControl = true },
            Callers = new RuledCallers(new Dictionary<string, string>
            {
                ["web"] = """service_prefix "web" { policy = "write" } node "n2" { policy = "write" }""",
                ["all"] = """service_prefix "" { policy = "write" } node_prefix "" { policy = "write" }""",
            }),
            Map = static (routes, _) =>
            {
                CatalogEndpoints.Map(routes);
                new PlanEndpoints(IntentionDecision.Default("", aclAllows: false)).Map(routes);
            },
        });
        await server.AssertAllAsync("""
            PUT /v1/catalog/register?token=all|{"Node": "n1", "Address": "10.0.0.77", "Service": {"Kind": "connect-proxy", "Service": "api-proxy", "Port": 21000, "Proxy": {"DestinationServiceName": "api"}}}|200|true
            PUT /v1/catalog/register?token=web|{"Node": "n2", "Address": "10.0.0.2", "Service": {"Kind": "connect-proxy", "Service": "web-proxy", "Port": 21000, "Proxy": {"DestinationServiceName": "web", "Upstreams": [{"DestinationName": "api", "LocalBindPort": 9100}]}}}|200|true
            """);

        Reply reply = await server.GetAsync($"/v1/internal/mesh/plan/web-proxy?node=n2&token={token}");

        Assert.Equal(200, reply.Status);
        Assert.Equal(isVisible, reply.Body.Contains("10.0.0.77", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("", "GET", "plan", 403)]
    [InlineData("web", "GET", "plan", 404)]
    [InlineData("", "PUT", "report", 403)]
    [InlineData("web", "PUT", "report", 404)]
    public async Task A_hidden_proxy_is_answered_like_a_missing_one(string token, string method, string part, int status)
    {
        await using TestServer server = await TestServer.StartAsync(new TestServerOptions
        {
            FeatureLevel = FeatureLevel.Floor,
            Http = new HttpOptions { JitterSeed = 1, HasAccessControl = true },
            Callers = new RuledCallers(new Dictionary<string, string>
            {
                ["web"] = """service "web" { policy = "write" }""",
                ["all"] = """service_prefix "" { policy = "write" } node_prefix "" { policy = "write" }""",
            }),
            Map = static (routes, _) =>
            {
                CatalogEndpoints.Map(routes);
                new PlanEndpoints(IntentionDecision.Default("", aclAllows: false)).Map(routes);
            },
        });
        Assert.Equal("true", (await server.PutAsync("/v1/catalog/register?token=all", """
            {"Node": "n1", "Address": "10.0.0.1",
             "Service": {"Kind": "connect-proxy", "Service": "there", "Port": 1, "Proxy": {"DestinationServiceName": "bank"}}}
            """)).Body);

        Task<Reply> AskAsync(string id) => server.SendAsync(method, $"/v1/internal/mesh/{part}/{id}?node=n1&token={token}");
        Reply hidden = await AskAsync("there"), missing = await AskAsync("missing");

        Assert.Equal((status, status), (hidden.Status, missing.Status));
        Assert.Equal(missing.Body, hidden.Body.Replace("there", "missing", StringComparison.Ordinal));
        Assert.Equal(missing.Header("X-Consul-Index"), hidden.Header("X-Consul-Index"));
    }
}
