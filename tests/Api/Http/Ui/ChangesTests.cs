using System.Text.Json;
using Praetor.Api.Http.Catalog;
using Praetor.Api.Http.ConfigEntries;
using Praetor.Api.Http.Session;
using Praetor.Api.Http.Ui;
using Praetor.Core.Acl;
using Praetor.Core.Mesh.Intentions;
using Praetor.Core.State;
using Praetor.Core.State.Acl;
using Praetor.Core.State.History;
using Praetor.Runtime.Acl;
using Praetor.Tests.Support;

namespace Praetor.Tests.Http.Ui;

/// <summary>Who may see which of the recent changes (ui 2.3), and of the keys and checks behind them.</summary>
public sealed class ChangesTests : IAsyncLifetime
{
    private const string Manager = "11111111-1111-1111-1111-111111111111";
    private const string Reader = "22222222-2222-2222-2222-222222222222";
    private const string Hidden = "3735928559";

    private static readonly string s_longKey = $"app/{new string('x', 600)}";

    private readonly CancellationTokenSource _stop = new();
    private TestServer _server = null!;

    public async ValueTask InitializeAsync()
    {
        TestServer? server = null;
        _server = server = await TestServer.StartAsync(new TestServerOptions
        {
            FeatureLevel = FeatureLevel.Supported,
            Callers = new StateCallers(() => server!.Runtime.Root, "dc1", allowsByDefault: false, TimeProvider.System),
            Map = static (routes, _) =>
            {
                CatalogEndpoints.Map(routes);
                ConfigEntryEndpoints.Map(routes);
                new SessionEndpoints(TimeSpan.FromSeconds(10), Guid.NewGuid).Map(routes);
                UiEndpoints.Map(routes, IntentionDecision.Default("", aclAllows: false), []);
            },
        });
        await ProposeAsync(new LimitHistory(1 << 20));
        await ProposeAsync(new SetPolicy(AclPolicyRecord.Of(AclBuiltIn.GlobalManagement), AclWrite.Put));
        await ProposeAsync(new SetToken(new AclToken { AccessorId = Manager, SecretId = Manager, PolicyIds = [AclBuiltIn.GlobalManagement.Id] }, AclWrite.Put));
        await _server.Services.Changes.CatchUpAsync(_stop.Token);
        _ = _server.Services.Changes.RunAsync(_stop.Token);
        foreach ((string path, string body) in new[]
        {
            ("catalog/register", $$$"""{"Node": "n1", "Address": "a", "Service": {"Service": "web", "Meta": {"password": "{{{Hidden}}}"}}, "Check": {"Name": "c", "Status": "critical", "ServiceID": "web", "Output": "{{{Hidden}}}"}}"""),
            ("catalog/register", """{"Node": "n2", "Address": "a", "Service": {"Service": "db"}}"""),
            ("session/create", """{"Node": "n1", "Checks": []}"""),
            ("config", $$$"""{"Kind": "service-defaults", "Name": "web", "Meta": {"password": "{{{Hidden}}}"}}"""),
            ("kv/app/a", Hidden),
            ("kv/other", Hidden),
            ($"kv/{s_longKey}", Hidden),
        })
        {
            Reply reply = await _server.SendAsync("PUT", $"/v1/{path}", body, ("X-Consul-Token", Manager));
            Assert.True(reply.Status == 200, reply.Body);
        }
    }

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await _server.DisposeAsync();
        _stop.Dispose();
    }

    [Theory]
    [InlineData("", "")]
    [InlineData("""key_prefix "" { policy = "read" } key_prefix "app/" { policy = "deny" }""", "key other")]
    [InlineData("""key_prefix "app/a" { policy = "read" }""", "key app/a")]
    [InlineData("""node "n1" { policy = "read" }""", "node n1")]
    [InlineData("""service_prefix "" { policy = "read" }""", "config service-defaults/web")]
    [InlineData("""service_prefix "" { policy = "read" } node "n2" { policy = "read" }""", "config service-defaults/web, node n2, service db")]
    [InlineData("""session "n1" { policy = "read" }""", "session n1")]
    [InlineData("""acl = "read" """, "acl policy reader, acl token 22222222-2222-2222-2222-222222222222")]
    public async Task A_caller_sees_only_changes_of_what_he_may_read(string rules, string expected)
    {
        await AllowAsync(rules);

        Assert.Equal((expected, expected), (await ListedAsync(), await StreamedAsync()));
    }

    [Theory]
    [InlineData("key", "key app/a", Manager)]
    [InlineData("service", "service db", "")]
    public async Task Changes_of_one_kind_name_who_made_them_if_that_is_known(string kind, string expected, string writer)
    {
        _server.Services.Changes.Follow(_server.Runtime.Root);

        Reply reply = await _server.GetAsync($"/v1/internal/ui/changes?kind={kind}", ("X-Consul-Token", Manager));

        JsonElement[] changes = [.. JsonDocument.Parse(reply.Body).RootElement.GetProperty("changes").EnumerateArray()];
        Assert.All(changes, change => Assert.Equal(kind, change.GetProperty("kind").GetString()));
        Assert.Equal(writer, changes.Single(change => $"{change.GetProperty("kind")} {change.GetProperty("name")}" == expected).GetProperty("by").GetString());
    }

    [Fact]
    public async Task The_rule_for_a_long_key_counts()
    {
        await AllowAsync($$"""key_prefix "app/x" { policy = "read" } key "{{s_longKey}}" { policy = "deny" }""");

        Assert.Equal("", await ListedAsync());
    }

    [Fact]
    public async Task Not_even_a_manager_sees_values_or_secrets()
    {
        await AllowAsync($$"""key "{{Hidden}}" { policy = "read" }""");

        Reply reply = await ChangesAsync(Manager);

        Assert.Contains("app/a", reply.Body, StringComparison.Ordinal);
        Assert.Contains("policy reader", reply.Body, StringComparison.Ordinal);
        Assert.DoesNotContain(Hidden, reply.Body, StringComparison.Ordinal);
        Assert.DoesNotContain("secret", reply.Body, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("""node "n1" { policy = "read" }""", "")]
    [InlineData("""service "web" { policy = "read" }""", "")]
    [InlineData("""node "n1" { policy = "read" } service "web" { policy = "read" }""", "warning")]
    public async Task A_session_tells_the_status_only_of_checks_that_the_caller_may_read(string rules, string expected)
    {
        await _server.AssertAllAsync($$"""
            PUT /v1/catalog/register?token={{Manager}}|{"Node": "n1", "Address": "a", "Check": {"Name": "c", "Status": "warning", "ServiceID": "web"} }|200|true
            PUT /v1/session/create?token={{Manager}}|{"Node": "n1", "NodeChecks": ["c"]}|200|ID
            """);
        await AllowAsync($$"""session "n1" { policy = "read" } {{rules}}""");

        await _server.AssertAsync($"""GET /v1/internal/ui/live?topic=sessions&once&token=secret||200|["c"],["{expected}"]""");
    }

    [Theory]
    [InlineData("", true)]
    [InlineData("app/", false)]
    public async Task Only_the_first_page_of_a_folder_looks_for_hidden_keys(string after, bool hasHeader)
    {
        await AllowAsync("""key_prefix "app/" { policy = "read" }""");

        using HttpResponseMessage answer = await _server.Client.GetAsync(new Uri($"/v1/internal/ui/kv/?token=secret&after={after}", UriKind.Relative));

        Assert.Equal(hasHeader, answer.EnsureSuccessStatusCode().Headers.Contains("X-Consul-Results-Filtered-By-ACLs"));
    }

    /// <summary>Makes a token with these rules.</summary>
    private async Task AllowAsync(string rules)
    {
        await ProposeAsync(new SetPolicy(new AclPolicyRecord { Id = Reader, Name = "reader", Rules = rules }, AclWrite.Put));
        await ProposeAsync(new SetToken(new AclToken { AccessorId = Reader, SecretId = "secret", PolicyIds = [Reader] }, AclWrite.Put));
        _server.Services.Changes.Follow(_server.Runtime.Root);
    }

    private Task<Reply> ChangesAsync(string token) => _server.GetAsync("/v1/internal/ui/changes", ("X-Consul-Token", token));

    private async Task<string> ListedAsync()
    {
        using JsonDocument found = JsonDocument.Parse((await ChangesAsync("secret")).Body);
        return Sorted(found.RootElement.GetProperty("changes").EnumerateArray().Select(static change => $"{change.GetProperty("kind")} {change.GetProperty("name")}"));
    }

    private async Task<string> StreamedAsync()
    {
        using var request = new HttpRequestMessage(HttpMethod.Get, "/v1/internal/ui/live?topic=changes");
        request.Headers.Add("X-Consul-Token", "secret");
        using HttpResponseMessage response = await _server.Client.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, TestContext.Current.CancellationToken);
        using var events = new StreamReader(await response.Content.ReadAsStreamAsync(TestContext.Current.CancellationToken));
        string line = "";
        while (!line.StartsWith("data: ", StringComparison.Ordinal))
            line = (await events.ReadLineAsync(TestContext.Current.CancellationToken))!;
        using JsonDocument found = JsonDocument.Parse(line["data: ".Length..]);
        return Sorted(found.RootElement.GetProperty("rows").EnumerateArray().Select(static row => $"{row[2]} {row[3]}"));
    }

    private static string Sorted(IEnumerable<string> changes) => string.Join(", ", changes.Distinct().Order(StringComparer.Ordinal));

    private async Task ProposeAsync<T>(T command) where T : ICommand<T> => Assert.Null((await _server.Runtime.ProposeAsync(command.Encode(), CancellationToken.None)).Refusal);
}
