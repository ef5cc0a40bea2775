using System.Text.Json;
using Praetor.Tests.Support;

namespace Praetor.Tests.Http.Acl;

/// <summary>Who has a right, and who would gain or lose one by new rules: <c>/v1/acl/explain</c> (ui 4.11).</summary>
public sealed class HolderTests : IAsyncLifetime
{
    private RealCallers _callers = null!;

    public async ValueTask InitializeAsync()
    {
        _callers = await RealCallers.StartAsync();
        await _callers.AddPolicyAsync("legacy", """key_prefix "" { policy = "write" }""");
        await _callers.AddPolicyAsync("readers", """key_prefix "app/" { policy = "read" } service_prefix "" { policy = "read" }""");
        await _callers.AddPolicyAsync("operators", """acl = "read" """);
        await _callers.AddRoleAsync("developers", "readers");
        await _callers.AddTokenAsync("alice", ["legacy"], "developers");
        await _callers.AddTokenAsync("bob", [], "developers");
        await _callers.AddTokenAsync("carl", ["legacy"]);
        await _callers.AddTokenAsync("root", ["operators"]);
    }

    public ValueTask DisposeAsync() => _callers.DisposeAsync();

    private async Task<JsonElement> AskAsync(string body)
    {
        Reply reply = await _callers.SendAsync("root", "POST", "/v1/acl/explain", body);
        Assert.True(reply.Status == 200, reply.Body);
        return JsonDocument.Parse(reply.Body).RootElement;
    }

    private static string[] Ids(JsonElement answer) => [.. answer.GetProperty("Who").EnumerateArray().Select(static holder => holder.GetProperty("ID").GetString()!)];

    [Fact]
    public async Task Roles_and_tokens_with_a_right_are_listed_with_the_rule_that_gives_it()
    {
        Reply reply = await _callers.SendAsync("root", "POST", "/v1/acl/explain", """{"Who":true,"Resource":"service","Segment":"web","Access":"read"}""");

        const string Rule = """{"Kind":"service_prefix","Label":"","Level":"read","Policy":{"ID":"readers","Name":"readers"},"Via":""";
        Assert.Equal(
            $$$"""{"Who":[{"Kind":"role","ID":"developers","Name":"developers","Rule":{{{Rule}}}[]}},{"Kind":"token","ID":"accessor-of-alice","Name":"","Rule":{{{Rule}}}["role developers"]}},"""
            + $$$"""{"Kind":"token","ID":"accessor-of-bob","Name":"","Rule":{{{Rule}}}["role developers"]}}],"Default":"deny"}""",
            reply.Body);
    }

    [Theory]
    [InlineData("key", "app/x", "read")]
    [InlineData("key", "app/x", "write")]
    [InlineData("key", "other", "write")]
    [InlineData("acl", "", "read")]
    [InlineData("operator", "", "read")]
    public async Task The_list_has_exactly_the_tokens_that_are_let_in(string resource, string segment, string access)
    {
        string question = $$"""{"Resource":"{{resource}}","Segment":"{{segment}}","Access":"{{access}}"}""";
        var admitted = new List<string>();
        foreach (string name in new[] { "alice", "bob", "carl", "root" })
        {
            if ((await _callers.SendAsync(name, "POST", "/v1/internal/acl/authorize", $"[{question}]")).Body.Contains("\"Allow\":true", StringComparison.Ordinal))
                admitted.Add(RealCallers.Accessor(name));
        }

        Assert.Equal(admitted, Ids(await AskAsync($$"""{"Who":true,{{question[1..]}}""")).Where(static id => id.StartsWith("accessor", StringComparison.Ordinal)));
    }

    [Fact]
    public async Task A_long_list_comes_in_pages()
    {
        for (int i = 0; i < 150; i++)
            await _callers.AddTokenAsync($"n{i:D3}", ["legacy"]);
        const string Question = """{"Who":true,"Resource":"key","Segment":"x","Access":"write","After":""";

        JsonElement first = await AskAsync($"{Question}\"\"}}");
        JsonElement second = await AskAsync($"{Question}{first.GetProperty("After").GetRawText()}}}");

        Assert.Equal((100, 52), (Ids(first).Length, Ids(second).Length));
        Assert.Equal(152, Ids(first).Concat(Ids(second)).Distinct().Count());
        Assert.False(second.TryGetProperty("After", out _));
    }

    /// <summary>Rules of readers | what changes. Alice may write all keys but those below app/; Bob has only the role.</summary>
    [Theory]
    [InlineData("""key_prefix "app/" { policy = "write" } service_prefix "" { policy = "read" }""", "write key app/... True: 2 alice bob")]
    [InlineData("""service_prefix "" { policy = "read" }""", "read key app/... False: 1 bob, write key app/... True: 1 alice")]
    [InlineData("""key_prefix "app/" { policy = "read" } service_prefix "" { policy = "read" intentions = "write" }""", "write intention ... True: 2 alice bob")]
    [InlineData("""service_prefix "" { policy = "read" } key_prefix "app/" { policy = "read" }""", "")]
    public async Task New_rules_are_compared_with_the_saved_ones_for_all_tokens_that_have_the_policy(string rules, string expected)
    {
        JsonElement answer = await AskAsync($$$"""{"Policy":{"ID":"readers","Rules":{{{JsonSerializer.Serialize(rules)}}}}}""");

        Assert.Equal(expected, string.Join(", ", answer.GetProperty("Changes").EnumerateArray().Select(static change =>
            $"{change.GetProperty("Access")} {change.GetProperty("Resource")} {change.GetProperty("Segment")} {change.GetProperty("Allow")}: {change.GetProperty("Count")} "
            + string.Join(' ', change.GetProperty("Tokens").EnumerateArray().Select(static token => token.GetProperty("AccessorID").GetString()!["accessor-of-".Length..])))));
        Assert.Equal((2, false), (answer.GetProperty("Tokens").GetInt32(), answer.GetProperty("More").GetBoolean()));
    }

    [Fact]
    public async Task Of_many_new_rules_some_are_tried_and_the_answer_says_so()
    {
        string rules = string.Concat(Enumerable.Range(0, 100).Select(static i => $"key \"k{i}\" {{ policy = \"read\" }} "));

        JsonElement answer = await AskAsync($$$"""{"Policy":{"ID":"readers","Rules":{{{JsonSerializer.Serialize(rules)}}}}}""");

        Assert.True(answer.GetProperty("More").GetBoolean());
        Assert.InRange(answer.GetProperty("Changes").GetArrayLength(), 1, 64);
    }

    [Theory]
    [InlineData("""{"Who":true,"Resource":"key","Access":"read"}""")]
    [InlineData("""{"Policy":{"ID":"readers","Rules":""}}""")]
    public async Task Only_readers_of_access_control_learn_about_others(string body)
    {
        Reply reply = await _callers.SendAsync("alice", "POST", "/v1/acl/explain", body);

        Assert.Equal(403, reply.Status);
        Assert.Contains("lacks permission 'acl:read'", reply.Body, StringComparison.Ordinal);
    }
}
