using Praetor.Api.AuthMethods;
using Praetor.Api.Http.Acl;
using Praetor.Api.Http.Catalog;
using Praetor.Api.Http.Coordinates;
using Praetor.Api.Http.Event;
using Praetor.Api.Http.Health;
using Praetor.Api.Http.Pipeline;
using Praetor.Api.Http.PreparedQueries;
using Praetor.Api.Http.Session;
using Praetor.Api.Http.Txn;
using Praetor.Api.Http.Ui;
using Praetor.Api.Http.Watch;
using Praetor.Core.Acl;
using Praetor.Core.Gossip;
using Praetor.Core.Mesh.Intentions;
using Praetor.Runtime.Events;
using Praetor.Tests.Support;

namespace Praetor.Tests.Http.Acl;

/// <summary>A server with a small state, and callers with different rights.</summary>
public sealed class GuardedServer : IAsyncLifetime
{
    private static readonly Dictionary<string, string> s_tokens = new()
    {
        ["root"] = AclBuiltIn.GlobalManagement.Rules.Text,
        ["web"] = """node_prefix "" { policy = "read" } service "web" { policy = "write" }""",
        ["n1"] = """node "n1" { policy = "write" } service_prefix "" { policy = "read" } session "n1" { policy = "write" }""",
        ["reader"] = """node_prefix "" { policy = "read" } service_prefix "" { policy = "read" }""",
        ["keys"] = """key_prefix "app/" { policy = "write" } key "app/secret" { policy = "deny" } key_prefix "shown/" { policy = "read" }""",
        ["letters"] = """
            node_prefix "" { policy = "write" } service_prefix "" { policy = "write" } session_prefix "" { policy = "write" }
            node "n2" { policy = "deny" } service "db" { policy = "deny" } session "n2" { policy = "deny" }
            node "N2" { policy = "write" } service "DB" { policy = "write" } session "N2" { policy = "write" }
            """,
        ["nodes"] = """node_prefix "" { policy = "read" }""",
        ["events"] = """event_prefix "deploy" { policy = "write" }""",
        ["operator"] = """operator = "read" """,
        ["query"] = """query_prefix "web" { policy = "write" }""",
    };

    public TestServer Server { get; private set; } = null!;

    public async ValueTask InitializeAsync()
    {
        Server = await TestServer.StartAsync(new TestServerOptions
        {
            Callers = new RuledCallers(s_tokens),
            Map = static (routes, _) =>
            {
                CatalogEndpoints.Map(routes);
                HealthEndpoints.Map(routes);
                TxnEndpoints.Map(routes);
                WatchEndpoints.Map(routes);
                new AclEndpoints("extend-cache", "", Guid.NewGuid, new LoginMethods(TimeProvider.System)).Map(routes);
                UiEndpoints.Map(routes, IntentionDecision.Default("", aclAllows: false), []);
                MapEvents(routes);
                new SessionEndpoints(TimeSpan.FromSeconds(10), Guid.NewGuid).Map(routes);
                new PreparedQueryEndpoints(Guid.NewGuid).Map(routes);
                new CoordinateEndpoints(true, static () => []).Map(routes);
            },
        });
        foreach (string service in new[] { "web", "db" })
        {
            await PutAsRootAsync("/v1/catalog/register", $$$"""{"Node":"n1","Address":"a","Service":{"Service":"{{{service}}}"},"Check":{"CheckID":"serfHealth","Status":"passing"}}""");
            await PutAsRootAsync("/v1/catalog/register", $$$"""{"Node":"n2","ID":"22222222-2222-2222-2222-222222222222","Address":"b","Service":{"Service":"{{{service}}}"},"Check":{"CheckID":"serfHealth","Status":"passing"}}""");
        }

        foreach (string key in new[] { "app/a", "app/secret", "other", "shown/x" })
            await PutAsRootAsync($"/v1/kv/{key}", key);
        await PutAsRootAsync("/v1/session/create", """{"Node":"n1"}""");
        await PutAsRootAsync("/v1/session/create", """{"Node":"n2"}""");
    }

    /// <summary>Events come back at once, as from a pool of one member.</summary>
    private static void MapEvents(RouteTable routes)
    {
        var events = new UserEvents("n1", static () => [], TimeProvider.System);
        new EventEndpoints(events, Fire, Guid.NewGuid).Map(routes);

        string? Fire(string name, ReadOnlyMemory<byte> payload)
        {
            events.Take(new PoolEvent(1, name, payload));
            return null;
        }
    }

    public async Task<Reply> PutAsRootAsync(string target, string body)
    {
        Reply reply = await SendAsync("root", "PUT", target, body);
        Assert.True(reply.Status == 200, $"{target}: {reply.Body}");
        return reply;
    }

    public Task<Reply> SendAsync(string token, string method, string target, string? body = null) =>
        token.Length == 0 ? Server.SendAsync(method, target, body) : Server.SendAsync(method, target, body, ("X-Consul-Token", token));

    public ValueTask DisposeAsync() => Server.DisposeAsync();
}

/// <summary>What callers with limited rights get (acl 4, 7).</summary>
public class EnforcementTests(GuardedServer guarded) : IClassFixture<GuardedServer>
{
    private const string Denied = "Permission denied: token with AccessorID 'accessor-of-web' lacks permission ";

    [Theory]
    [InlineData("", "/v1/catalog/nodes", "Node", "", false)]
    [InlineData("root", "/v1/catalog/nodes", "Node", "n1 n2", false)]
    [InlineData("n1", "/v1/catalog/nodes", "Node", "n1", true)]
    [InlineData("reader", "/v1/catalog/nodes", "Node", "n1 n2", false)]
    [InlineData("n1", "/v1/catalog/service/web", "Node", "n1", true)]
    [InlineData("web", "/v1/catalog/service/web", "Node", "n1 n2", false)]
    [InlineData("web", "/v1/catalog/service/db", "Node", "", true)]
    [InlineData("web", "/v1/health/service/web", "Node.Node", "n1 n2", false)]
    [InlineData("n1", "/v1/health/service/web", "Node.Node", "n1", true)]
    [InlineData("keys", "/v1/health/service/web", "Node.Node", "", true)]
    [InlineData("root", "/v1/health/services", "Node.Node", "n1 n2", false)]
    [InlineData("n1", "/v1/health/services", "Node.Node", "n1", true)]
    [InlineData("web", "/v1/health/services", "Service.Service", "web", true)]
    [InlineData("web", "/v1/health/services?service=db&service=web&format=prometheus", "labels.__meta_consul_service", "web", true)]
    [InlineData("n1", "/v1/health/state/any", "Node", "n1", true)]
    [InlineData("n1", "/v1/health/node/n2", "Node", "", true)]
    [InlineData("n1", "/v1/session/list", "Node", "n1", true)]
    [InlineData("reader", "/v1/session/node/n2", "Node", "", true)]
    public async Task A_list_leaves_out_what_the_caller_may_not_read(string token, string target, string path, string expected, bool isReported)
    {
        Reply reply = await guarded.SendAsync(token, "GET", target);

        Assert.Equal((200, expected), (reply.Status, string.Join(' ', Catalog.CatalogServer.Pluck(reply, path).Split(' ').Distinct())));
        Assert.Equal(isReported ? "true" : null, reply.Header("X-Consul-Results-Filtered-By-ACLs"));
    }

    [Theory]
    [InlineData("web", "/v1/catalog/services", """{"web":[]}""")]
    [InlineData("n1", "/v1/catalog/node/n2", "null")]
    [InlineData("n1", "/v1/catalog/node-services/n2", """{"Node":null,"Services":null}""")]
    [InlineData("keys", "/v1/kv/app/?keys", """["app/a"]""")]
    [InlineData("keys", "/v1/kv/?keys", """["app/a","shown/x"]""")]
    [InlineData("keys", "/v1/kv/?keys&separator=/", """["app/","shown/"]""")]
    [InlineData("keys", "/v1/status/leader", "\"127.0.0.1:8300\"")]
    [InlineData("no such token", "/v1/status/leader", "\"127.0.0.1:8300\"")]
    public async Task What_is_hidden_looks_as_if_it_were_not_there(string token, string target, string expected) =>
        Assert.Equal(expected, (await guarded.SendAsync(token, "GET", target)).Body);

    [Fact]
    public async Task A_node_whose_services_are_all_hidden_has_an_empty_list() =>
        Assert.EndsWith("\"Services\":[]}", (await guarded.SendAsync("nodes", "GET", "/v1/catalog/node-services/n1")).Body);

    [Theory]
    [InlineData("web", "/v1/health/connect/web", 200, "[]")]
    [InlineData("web", "/v1/health/connect/db", 403, "Permission denied")]
    [InlineData("web", "/v1/health/ingress/web", 200, "[]")]
    [InlineData("web", "/v1/health/ingress/db", 403, "Permission denied")]
    [InlineData("web", "/v1/catalog/connect/db", 200, "[]")]
    [InlineData("web", "/v1/catalog/gateway-services/web", 200, "[]")]
    [InlineData("web", "/v1/catalog/gateway-services/db", 403, Denied + "'service:read' on \"db\"")]
    [InlineData("web", "/v1/internal/ui/gateway-services-nodes/db", 403, Denied + "'service:read' on \"db\"")]
    [InlineData("web", "/v1/internal/ui/gateway-intentions/db", 403, Denied + "'service:read' on \"db\"")]
    [InlineData("web", "/v1/internal/ui/service-topology/db?kind=", 403, Denied + "'service:read' on \"db\"")]
    [InlineData("web", "/v1/internal/ui/exported-services?peer=x", 200, "[]")]
    [InlineData("web", "/v1/internal/ui/catalog-overview", 403, "Permission denied: token with AccessorID '' lacks permission 'operator:read'")]
    [InlineData("web", "/v1/watch?type=key&key=app/a", 403, Denied + "'key:read' on \"app/a\"")]
    [InlineData("no such token", "/v1/watch?type=nodes", 403, "ACL not found")]
    public async Task A_read_about_one_name_needs_the_right_to_it(string token, string target, int status, string body)
    {
        Reply reply = await guarded.SendAsync(token, "GET", target);

        Assert.Equal((status, body, null), (reply.Status, reply.Body, reply.Header("X-Consul-Results-Filtered-By-ACLs")));
    }

    [Theory]
    [InlineData("events", "deploy-1", 200, "{")]
    [InlineData("events", "other", 403, "Permission denied")]
    [InlineData("", "deploy", 403, "Permission denied")]
    [InlineData("no such token", "deploy", 500, "ACL not found")]
    public async Task An_event_is_fired_by_the_right_to_its_name(string token, string name, int status, string body)
    {
        Reply reply = await guarded.SendAsync(token, "PUT", $"/v1/event/fire/{name}", "");

        Assert.Equal(status, reply.Status);
        Assert.StartsWith(body, reply.Body, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Events_are_listed_by_the_right_to_their_names()
    {
        await guarded.PutAsRootAsync("/v1/event/fire/deploy", "");
        await guarded.PutAsRootAsync("/v1/event/fire/secret", "");

        Reply some = await guarded.SendAsync("events", "GET", "/v1/event/list");
        Assert.DoesNotContain("secret", some.Body, StringComparison.Ordinal);
        Assert.Contains("deploy", some.Body, StringComparison.Ordinal);
        Assert.Equal("true", some.Header("X-Consul-Results-Filtered-By-ACLs"));
        Assert.Null((await guarded.SendAsync("events", "GET", "/v1/event/list?name=deploy")).Header("X-Consul-Results-Filtered-By-ACLs"));
        Assert.Equal("[]", (await guarded.SendAsync("", "GET", "/v1/event/list")).Body);
    }

    /// <summary>With a lower index a blocking query would be answered at once, again and again.</summary>
    [Theory]
    [InlineData("/v1/catalog/service/db")]
    [InlineData("/v1/catalog/connect/db")]
    [InlineData("/v1/health/service/db")]
    [InlineData("/v1/health/checks/db")]
    [InlineData("/v1/catalog/node/n2")]
    public async Task What_is_hidden_counts_for_the_index(string target) =>
        Assert.Equal((await guarded.SendAsync("root", "GET", target)).Index, (await guarded.SendAsync("keys", "GET", target)).Index);

    [Fact]
    public async Task Operators_see_the_numbers_of_what_they_may_not_read()
    {
        Reply reply = await guarded.SendAsync("operator", "GET", "/v1/internal/ui/catalog-overview");

        Assert.StartsWith("""{"Nodes":[{"Total":2,""", reply.Body, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("", "GET", "/v1/kv/app/a", null, "anonymous token lacks permission 'key:read' on \"app/a\". The anonymous token is used implicitly when a request does not specify a token.")]
    [InlineData("keys", "GET", "/v1/kv/missing", null, "token with AccessorID 'accessor-of-keys' lacks permission 'key:read' on \"missing\"")]
    [InlineData("keys", "GET", "/v1/kv/app/secret?history", null, "token with AccessorID 'accessor-of-keys' lacks permission 'key:read' on \"app/secret\"")]
    [InlineData("keys", "PUT", "/v1/kv/shown/x", "1", "token with AccessorID 'accessor-of-keys' lacks permission 'key:write' on \"shown/x\"")]
    [InlineData("keys", "PUT", "/v1/kv/other?acquire=x", "1", "token with AccessorID 'accessor-of-keys' lacks permission 'key:write' on \"other\"")]
    [InlineData("keys", "DELETE", "/v1/kv/app/?recurse", null, "token with AccessorID 'accessor-of-keys' lacks permission 'key:write' on \"app/\"")]
    [InlineData("web", "PUT", "/v1/catalog/register", """{"Node":"n9","Address":"a","Service":{"Service":"web"}}""", "token with AccessorID 'accessor-of-web' lacks permission 'node:write' on \"n9\"")]
    [InlineData("web", "PUT", "/v1/catalog/register", """{"Node":"n1","SkipNodeUpdate":true,"Service":{"Service":"db"}}""", "token with AccessorID 'accessor-of-web' lacks permission 'service:write' on \"db\"")]
    [InlineData("web", "PUT", "/v1/catalog/register", """{"Node":"n1","SkipNodeUpdate":true,"Service":{"ID":"db","Service":"web"}}""", "token with AccessorID 'accessor-of-web' lacks permission 'service:write' on \"db\"")]
    [InlineData("web", "PUT", "/v1/catalog/register", """{"Node":"n1","SkipNodeUpdate":true,"Check":{"Name":"disk"}}""", "token with AccessorID 'accessor-of-web' lacks permission 'node:write' on \"n1\"")]
    [InlineData("web", "PUT", "/v1/catalog/register", """{"Node":"n1","SkipNodeUpdate":true,"Service":{"Service":"web"},"Check":{"CheckID":"serfHealth","ServiceID":"web"}}""", "token with AccessorID 'accessor-of-web' lacks permission 'node:write' on \"n1\"")]
    [InlineData("n1", "PUT", "/v1/catalog/register", """{"Node":"n1","ID":"22222222-2222-2222-2222-222222222222","Address":"a"}""", "token with AccessorID 'accessor-of-n1' lacks permission 'node:write' on \"n2\"")]
    [InlineData("letters", "PUT", "/v1/catalog/register", """{"Node":"N2","Address":"a"}""", "token with AccessorID 'accessor-of-letters' lacks permission 'node:write' on \"n2\"")]
    [InlineData("letters", "PUT", "/v1/catalog/register", """{"Node":"n1","SkipNodeUpdate":true,"Service":{"ID":"x","Service":"DB"}}""", "token with AccessorID 'accessor-of-letters' lacks permission 'service:write' on \"db\"")]
    [InlineData("letters", "PUT", "/v1/catalog/deregister", """{"Node":"N2"}""", "token with AccessorID 'accessor-of-letters' lacks permission 'node:write' on \"n2\"")]
    [InlineData("letters", "PUT", "/v1/session/create", """{"Node":"N2"}""", "token with AccessorID 'accessor-of-letters' lacks permission 'session:write' on \"n2\"")]
    [InlineData("web", "PUT", "/v1/catalog/deregister", """{"Node":"n2","ServiceID":"db"}""", "token with AccessorID 'accessor-of-web' lacks permission 'service:write' on \"db\"")]
    [InlineData("web", "PUT", "/v1/catalog/deregister", """{"Node":"n2"}""", "token with AccessorID 'accessor-of-web' lacks permission 'node:write' on \"n2\"")]
    [InlineData("n1", "PUT", "/v1/session/create", """{"Node":"n2"}""", "token with AccessorID 'accessor-of-n1' lacks permission 'session:write' on \"n2\"")]
    [InlineData("query", "POST", "/v1/query", """{"Name":"db","Service":{"Service":"db"}}""", "token with AccessorID 'accessor-of-query' lacks permission 'query:write' on \"db\"")]
    [InlineData("n1", "GET", "/v1/coordinate/node/n2", null, "token with AccessorID 'accessor-of-n1' lacks permission 'node:read' on \"n2\"")]
    public async Task What_the_caller_may_not_do_is_refused_with_the_missing_right(string token, string method, string target, string? body, string denial)
    {
        Reply reply = await guarded.SendAsync(token, method, target, body);

        Assert.Equal((403, "Permission denied: " + denial), (reply.Status, reply.Body));
    }

    [Theory]
    [InlineData("keys", "PUT", "/v1/kv/app/a", "1")]
    [InlineData("keys", "GET", "/v1/kv/shown/x", null)]
    [InlineData("web", "PUT", "/v1/catalog/register", """{"Node":"n1","SkipNodeUpdate":true,"Service":{"Service":"web","Port":80}}""")]
    [InlineData("n1", "PUT", "/v1/catalog/register", """{"Node":"n1","Address":"new","Check":{"Name":"disk","Status":"passing"}}""")]
    [InlineData("n1", "PUT", "/v1/session/create", """{"Node":"n1"}""")]
    [InlineData("query", "POST", "/v1/query", """{"Name":"web-east","Service":{"Service":"web"}}""")]
    public async Task What_the_caller_may_do_is_done(string token, string method, string target, string? body) =>
        Assert.Equal(200, (await guarded.SendAsync(token, method, target, body)).Status);

    [Theory]
    [InlineData("/v1/kv/a")]
    [InlineData("/v1/catalog/nodes")]
    [InlineData("/v1/health/service/web")]
    public async Task A_token_that_does_not_exist_is_refused(string target)
    {
        Reply reply = await guarded.SendAsync("no such token", "GET", target);

        Assert.Equal((403, "ACL not found"), (reply.Status, reply.Body));
    }

    [Fact]
    public async Task A_deletion_with_a_token_that_does_not_exist_finds_nothing()
    {
        Reply reply = await guarded.SendAsync("no such token", "DELETE", "/v1/acl/policy/11111111-1111-1111-1111-111111111111");

        Assert.Equal((404, "Cannot find policy to delete"), (reply.Status, reply.Body));
    }

    [Theory]
    [InlineData("?token=web", "", "")]
    [InlineData("", "X-Consul-Token", "web")]
    [InlineData("", "Authorization", "Bearer web")]
    [InlineData("", "Authorization", "bearer web more")]
    [InlineData("?token=web", "X-Consul-Token", "n1")]
    public async Task A_token_comes_in_the_query_or_in_a_header(string query, string header, string value)
    {
        Reply reply = await guarded.Server.GetAsync("/v1/catalog/services" + query, header.Length > 0 ? [(header, value)] : []);

        Assert.Equal("""{"web":[]}""", reply.Body);
    }

    [Fact]
    public async Task A_transaction_names_every_operation_that_the_caller_may_not_run_and_applies_none()
    {
        const string Ops = """
            [{"KV":{"Verb":"set","Key":"app/t","Value":"MQ=="}},{"KV":{"Verb":"set","Key":"other","Value":"MQ=="}},{"Node":{"Verb":"set","Node":{"Node":"n1","Address":"x"}}}]
            """;

        Reply reply = await guarded.SendAsync("keys", "PUT", "/v1/txn", Ops);

        Assert.Equal(409, reply.Status);
        Assert.Contains("""{"OpIndex":1,"What":"Permission denied: token with AccessorID 'accessor-of-keys' lacks permission 'key:write' on \"other\""}""", reply.Body, StringComparison.Ordinal);
        Assert.Contains("'node:write' on \\\"n1\\\"", reply.Body, StringComparison.Ordinal);
        Assert.Equal(404, (await guarded.SendAsync("root", "GET", "/v1/kv/app/t")).Status);
    }

    [Theory]
    [InlineData("", """{"Service":{"Verb":"set","Node":"n1","Service":{"ID":"db","Service":"consul"}}}""", "'service:write' on \"consul\"")]
    [InlineData("", """{"Service":{"Verb":"delete","Node":"n1","Service":{"ID":"db","Service":"consul"}}}""", "'service:write' on \"consul\"")]
    [InlineData("web", """{"Service":{"Verb":"delete","Node":"n1","Service":{"ID":"db","Service":"web"}}}""", "'service:write' on \"db\"")]
    [InlineData("web", """{"Check":{"Verb":"delete","Check":{"Node":"n1","CheckID":"serfHealth","ServiceID":"web","ServiceName":"web"}}}""", "'node:write' on \"n1\"")]
    [InlineData("web", """{"Check":{"Verb":"set","Check":{"Node":"n1","CheckID":"c","ServiceID":"db","ServiceName":"web"}}}""", "'service:write' on \"db\"")]
    [InlineData("n1", """{"Node":{"Verb":"set","Node":{"Node":"n1","ID":"22222222-2222-2222-2222-222222222222","Address":"a"}}}""", "'node:write' on \"n2\"")]
    public async Task A_transaction_needs_the_rights_to_what_it_replaces_whatever_it_says_about_it(string token, string op, string missing)
    {
        Reply reply = await guarded.SendAsync(token, "PUT", "/v1/txn", $"[{op}]");

        Assert.Equal(409, reply.Status);
        Assert.Contains(missing.Replace("\"", "\\\"", StringComparison.Ordinal), reply.Body, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("keys", """{"Node":{"Verb":"get","Node":{"Node":"NAME"}}}""", "n2")]
    [InlineData("letters", """{"Node":{"Verb":"get","Node":{"Node":"NAME"}}}""", "N2")]
    [InlineData("keys", """{"Node":{"Verb":"get","Node":{"ID":"NAME"}}}""", "22222222-2222-2222-2222-222222222222")]
    [InlineData("web", """{"Service":{"Verb":"get","Node":"n2","Service":{"ID":"NAME"}}}""", "db")]
    [InlineData("keys", """{"Check":{"Verb":"get","Check":{"Node":"n1","CheckID":"NAME"}}}""", "serfHealth")]
    public async Task A_transaction_does_not_tell_a_hidden_object_from_a_missing_one(string token, string op, string hidden)
    {
        foreach (string more in new[] { "", ""","KV":{"Verb":"get","Key":"shown/missing"}""", ""","KV":{"Verb":"set","Key":"app/t","Value":"MQ=="}""" })
        {
            string Ops(string name) => $"[{op.Replace("NAME", name, StringComparison.Ordinal)}{(more.Length == 0 ? "" : $",{{{more[1..]}}}")}]";
            Assert.Equal(200, (await guarded.SendAsync("root", "PUT", "/v1/txn", $"[{op.Replace("NAME", hidden, StringComparison.Ordinal)}]")).Status);

            Reply ofHidden = await guarded.SendAsync(token, "PUT", "/v1/txn", Ops(hidden));
            Reply ofMissing = await guarded.SendAsync(token, "PUT", "/v1/txn", Ops("missing"));

            Assert.Equal(409, ofMissing.Status);
            Assert.Equal((ofMissing.Status, ofMissing.Body.Replace("missing\\\"", hidden + "\\\"", StringComparison.Ordinal)), (ofHidden.Status, ofHidden.Body));
        }
    }

    [Fact]
    public async Task A_transaction_gets_what_it_has_just_stored()
    {
        const string Ops = """
            [{"Service":{"Verb":"set","Node":"n1","Service":{"ID":"web-new","Service":"web"}}},{"Service":{"Verb":"get","Node":"N1","Service":{"ID":"WEB-new"}}}]
            """;

        Reply reply = await guarded.SendAsync("web", "PUT", "/v1/txn", Ops);

        Assert.Equal((200, 3), (reply.Status, reply.Body.Split("web-new").Length));
        await guarded.SendAsync("root", "PUT", "/v1/catalog/deregister", """{"Node":"n1","ServiceID":"web-new"}""");
    }

    [Fact]
    public async Task A_transaction_that_reads_leaves_out_what_the_caller_may_not_read()
    {
        Reply reply = await guarded.SendAsync("keys", "PUT", "/v1/txn", """[{"KV":{"Verb":"get","Key":"shown/x"}},{"KV":{"Verb":"get","Key":"other"}},{"KV":{"Verb":"get","Key":"missing"}}]""");

        Assert.Equal(200, reply.Status);
        Assert.Contains("shown/x", reply.Body, StringComparison.Ordinal);
        Assert.DoesNotContain("other", reply.Body, StringComparison.Ordinal);
        Assert.DoesNotContain("missing", reply.Body, StringComparison.Ordinal);
    }
}
