using Praetor.Api.Http.ConfigEntries;
using Praetor.Core.State;
using Praetor.Tests.Support;

namespace Praetor.Tests.Http.ConfigEntries;

/// <summary><c>/v1/config</c>, line by line (mesh 3).</summary>
public sealed class ConfigEntryTests : IAsyncLifetime
{
    private TestServer _server = null!;

    public async ValueTask InitializeAsync() => _server = await StartAsync(new Dictionary<string, string>());

    public ValueTask DisposeAsync() => _server.DisposeAsync();

    [Theory]
    [InlineData("", "EOF")]
    [InlineData("[]", "'' expected a map, got 'slice'")]
    [InlineData("{}", "Payload does not contain a kind/Kind key at the top level")]
    [InlineData("""{"Kind": 1}""", "Kind value in payload is not a string")]
    [InlineData("""{"Kind": "x"}""", "invalid config entry kind: x")]
    public Task A_body_without_a_known_kind_is_refused(string body, string error) =>
        _server.AssertAsync($"PUT /v1/config|{body}|400|=Request decoding failed: {error}");

    [Theory]
    [InlineData("\"MeshGateway\": {\"B\": 1}", "\"MeshGateway.B\"")]
    [InlineData("\"Namespace\": \"a\"", "\"Namespace\", namespaces are a consul enterprise feature")]
    public Task An_unknown_key_is_refused_by_its_name(string member, string named) => _server.AssertAsync(
        $$"""PUT /v1/config|{"Kind": "service-defaults", {{member}}}|400|=Request decoding failed: 1 error occurred:"""
        + $"<LF><TAB>* invalid config key {named}<LF><LF>");

    [Theory]
    [InlineData("""{"Kind": "service-defaults"}""", "Name is required")]
    [InlineData("""{"Kind": "service-defaults", "Name": "web", "Protocol": "x"}""", "invalid value for protocol: x")]
    public Task An_invalid_entry_is_refused(string body, string error) => _server.AssertAsync($"PUT /v1/config|{body}|500|{error}");

    [Fact]
    public Task An_index_that_is_no_number_is_refused() => _server.AssertAsync(
        """PUT /v1/config?cas=x|{"Kind": "service-defaults", "Name": "web"}|500|=strconv.ParseUint: parsing "x": invalid syntax""");

    [Fact]
    public Task An_entry_in_the_spelling_of_files_is_stored_in_that_of_the_api() => _server.AssertAllAsync("""
        PUT /v1/config|{"kind": "service-defaults", "name": "web", "protocol": "HTTP", "mesh_gateway": {"mode": "local"}, "Hash": 7, "CreateIndex": 7, "ModifyIndex": 7}|200|=true
        GET /v1/config/service-defaults/web||200|{"Kind":"service-defaults","Name":"web","Protocol":"http","TransparentProxy":{},"MeshGateway":{"Mode":"local"},"Expose":{},"Hash":
        """);

    [Fact]
    public Task Paths_are_answered_as_the_reference_says() => _server.AssertAllAsync("""
        GET /v1/config/||200|=[]
        GET /v1/config/service-defaults||200|=[]
        GET /v1/config/service-defaults/web||404|=Config entry not found for "service-defaults" / "web"
        GET /v1/config/x||500|=invalid config entry kind: x
        GET /v1/config/x/y||500|=invalid config entry kind: x
        GET /v1/config/service-router?filter=Name==a||500|=filtering not supported for config entry kind=service-router
        GET /v1/config/service-defaults?filter=Foo==a||500|=Failed to create boolean expression evaluator: Selector "Foo" is not valid
        GET /v1/config/service-defaults?ns=a||400|=Invalid query parameter: "ns" - Namespaces are a Consul Enterprise feature
        DELETE /v1/config/service-defaults||404|=Must provide both a kind and name to delete
        DELETE /v1/config/x/y||400|=invalid config entry kind: x
        DELETE /v1/config/service-defaults/web?cas=x||500|=strconv.ParseUint: parsing "x": invalid syntax
        DELETE /v1/config/service-defaults/web||200|={}
        DELETE /v1/config/service-defaults/web?cas=7||200|=true
        """);

    [Fact]
    public async Task A_write_with_an_index_only_replaces_what_has_that_index()
    {
        await _server.AssertAllAsync("""
            PUT /v1/config?cas=5|{"Kind": "service-defaults", "Name": "web"}|200|=false
            PUT /v1/config?cas=0|{"Kind": "service-defaults", "Name": "web"}|200|=true
            PUT /v1/config?cas=0|{"Kind": "service-defaults", "Name": "web", "Protocol": "http"}|200|=false
            DELETE /v1/config/service-defaults/web?cas=1||200|=false
            """);
        long index = _server.Runtime.Root.Index;
        await _server.AssertAllAsync($$"""
            PUT /v1/config?cas=1|{"Kind": "service-defaults", "Name": "web"}|200|=true
            GET /v1/config/service-defaults/web||200|"CreateIndex":{{index}},"ModifyIndex":{{index}}}
            PUT /v1/config?cas={{index}}|{"Kind": "service-defaults", "Name": "web", "Protocol": "http"}|200|=true
            GET /v1/config/service-defaults/web||200|"CreateIndex":{{index}},"ModifyIndex":{{index + 1}}}
            DELETE /v1/config/service-defaults/web?cas={{index + 1}}||200|=true
            """);
    }

    [Fact]
    public async Task Lists_are_sorted_by_name_and_filters_select_by_the_fields_of_service_defaults()
    {
        await _server.AssertAllAsync("""
            PUT /v1/config|{"Kind": "service-defaults", "Name": "web", "Protocol": "http", "Meta": {"a": "1"}}|200|=true
            PUT /v1/config|{"Kind": "service-defaults", "Name": "api", "Protocol": "tcp"}|200|=true
            PUT /v1/config|{"Kind": "proxy-defaults"}|200|=true
            """);
        await AssertNamesAsync("service-defaults", "api", "web");
        await AssertNamesAsync("", "api", "web", "global");
        await AssertNamesAsync("service-defaults?filter=Protocol==http+and+Meta.a==1", "web");
        await AssertNamesAsync("service-defaults?filter=Name==api", "api");
    }

    [Fact]
    public async Task A_wait_for_a_missing_entry_ends_when_it_appears_and_not_when_another_one_does()
    {
        await SetAsync("api");
        Task<Reply> waiting = _server.GetAsync($"/v1/config/service-defaults/web?index={_server.Runtime.Root.Index}");
        await _server.WaitForWaitersAsync(1);
        await SetAsync("db");
        await SetAsync("web");
        Reply reply = await waiting;
        Assert.Equal((200, _server.Runtime.Root.Index), (reply.Status, reply.Index));
    }

    [Fact]
    public async Task A_missing_entry_has_an_index_to_wait_with()
    {
        await SetAsync("api");
        Reply reply = await _server.GetAsync("/v1/config/service-defaults/web");
        Assert.Equal((404, _server.Runtime.Root.Index), (reply.Status, reply.Index));
    }

    [Fact]
    public async Task A_caller_sees_the_entries_of_services_that_it_may_read_and_sleeps_through_changes_of_others()
    {
        await using TestServer server = await StartAsync(new Dictionary<string, string> { ["reader"] = """service "web" { policy = "read" }""", ["writer"] = """service_prefix "" { policy = "write" }""" });
        (string, string) reader = ("X-Consul-Token", "reader"), writer = ("X-Consul-Token", "writer");
        async Task SetAsync(string name) => Assert.Equal("true", (await server.SendAsync("PUT", "/v1/config", $$"""{"Kind": "service-defaults", "Name": "{{name}}"}""", writer)).Body);
        await SetAsync("web");
        await SetAsync("db");

        Reply list = await server.GetAsync("/v1/config/service-defaults", reader);
        Assert.Equal(["web"], Names(list));
        Assert.Equal("true", list.Header("X-Consul-Results-Filtered-By-ACLs"));
        Assert.Equal(200, (await server.GetAsync("/v1/config/service-defaults/web", reader)).Status);
        Assert.Equal((403, "Permission denied: token with AccessorID 'accessor-of-reader' lacks permission 'service:read' on \"db\""), Answer(await server.GetAsync("/v1/config/service-defaults/db", reader)));
        Assert.Equal((403, "Permission denied: token with AccessorID 'accessor-of-reader' lacks permission 'service:write' on \"web\""), Answer(await server.SendAsync("DELETE", "/v1/config/service-defaults/web", null, reader)));

        Task<Reply> waiting = server.GetAsync($"/v1/config/service-defaults?index={server.Runtime.Root.Index}", reader);
        await server.WaitForWaitersAsync(1);
        await SetAsync("api");
        Assert.Equal("{}", (await server.SendAsync("DELETE", "/v1/config/service-defaults/web", null, writer)).Body);
        Assert.Empty(Names(await waiting));
    }

    private static Task<TestServer> StartAsync(IReadOnlyDictionary<string, string> rules) => TestServer.StartAsync(new TestServerOptions
    {
        FeatureLevel = FeatureLevel.Supported,
        Callers = rules.Count == 0 ? null : new RuledCallers(rules),
        Map = static (routes, _) => ConfigEntryEndpoints.Map(routes),
    });

    private async Task SetAsync(string name) => Assert.Equal("true", (await _server.PutAsync("/v1/config", $$"""{"Kind": "service-defaults", "Name": "{{name}}"}""")).Body);

    private async Task AssertNamesAsync(string target, params string[] names) => Assert.Equal(names, Names(await _server.GetAsync($"/v1/config/{target}")));

    private static string[] Names(Reply list)
    {
        using System.Text.Json.JsonDocument json = System.Text.Json.JsonDocument.Parse(list.Body);
        return [.. json.RootElement.EnumerateArray().Select(static entry => entry.GetProperty("Name").GetString()!)];
    }

    private static (int Status, string Body) Answer(Reply reply) => (reply.Status, reply.Body);
}
