using Praetor.Core.Acl;
using Praetor.Tests.Support;

namespace Praetor.Tests.Http.Intentions;

/// <summary>Rights to intentions (acl 7).</summary>
public sealed class IntentionRightsTests
{
    private static readonly RuledCallers s_callers = new(new Dictionary<string, string>
    {
        ["web"] = """service "web" { policy = "write" }""",
        ["db"] = """service "db" { policy = "read" intentions = "write" }""",
        ["other"] = """service "other" { policy = "write" intentions = "write" }""",
        ["root"] = """service_prefix "" { policy = "write" intentions = "write" }""",
    });

    private static async Task<TestServer> StartAsync()
    {
        TestServer server = await IntentionServer.StartAsync(s_callers, allowsByDefault: false);
        await server.StoreAsync("""{"Kind":"service-intentions","Name":"db","Sources":[{"Name":"web","Action":"allow"},{"Name":"web2","Peer":"east","Action":"allow"}]}""");
        return server;
    }

    /// <summary>A token has access if it names the destination, or the source if that is of this cluster.</summary>
    [Theory]
    [InlineData("web", 1, true)]
    [InlineData("db", 2, false)]
    [InlineData("other", 0, true)]
    [InlineData("root", 2, false)]
    public async Task The_list_has_the_intentions_with_a_readable_end(string token, int count, bool isFiltered)
    {
        await using TestServer server = await StartAsync();
        Reply reply = await server.GetAsync($"/v1/connect/intentions?token={token}");
        Assert.Equal(count, reply.Body.Split("SourceName").Length - 1);
        Assert.Equal(isFiltered ? "true" : null, reply.Header("X-Consul-Results-Filtered-By-ACLs"));
    }

    [Theory]
    [InlineData("GET exact?source=web&destination=db", "web", 200, "\"web\"")]
    [InlineData("GET exact?source=web&destination=db", "other", 403, "=Permission denied")]
    [InlineData("GET exact?source=web&destination=db", "", 403, "=Permission denied")]
    [InlineData("GET exact?source=x&destination=db", "other", 404, "=Intention not found")]
    [InlineData("PUT exact?source=a&destination=db", "web", 403, "=Permission denied")]
    [InlineData("PUT exact?source=a&destination=db", "db", 200, "=true")]
    [InlineData("PUT exact?source=a&destination=*", "db", 403, "=Permission denied")]
    [InlineData("PUT exact?source=a&destination=*", "root", 200, "=true")]
    [InlineData("DELETE exact?source=web&destination=db", "web", 403, "=Permission denied")]
    [InlineData("DELETE exact?source=web&destination=db", "db", 200, "=true")]
    [InlineData("GET match?by=destination&name=db", "db", 200, "\"web\"")]
    [InlineData("GET match?by=destination&name=db", "web", 403, "=Permission denied: token with AccessorID 'accessor-of-web' lacks permission 'intention:read' on \"db\"")]
    [InlineData("GET check?source=web&destination=db", "db", 200, "={\"Allowed\":true}")]
    [InlineData("GET check?source=web&destination=db", "web", 403, "=Permission denied: token with AccessorID 'accessor-of-web' lacks permission 'service:read' on \"db\"")]
    public async Task A_request_needs_a_right_to_the_service_that_it_names(string request, string token, int status, string text)
    {
        await using TestServer server = await StartAsync();
        string[] parts = request.Split(' ');
        await server.AssertAsync($"{parts[0]} /v1/connect/intentions/{parts[1]}&token={token}|{{\"Action\":\"allow\"}}|{status}|{text}");
    }

    [Fact]
    public async Task The_deprecated_endpoints_need_the_right_to_write_the_destination()
    {
        await using TestServer server = await StartAsync();
        string path = $"/v1/connect/intentions/{IntentionServer.Id(1)}";
        await server.AssertAllAsync($$"""
            POST /v1/connect/intentions?token=other|{"SourceName":"web","DestinationName":"other","Action":"allow"}|200|"ID"
            POST /v1/connect/intentions?token=db|{"SourceName":"web","DestinationName":"other","Action":"allow"}|403|=Permission denied
            GET {{path}}?token=db||403|=Permission denied
            GET {{path}}?token=web||200|"ID"
            PUT {{path}}?token=db|{"SourceName":"web","DestinationName":"db","Action":"allow"}|403|=Permission denied
            DELETE {{path}}?token=web||403|=Permission denied
            DELETE {{path}}?token=other||200|=true
            """);
    }

    [Fact]
    public async Task A_hidden_intention_does_not_end_a_wait_for_the_list()
    {
        await using TestServer server = await StartAsync();
        long index = (await server.GetAsync("/v1/connect/intentions?token=web")).Index;
        Task<Reply> waiting = server.GetAsync($"/v1/connect/intentions?token=web&index={index}&wait=60s");
        await server.WaitForWaitersAsync(1);

        await server.StoreAsync("""{"Kind":"service-intentions","Name":"cache","Sources":[{"Name":"cron","Action":"deny"}]}""");
        Assert.NotSame(waiting, await Task.WhenAny(waiting, server.GetAsync("/v1/connect/intentions?token=root")));
        await server.StoreAsync("""{"Kind":"service-intentions","Name":"web","Sources":[{"Name":"cron","Action":"deny"}]}""");

        Assert.Contains("\"DestinationName\":\"web\"", (await waiting).Body, StringComparison.Ordinal);
    }
}
