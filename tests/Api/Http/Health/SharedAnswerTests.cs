using Praetor.Tests.Http.Catalog;
using Praetor.Tests.Support;

namespace Praetor.Tests.Http.Health;

/// <summary>Answers that are rendered once for many callers (acl 7), and checks that carry a name that their instance has lost.</summary>
public sealed class SharedAnswerTests
{
    private static readonly Dictionary<string, string> s_tokens = new()
    {
        ["root"] = """node_prefix "" { policy = "write" } service_prefix "" { policy = "write" }""",
        ["one-node"] = """node "a" { policy = "read" } service "web" { policy = "read" }""",
        ["two-nodes"] = """node "a" { policy = "read" } node "b" { policy = "read" } service_prefix "" { policy = "read" }""",
        ["one-service"] = """node_prefix "" { policy = "read" } service "web" { policy = "read" }""",
    };

    private static readonly string[] s_reads =
    [
        "health/checks/web?", "health/checks/web?node-meta=m:1", "health/service/web?", "health/connect/web?", "health/state/any?",
        "health/services?", "catalog/service/web?", "catalog/connect/web?", "catalog/services?", "catalog/nodes?",
    ];

    [Theory]
    [InlineData("root", "one-node")]
    [InlineData("one-node", "root")]
    public async Task A_check_under_an_old_name_is_shown_by_the_rights_of_each_caller(string first, string second)
    {
        await using TestServer server = await StartAsync();
        await RegisterAsync(server, "a", "web");
        await RegisterAsync(server, "b", "web", check: "secret");
        await RegisterAsync(server, "b", "db");

        foreach (string token in (string[])[first, second])
        {
            Reply checks = await ReadAsync(server, "health/checks/web", token);
            Assert.Equal(token == "root" ? "secret" : "", CatalogServer.Pluck(checks, "Output"));
        }
    }

    [Slow]
    [Fact]
    public async Task No_caller_gets_an_answer_that_was_rendered_for_other_rights()
    {
        var random = new Random(1);
        await using TestServer server = await StartAsync();
        for (int round = 0; round < 40; round++)
        {
            await RegisterAsync(server, Any("a", "b", "B"), Any("web", "web", "Web", "db"), Any("", $"output {round}"), Any("1", "2"));
            string[] tokens = [.. s_tokens.Keys];
            random.Shuffle(tokens);
            foreach ((string read, string token) in s_reads.SelectMany(read => tokens.Select(token => (read, token))))
            {
                // A filter is part of the name under which an answer is shared. This one drops no row.
                Reply shared = await ReadAsync(server, read, token);
                Reply own = await ReadAsync(server, $"{read}&filter={FieldOf(read)}!=\"{token}-{round}\"", token);
                Assert.Equal((read, token, 200, own.Body, HiddenOf(own)), (read, token, shared.Status, shared.Body, HiddenOf(shared)));
            }
        }

        string Any(params string[] choices) => choices[random.Next(choices.Length)];

        static string FieldOf(string read) =>
            read.Split('/', '?') is ["health", "service" or "services" or "connect", ..] ? "Node.Node" : "Node";

        static string? HiddenOf(Reply reply) => reply.Header("X-Consul-Results-Filtered-By-ACLs");
    }

    [Theory]
    [InlineData(false, "changed", "1")]
    [InlineData(false, "", "2")]
    [InlineData(true, "", "2")]
    public async Task A_check_that_leaves_an_old_name_ends_the_waits_for_that_name(bool hasInstance, string check, string meta)
    {
        const string Read = "health/checks/web?node-meta=m:1";
        await using TestServer server = await StartAsync();
        if (hasInstance)
            await RegisterAsync(server, "a", "web");
        await RegisterAsync(server, "b", "web", check: "first");
        await RegisterAsync(server, "b", "db");
        Reply before = await ReadAsync(server, Read, "root");
        Task<Reply> waiting = ReadAsync(server, $"{Read}&index={before.Index}", "root");
        await server.WaitForWaitersAsync(1);

        await RegisterAsync(server, "b", "db", check, meta);

        Reply after = await waiting;
        Assert.Equal(("first", "[]", true), (CatalogServer.Pluck(before, "Output"), after.Body, after.Index > before.Index));
    }

    private static Task<TestServer> StartAsync() => CatalogServer.StartAsync(new() { Callers = new RuledCallers(s_tokens) });

    private static Task<Reply> ReadAsync(TestServer server, string read, string token) =>
        server.GetAsync($"/v1/{read}", ("X-Consul-Token", token));

    /// <summary>Registers the one instance of a node, and its check if that has an output.</summary>
    private static async Task RegisterAsync(TestServer server, string node, string service, string check = "", string meta = "1")
    {
        string checks = check.Length == 0 ? "" : $$"""{"CheckID":"c","Name":"c","ServiceID":"i","Output":"{{check}}"}""";
        string body = $$$"""
            {"Node":"{{{node}}}","Address":"10.0.0.1","NodeMeta":{"m":"{{{meta}}}"},"Checks":[{{{checks}}}],
             "Service":{"Service":"{{{service}}}","Connect":{"Native":true},"Port":1,"ID":"i"}}
            """;
        Assert.Equal("true", (await server.SendAsync("PUT", "/v1/catalog/register", body, ("X-Consul-Token", "root"))).Body);
    }
}
