using System.Text.Json;
using Praetor.Tests.Support;

namespace Praetor.Tests.Http.Intentions;

/// <summary>Intentions of one service, and waiting for them (mesh 2.2).</summary>
public sealed class IntentionMatchTests
{
    private const string Db = """{"Kind":"service-intentions","Name":"db","Sources":[{"Name":"web","Action":"allow"}]}""";
    private const string All = """{"Kind":"service-intentions","Name":"*","Sources":[{"Name":"*","Action":"deny"}]}""";

    private static string Names(JsonElement list) => list.ValueKind == JsonValueKind.Null ? "null"
        : string.Join(' ', list.EnumerateArray().Select(static each => $"{each.GetProperty("SourceName")}>{each.GetProperty("DestinationName")}"));

    [Theory]
    [InlineData("by=destination&name=db", "db: web>db *>*")]
    [InlineData("by=destination&name=default/db&name=api", "api: *>* | default/db: web>db *>*")]
    [InlineData("by=source&name=web", "web: web>db *>*")]
    [InlineData("by=source&name=cron", "cron: *>*")]
    public async Task Match_lists_the_intentions_by_the_names_as_given(string parameters, string expected)
    {
        await using TestServer server = await IntentionServer.StartAsync();
        await server.StoreAsync(Db, All);
        Reply reply = await server.GetAsync($"/v1/connect/intentions/match?{parameters}");
        Assert.Equal((200, "leader"), (reply.Status, reply.Header("X-Consul-Effective-Consistency")));
        Assert.Equal(expected, string.Join(" | ", JsonDocument.Parse(reply.Body).RootElement.EnumerateObject().Select(static each => $"{each.Name}: {Names(each.Value)}")));
    }

    [Fact]
    public async Task A_name_without_intentions_is_null()
    {
        await using TestServer server = await IntentionServer.StartAsync();
        await server.AssertAsync("GET /v1/connect/intentions/match?by=destination&name=db||200|={\"db\":null}");
    }

    [Theory]
    [InlineData("by=destination&name=db")]
    [InlineData("by=source&name=web")]
    public async Task Only_a_change_of_the_listed_intentions_ends_a_wait(string parameters)
    {
        await using TestServer server = await IntentionServer.StartAsync();
        await server.StoreAsync(Db);
        long index = (await server.GetAsync($"/v1/connect/intentions/match?{parameters}")).Index;
        Task<Reply> waiting = server.GetAsync($"/v1/connect/intentions/match?{parameters}&index={index}&wait=60s");
        await server.WaitForWaitersAsync(parameters.StartsWith("by=destination", StringComparison.Ordinal) ? 2 : 1);

        await server.StoreAsync("""{"Kind":"service-intentions","Name":"cache","Sources":[{"Name":"cron","Action":"deny"}]}""");
        Assert.False(waiting.IsCompleted);
        await server.StoreAsync(All);

        Assert.Contains("\"SourceName\":\"*\"", (await waiting).Body, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_list_waits_for_a_change()
    {
        await using TestServer server = await IntentionServer.StartAsync();
        Task<Reply> waiting = server.GetAsync("/v1/connect/intentions?index=1&wait=60s");
        await server.WaitForWaitersAsync(1);
        await server.StoreAsync(Db);
        Assert.Contains("\"SourceName\":\"web\"", (await waiting).Body, StringComparison.Ordinal);
    }
}
