using Praetor.Tests.Support;

namespace Praetor.Tests.Http.Acl;

/// <summary>What refusals tell the caller and the log, and that a flood of them tells it once.</summary>
public sealed class DenialTests : IAsyncLifetime
{
    private const string Header = "X-Praetor-Denied-By";
    private const string Reason = """'key:write' on "app/x" is denied by key_prefix "app/" = read in policy readers""";

    private readonly LogLines _log = new();
    private RealCallers _callers = null!;

    public async ValueTask InitializeAsync()
    {
        _callers = await RealCallers.StartAsync(_log);
        await _callers.AddPolicyAsync("readers", """key_prefix "app/" { policy = "read" }""");
        await _callers.AddPolicyAsync("operators", """acl = "read" """);
        await _callers.AddPolicyAsync("owners", """key_prefix "tree/" { policy = "write" } key_prefix "tree/locked/" { policy = "deny" }""");
        await _callers.AddTokenAsync("alice", ["readers"]);
        await _callers.AddTokenAsync("admin", ["readers", "operators", "owners"]);
    }

    public ValueTask DisposeAsync() => _callers.DisposeAsync();

    [Theory]
    [InlineData("alice", null)]
    [InlineData("admin", Reason)]
    public async Task A_header_names_the_rule_to_those_who_may_read_policies(string token, string? reason)
    {
        Reply reply = await _callers.SendAsync(token, "PUT", "/v1/kv/app/x?token=secret-of-" + token, "1");

        Assert.Equal((403, $"Permission denied: token with AccessorID 'accessor-of-{token}' lacks permission 'key:write' on \"app/x\""), (reply.Status, reply.Body));
        Assert.Equal(reason, reply.Header(Header));
        string line = Assert.Single(_log.All, static line => line.Contains("Request error", StringComparison.Ordinal));
        Assert.StartsWith("[WARN] ", line, StringComparison.Ordinal);
        Assert.Contains("is denied by key_prefix", line, StringComparison.Ordinal);
        Assert.DoesNotContain("secret-of", line, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_token_that_does_not_exist_is_no_error_in_the_log()
    {
        Assert.Equal(403, (await _callers.SendAsync("logged-out", "GET", "/v1/kv/app/x")).Status);

        string line = Assert.Single(_log.All, static line => line.Contains("ACL not found", StringComparison.Ordinal));
        Assert.StartsWith("[INFO] ", line, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_right_of_a_route_is_explained_as_well()
    {
        Reply reply = await _callers.SendAsync("admin", "PUT", "/v1/acl/policy", "{}");

        Assert.Equal("'acl:write' is denied by acl = read in policy operators", reply.Header(Header));
    }

    [Fact]
    public async Task A_recursive_delete_is_explained_by_the_rule_below_its_prefix()
    {
        Reply reply = await _callers.SendAsync("admin", "DELETE", "/v1/kv/tree/?recurse");

        Assert.Equal("'key:write' on \"tree/\" is denied by key_prefix \"tree/locked/\" = deny in policy owners", reply.Header(Header));
    }

    [Fact]
    public async Task Refused_operations_of_a_transaction_are_explained_as_well()
    {
        const string Ops = """[{"KV":{"Verb":"set","Key":"app/x","Value":""}},{"KV":{"Verb":"set","Key":"other","Value":""}}]""";

        Reply reply = await _callers.SendAsync("admin", "PUT", "/v1/txn", Ops);

        Assert.Equal((409, Reason), (reply.Status, reply.Header(Header)));
        Assert.Contains(_log.All, static line => line.Contains("is denied by key_prefix", StringComparison.Ordinal) && line.Contains("url=/v1/txn", StringComparison.Ordinal));
        Assert.Contains(_log.All, static line => line.Contains("'key:write' on \\\"other\\\"", StringComparison.Ordinal));
        Assert.Null((await _callers.SendAsync("alice", "PUT", "/v1/txn", Ops)).Header(Header));
    }

    [Fact]
    public async Task A_token_in_the_query_string_is_logged_once_without_its_secret()
    {
        for (int i = 0; i < 3; i++)
            Assert.Equal(200, (await _callers.Server.GetAsync("/v1/acl/policies?token=secret-of-admin&pretty")).Status);

        string line = Assert.Single(_log.All, static line => line.Contains("query string", StringComparison.Ordinal));
        Assert.StartsWith("[WARN]  http: A token in the query string is deprecated, send it in the header X-Consul-Token: method=GET url=\"/v1/acl/policies?token=<hidden>&pretty\" from=127.", line, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_flood_of_wrong_tokens_is_one_line_a_second()
    {
        long begun = Environment.TickCount64;
        for (int i = 0; i < 200; i++)
        {
            Reply reply = await _callers.SendAsync($"nobody-{i}", "GET", $"/v1/kv/{i}");
            Assert.Equal((403, null), (reply.Status, reply.Header(Header)));
        }

        long seconds = (Environment.TickCount64 - begun) / 1000;
        string[] lines = [.. _log.All.Where(static line => line.Contains("ACL not found", StringComparison.Ordinal))];
        Assert.InRange(lines.Length, 1, 1 + seconds);
        Assert.DoesNotContain(lines, static line => line.Contains("secret-of", StringComparison.Ordinal));
    }

    [Fact]
    public async Task The_refusals_of_one_caller_do_not_hide_those_of_another()
    {
        await _callers.SendAsync("alice", "PUT", "/v1/kv/app/x", "1");
        await _callers.SendAsync("alice", "PUT", "/v1/kv/app/x", "1");
        // Some pairs of callers share a line, by chance.
        foreach (string key in (string[])["x", "y", "z"])
            await _callers.SendAsync("admin", "PUT", $"/v1/kv/app/{key}", "1");

        Assert.Contains(_log.All, static line => line.Contains("accessor-of-alice", StringComparison.Ordinal));
        Assert.Contains(_log.All, static line => line.Contains("accessor-of-admin", StringComparison.Ordinal));
    }
}
