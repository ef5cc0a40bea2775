using System.Text.Json;
using Praetor.Api.Http.Catalog;
using Praetor.Api.Http.ConfigEntries;
using Praetor.Api.Http.Pipeline;
using Praetor.Api.Http.Ui;
using Praetor.Core.Mesh.Intentions;
using Praetor.Tests.Support;

namespace Praetor.Tests.Http.Ui;

/// <summary>Levels of the tree of keys, search, and checks of texts (ui 2.2).</summary>
public sealed class UiSearchTests : IAsyncLifetime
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
                ConfigEntryEndpoints.Map(routes);
                UiEndpoints.Map(routes, IntentionDecision.Default("", aclAllows: true), []);
            },
        });
        foreach ((string key, string value) in new[] { ("app/payments/db", "host: a\npool: 20"), ("app/payments/cache", ""), ("app/search", "x"), ("apple", "y"), ("app/", "folder") })
            Assert.Equal(200, (await _server.PutAsync($"/v1/kv/{key}", value)).Status);
        Assert.Equal(200, (await _server.PutAsync("/v1/catalog/register", """{"Node": "n1", "Address": "a", "Service": {"Service": "payments"}}""")).Status);
    }

    public ValueTask DisposeAsync() => _server.DisposeAsync();

    [Theory]
    [InlineData("", "app/ 4, apple")]
    [InlineData("app/", ", payments/ 2, search")]
    [InlineData("app/payments/", "cache, db")]
    [InlineData("app/?limit=2", ", payments/ 2 more")]
    [InlineData("app/?after=payments/", "search")]
    [InlineData("app/?after=payments", "payments/ 2, search")]
    [InlineData("nothing/", "")]
    public async Task A_level_shows_folders_with_the_number_of_their_keys(string path, string expected)
    {
        using JsonDocument json = JsonDocument.Parse((await _server.GetAsync($"/v1/internal/ui/kv/{path}")).Body);

        string rows = string.Join(", ", json.RootElement.GetProperty("rows").EnumerateArray().Select(static row => row[1].GetBoolean() ? $"{row[0]}/ {row[2]}" : row[0].GetString()));
        Assert.Equal(expected, json.RootElement.GetProperty("more").GetBoolean() ? $"{rows} more" : rows);
    }

    [Theory]
    [InlineData("""{"Kind": "service-splitter", "Name": "web"}""")]
    [InlineData("""{"Kind": "service-splitter", "Name": "web", "Splits": [{"Weight": 100}]}""")]
    [InlineData("""{"Kind": "service-resolver", "Name": "web", "DefaultSubset": "gone"}""")]
    public async Task A_config_entry_is_checked_with_the_text_that_its_write_would_get(string entry)
    {
        using JsonDocument found = JsonDocument.Parse((await _server.SendAsync("POST", "/v1/internal/ui/check?as=config-entry", entry)).Body);
        Reply write = await _server.PutAsync("/v1/config", entry);

        Assert.Equal((500, write.Body.Trim()), (write.Status, Assert.Single(found.RootElement.EnumerateArray()).GetProperty("text").GetString()));
    }

    [Theory]
    [InlineData("default_subset = \"gone\"", 18)]
    [InlineData("redirect { service = \"db\" service_subset = \"v9\" }", 44)]
    public async Task A_refused_entry_has_the_place_of_the_wrong_value(string line, int column)
    {
        string entry = $"kind = \"service-resolver\"\nname = \"web\"\n{line}";

        Reply found = await _server.SendAsync("POST", "/v1/internal/ui/check?as=config-entry", entry);

        Assert.StartsWith($"[{{\"line\":3,\"column\":{column},", found.Body, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_check_writes_nothing()
    {
        Assert.Equal("[]", (await _server.SendAsync("POST", "/v1/internal/ui/check?as=config-entry", """{"Kind": "service-resolver", "Name": "web"}""")).Body);

        Assert.Equal(404, (await _server.GetAsync("/v1/config/service-resolver/web")).Status);
    }

    [Theory]
    [InlineData("q=db%20pay&in=keys", "keys app/payments/db")]
    [InlineData("q=pay", "services payments, keys app/payments/db, keys app/payments/cache")]
    [InlineData("q=POOL&in=values", "values app/payments/db (pool: 20)")]
    [InlineData("q=host%20pool&in=values&prefix=apple", "")]
    [InlineData("q=app&in=keys&prefix=app/s", "keys app/search")]
    [InlineData("q=", "")]
    public async Task All_words_must_occur_in_any_order(string query, string expected)
    {
        using JsonDocument json = JsonDocument.Parse((await _server.GetAsync($"/v1/internal/ui/search?{query}")).Body);

        Assert.Equal(expected, string.Join(", ", json.RootElement.GetProperty("matches").EnumerateArray()
            .Select(static match => $"{match.GetProperty("kind")} {match.GetProperty("name")}{(match.TryGetProperty("line", out JsonElement line) ? $" ({line})" : "")}")));
    }

    [Fact]
    public async Task A_text_is_checked_by_the_parser_that_would_read_it() => await _server.AssertAllAsync("""
        POST /v1/internal/ui/check?as=hcl|a = 1|200|=[]
        POST /v1/internal/ui/check?as=hcl|a = {|200|"line":1
        POST /v1/internal/ui/check?as=json|{"a":1}|200|=[]
        POST /v1/internal/ui/check?as=json|{"a":|200|unexpected
        POST /v1/internal/ui/check?as=acl-rules|key "a" { policy = "read" }|200|=[]
        POST /v1/internal/ui/check?as=acl-rules|key "a" { policy = "nothing" }|200|"text":
        POST /v1/internal/ui/check?as=config-entry|{"Kind":"service-resolver","Name":"web"}|200|=[]
        POST /v1/internal/ui/check?as=config-entry|{"Kind":"service-splitter","Name":"web"}|200|no splits configured
        POST /v1/internal/ui/check?as=poem|a|400|as must be hcl, json, acl-rules or config-entry
        """);
}
