using Praetor.Tests.Support;

namespace Praetor.Tests.Http.Acl;

/// <summary>Who sees prepared queries, and with whose rights they run (acl 7).</summary>
public sealed class QueryTokenTests : IAsyncLifetime
{
    private readonly GuardedServer _guarded = new();
    private readonly Dictionary<string, string> _ids = [];

    public async ValueTask InitializeAsync()
    {
        await _guarded.InitializeAsync();
        string session = IdIn(await _guarded.PutAsRootAsync("/v1/session/create", """{"Node":"n1"}"""));
        await AddAsync("web-all", """{"Name":"web-all","Token":"reader","Service":{"Service":"db"}}""");
        await AddAsync("web-own", """{"Name":"web-own","Service":{"Service":"db"}}""");
        await AddAsync("other", """{"Name":"other","Token":"n1","Service":{"Service":"db"}}""");
        await AddAsync("lost", """{"Name":"lost","Token":"no such token","Service":{"Service":"db"}}""");
        await AddAsync("unnamed", $$$"""{"Session":"{{{session}}}","Token":"reader","Service":{"Service":"db"}}""");
    }

    public ValueTask DisposeAsync() => _guarded.DisposeAsync();

    [Theory]
    [InlineData("root", "web-all", "", 200, "\"Token\":\"reader\"")]
    [InlineData("query", "web-all", "", 200, "\"Token\":\"<hidden>\"")]
    [InlineData("query", "web-own", "", 200, "\"Token\":\"\"")]
    [InlineData("query", "other", "", 403, "Permission denied")]
    [InlineData("web", "unnamed", "", 200, "\"Token\":\"<hidden>\"")]
    [InlineData("root", "web-all", "/explain", 200, "\"Token\":\"reader\"")]
    [InlineData("query", "web-all", "/explain", 200, "\"Token\":\"<hidden>\"")]
    [InlineData("query", "other", "/explain", 403, "Permission denied")]
    [InlineData("query", "unnamed", "/explain", 403, "Permission denied")]
    [InlineData("root", "unnamed", "/explain", 200, "\"Token\":\"reader\"")]
    [InlineData("lost", "web-all", "/explain", 403, "ACL not found")]
    public async Task A_definition_is_shown_by_the_right_to_its_name(string token, string query, string suffix, int status, string part)
    {
        Reply reply = await _guarded.SendAsync(token, "GET", $"/v1/query/{_ids[query]}{suffix}");

        Assert.True(reply.Status == status && reply.Body.Replace("\\u003c", "<", StringComparison.Ordinal).Replace("\\u003e", ">", StringComparison.Ordinal).Contains(part, StringComparison.Ordinal), $"{reply.Status} {reply.Body}");
    }

    [Theory]
    [InlineData("", "web-all", "n1 n2")]
    [InlineData("keys", "web-all", "n1 n2")]
    [InlineData("keys", "web-own", "")]
    [InlineData("reader", "web-own", "n1 n2")]
    [InlineData("reader", "other", "n1")]
    [InlineData("web", "unnamed", "n1 n2")]
    public async Task A_query_runs_with_its_own_token_or_else_with_that_of_the_caller(string token, string query, string nodes)
    {
        Reply reply = await _guarded.SendAsync(token, "GET", $"/v1/query/{_ids[query]}/execute");

        Assert.Equal(200, reply.Status);
        using var answer = System.Text.Json.JsonDocument.Parse(reply.Body);
        Assert.Equal(nodes, string.Join(' ', answer.RootElement.GetProperty("Nodes").EnumerateArray().Select(static each => each.GetProperty("Node").GetProperty("Node").GetString()).Order()));
        Assert.Equal(nodes != "n1 n2", answer.RootElement.GetProperty("ResultsFilteredByACLs").GetBoolean());
    }

    [Fact]
    public async Task A_query_whose_token_was_deleted_does_not_run()
    {
        Reply reply = await _guarded.SendAsync("root", "GET", $"/v1/query/{_ids["lost"]}/execute");

        Assert.Equal((403, "ACL not found"), (reply.Status, reply.Body));
    }

    [Fact]
    public async Task The_template_for_all_names_needs_the_right_to_all_names()
    {
        Reply reply = await _guarded.SendAsync("query", "POST", "/v1/query", """{"Template":{"Type":"name_prefix_match"},"Service":{"Service":"db"}}""");

        Assert.Equal((403, "Permission denied: token with AccessorID 'accessor-of-query' lacks permission 'query:write'"), (reply.Status, reply.Body));
    }

    private async Task AddAsync(string name, string definition)
    {
        Reply reply = await _guarded.SendAsync("root", "POST", "/v1/query", definition);
        Assert.True(reply.Status == 200, reply.Body);
        _ids[name] = IdIn(reply);
    }

    private static string IdIn(Reply reply)
    {
        using var answer = System.Text.Json.JsonDocument.Parse(reply.Body);
        return answer.RootElement.GetProperty("ID").GetString()!;
    }
}
