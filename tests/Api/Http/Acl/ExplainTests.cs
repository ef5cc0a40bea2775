using Praetor.Tests.Support;

namespace Praetor.Tests.Http.Acl;

/// <summary><c>/v1/acl/explain</c> (ui 4.11).</summary>
public sealed class ExplainTests : IAsyncLifetime
{
    private const string Denied = """
        {"Allow":false,"Rule":{"Kind":"key_prefix","Label":"app/","Level":"read","Policy":{"ID":"readers","Name":"readers"},"Via":["role developers"]},"Others":[{"Kind":"key_prefix","Label":"","Level":"write","Policy":{"ID":"legacy","Name":"legacy"},"Via":[]}],"Default":"deny","Merged":false}
        """;

    private RealCallers _callers = null!;

    public async ValueTask InitializeAsync()
    {
        _callers = await RealCallers.StartAsync();
        await _callers.AddPolicyAsync("legacy", """key_prefix "" { policy = "write" }""");
        await _callers.AddPolicyAsync("readers", """key_prefix "app/" { policy = "read" }""");
        await _callers.AddPolicyAsync("operators", """acl = "read" """);
        await _callers.AddRoleAsync("developers", "readers");
        await _callers.AddTokenAsync("alice", ["legacy"], "developers");
        await _callers.AddTokenAsync("root", ["operators"]);
    }

    public ValueTask DisposeAsync() => _callers.DisposeAsync();

    [Theory]
    [InlineData("alice", "")]
    [InlineData("root", "\"AccessorID\":\"accessor-of-alice\",")]
    public async Task The_rule_that_decides_is_named_with_its_policy_and_role(string asker, string accessor)
    {
        Reply reply = await _callers.SendAsync(asker, "POST", "/v1/acl/explain", $$"""{{{accessor}}"Resource":"key","Segment":"app/payments","Access":"write"}""");

        Assert.Equal((200, Denied.Trim()), (reply.Status, reply.Body));
        Assert.Equal(403, (await _callers.SendAsync("alice", "PUT", "/v1/kv/app/payments", "1")).Status);
    }

    [Fact]
    public async Task Without_a_rule_the_default_decides()
    {
        Reply reply = await _callers.SendAsync("alice", "POST", "/v1/acl/explain", """{"Resource":"operator","Access":"read"}""");

        Assert.Equal("""{"Allow":false,"Rule":null,"Others":[],"Default":"deny","Merged":false}""", reply.Body);
    }

    [Theory]
    [InlineData("\"ID\":\"readers\",", "{\"Allow\":true,\"Rule\":{\"Kind\":\"key_prefix\",\"Label\":\"app/pay\",\"Level\":\"write\",\"Policy\":{\"ID\":\"readers\",\"Name\":\"readers\"},\"Via\":[\"role developers\"]}")]
    [InlineData("", "{\"Allow\":true,\"Rule\":{\"Kind\":\"key_prefix\",\"Label\":\"app/pay\",\"Level\":\"write\",\"Policy\":{\"ID\":\"\",\"Name\":\"\"},\"Via\":[]}")]
    [InlineData("\"ID\":\"operators\",", "{\"Allow\":false,")]
    public async Task A_policy_that_is_not_saved_shows_what_it_would_change(string id, string start)
    {
        Reply reply = await _callers.SendAsync("root", "POST", "/v1/acl/explain",
            $$$"""{"AccessorID":"accessor-of-alice","Resource":"key","Segment":"app/payments","Access":"write","Policy":{{{{id}}}"Rules":"key_prefix \"app/pay\" { policy = \"write\" }"}}""");

        Assert.StartsWith(start, reply.Body, StringComparison.Ordinal);
        Assert.EndsWith($"\"Now\":{Denied.Trim()}}}", reply.Body, StringComparison.Ordinal);
        Assert.Equal(403, (await _callers.SendAsync("alice", "PUT", "/v1/kv/app/payments", "1")).Status);
    }

    [Theory]
    [InlineData("alice", """{"AccessorID":"accessor-of-root","Resource":"key","Access":"read"}""", 403, "lacks permission 'acl:read'")]
    [InlineData("alice", """{"Resource":"key","Access":"read","Policy":{"Rules":""}}""", 403, "lacks permission 'acl:read'")]
    [InlineData("root", """{"AccessorID":"none","Resource":"key","Access":"read"}""", 403, "token does not exist: ACL not found")]
    [InlineData("root", """{"Resource":"door","Access":"read"}""", 400, "Invalid ACL resource requested: \"door\"")]
    [InlineData("root", """{"Resource":"key","Access":"open"}""", 400, "Invalid access level for key resource: open")]
    [InlineData("root", """{"Resource":"key","Access":"read","Policy":{"Rules":"key \"a\" { policy = \"open\" }"}}""", 400, "Invalid key policy")]
    [InlineData("root", "[", 400, "Failed to decode request body")]
    public async Task What_cannot_be_answered_says_why(string asker, string body, int status, string text)
    {
        Reply reply = await _callers.SendAsync(asker, "POST", "/v1/acl/explain", body);

        Assert.Equal(status, reply.Status);
        Assert.Contains(text, reply.Body, StringComparison.Ordinal);
    }
}
