using Praetor.Core.Acl;
using Praetor.Runtime.Acl;
using Praetor.Tests.Support;

namespace Praetor.Tests.Http.Agent;

/// <summary>An agent n1 with the services web and db and the check disk, and callers with different rights.</summary>
public sealed class GuardedAgent : IAsyncLifetime
{
    public const string Recovery = "recovery";

    private static readonly Dictionary<string, string> s_tokens = new()
    {
        ["root"] = AclBuiltIn.GlobalManagement.Rules.Text,
        ["web"] = """service "web" { policy = "write" }""",
        ["reader"] = """service_prefix "" { policy = "read" } node_prefix "" { policy = "read" } agent_prefix "" { policy = "read" }""",
        ["node"] = """node "n1" { policy = "write" }""",
        ["operator"] = """operator = "write" """,
    };

    public AgentServer Agent { get; private set; } = null!;

    public AgentTokens Tokens { get; } = new();

    public async ValueTask InitializeAsync()
    {
        Tokens.Set(AgentTokens.Recovery, Recovery);
        Agent = await AgentServer.StartAsync(callers: new AgentCallers(new RuledCallers(s_tokens), Tokens, "n1"), tokens: Tokens);
        foreach (string service in new[] { "web", "db" })
            Assert.Equal(200, (await SendAsync("root", "PUT", "/v1/agent/service/register", $$$"""{"Name":"{{{service}}}","Check":{"CheckID":"of-{{{service}}}","TTL":"1h"}}""")).Status);
        Assert.Equal(200, (await SendAsync("root", "PUT", "/v1/agent/check/register", """{"Name":"disk","TTL":"1h"}""")).Status);
    }

    public Task<Reply> SendAsync(string token, string method, string target, string? body = null) =>
        token.Length == 0 ? Agent.Server.SendAsync(method, target, body) : Agent.Server.SendAsync(method, target, body, ("X-Consul-Token", token));

    public ValueTask DisposeAsync() => Agent.DisposeAsync();
}

/// <summary>The rights that the endpoints of the agent need (acl 7).</summary>
public class AgentRightsTests(GuardedAgent guarded) : IClassFixture<GuardedAgent>
{
    [Theory]
    [InlineData("", "/v1/agent/self", "agent:read", "n1")]
    [InlineData("web", "/v1/agent/self", "agent:read", "n1")]
    [InlineData("web", "/v1/agent/host", "operator:read", "")]
    [InlineData("web", "/v1/agent/service/db", "service:read", "db")]
    [InlineData("web", "/v1/agent/health/service/id/db", "service:read", "db")]
    [InlineData("web", "/v1/agent/health/service/name/db", "service:read", "db")]
    [InlineData("web", "/v1/agent/health/service/name/none", "service:read", "none")]
    [InlineData("reader", "PUT /v1/agent/join/10.0.0.9", "agent:write", "n1")]
    [InlineData("reader", "PUT /v1/agent/leave", "agent:write", "n1")]
    [InlineData("reader", "PUT /v1/agent/reload", "agent:write", "n1")]
    [InlineData("reader", "PUT /v1/agent/force-leave/n1", "operator:write", "")]
    [InlineData("reader", "PUT /v1/agent/token/default {}", "agent:write", "n1")]
    [InlineData("reader", "PUT /v1/agent/maintenance?enable=true", "node:write", "n1")]
    [InlineData("reader", "PUT /v1/agent/service/deregister/web", "service:write", "web")]
    [InlineData("web", "PUT /v1/agent/service/maintenance/db?enable=true", "service:write", "db")]
    [InlineData("web", """PUT /v1/agent/service/register {"Name":"db"}""", "service:write", "db")]
    [InlineData("web", """PUT /v1/agent/service/register {"ID":"db","Name":"web"}""", "service:write", "db")]
    [InlineData("web", """PUT /v1/agent/service/register {"Name":"web","Check":{"CheckID":"of-db","TTL":"1h"}}""", "service:write", "db")]
    [InlineData("web", """PUT /v1/agent/service/register {"Name":"web","Check":{"CheckID":"disk","TTL":"1h"}}""", "node:write", "n1")]
    [InlineData("web", """PUT /v1/agent/service/register {"Name":"web","Port":1,"Connect":{"SidecarService":{}}}""", "service:write", "web-sidecar-proxy")]
    [InlineData("web", """PUT /v1/agent/service/register {"Name":"web","Kind":"connect-proxy","Port":1,"Proxy":{"DestinationServiceName":"db"}}""", "service:write", "db")]
    [InlineData("node", """PUT /v1/agent/check/register {"Name":"a","ServiceID":"web","TTL":"1h"}""", "service:write", "web")]
    [InlineData("web", """PUT /v1/agent/check/register {"Name":"a","TTL":"1h"}""", "node:write", "n1")]
    [InlineData("web", """PUT /v1/agent/check/register {"ID":"of-db","Name":"a","ServiceID":"web","TTL":"1h"}""", "service:write", "db")]
    [InlineData("web", "PUT /v1/agent/check/deregister/disk", "node:write", "n1")]
    [InlineData("node", "PUT /v1/agent/check/deregister/of-web", "service:write", "web")]
    [InlineData("reader", "PUT /v1/agent/check/pass/of-web", "service:write", "web")]
    [InlineData("reader", "PUT /v1/agent/check/warn/of-web", "service:write", "web")]
    [InlineData("reader", "PUT /v1/agent/check/fail/disk", "node:write", "n1")]
    [InlineData("reader", """PUT /v1/agent/check/update/disk {"Status":"passing"}""", "node:write", "n1")]
    public async Task A_request_without_the_right_is_refused(string token, string request, string right, string name)
    {
        Reply reply = await SendAsync(token, request);

        string who = token.Length == 0 ? "anonymous token" : $"token with AccessorID 'accessor-of-{token}'";
        Assert.Equal(403, reply.Status);
        Assert.StartsWith($"Permission denied: {who} lacks permission '{right}'{(name.Length > 0 ? $" on \"{name}\"" : "")}", reply.Body, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("", "/v1/agent/service/none", "unknown service ID: none")]
    [InlineData("", "PUT /v1/agent/service/deregister/none", "Unknown service ID \"none\". Ensure that the service ID is passed, not the service name.")]
    [InlineData("", "PUT /v1/agent/service/maintenance/none?enable=true", "Unknown service ID \"none\". Ensure that the service ID is passed, not the service name.")]
    [InlineData("", """PUT /v1/agent/check/register {"Name":"a","ServiceID":"none","TTL":"1h"}""", "ServiceID \"none\" does not exist")]
    [InlineData("", "PUT /v1/agent/check/deregister/none", "Unknown check ID \"none\". Ensure that the check ID is passed, not the check name.")]
    [InlineData("", "PUT /v1/agent/check/pass/none", "Unknown check ID \"none\". Ensure that the check ID is passed, not the check name.")]
    [InlineData("root", """PUT /v1/agent/token/none {"Token":"a"}""", "Token \"none\" is unknown")]
    public async Task What_does_not_exist_is_answered_before_the_right_is_checked(string token, string request, string text)
    {
        Reply reply = await SendAsync(token, request);

        Assert.Equal((404, text), (reply.Status, reply.Body));
    }

    [Theory]
    [InlineData("web", "/v1/agent/service/web")]
    [InlineData("web", "/v1/agent/health/service/name/web?format=text")]
    [InlineData("web", "PUT /v1/agent/check/pass/of-web")]
    [InlineData("web", """PUT /v1/agent/service/register {"Name":"web","Check":{"CheckID":"of-web","TTL":"1h"}}""")]
    [InlineData("node", "PUT /v1/agent/check/pass/disk")]
    [InlineData("node", "PUT /v1/agent/maintenance?enable=false")]
    [InlineData("operator", "PUT /v1/agent/force-leave/n1")]
    [InlineData("operator", "/v1/agent/host")]
    [InlineData("no such token", "/v1/agent/version")]
    [InlineData("root", """PUT /v1/agent/token/acl_replication_token {"Token":"a"}""")]
    [InlineData(GuardedAgent.Recovery, "/v1/agent/self")]
    [InlineData(GuardedAgent.Recovery, "PUT /v1/agent/reload")]
    public async Task A_request_with_the_right_is_answered(string token, string request)
    {
        Reply reply = await SendAsync(token, request);

        Assert.True(reply.Status is 200 or 503, $"{reply.Status} {reply.Body}");
    }

    [Theory]
    [InlineData("", "/v1/agent/members", "", false)]
    [InlineData("web", "/v1/agent/members", "", true)]
    [InlineData("node", "/v1/agent/members", "n1", false)]
    [InlineData(GuardedAgent.Recovery, "/v1/agent/members", "n1", false)]
    [InlineData("web", "/v1/agent/services", "web", true)]
    [InlineData("reader", "/v1/agent/services", "db web", false)]
    [InlineData("web", "/v1/agent/checks", "of-web", true)]
    [InlineData("node", "/v1/agent/checks", "disk", true)]
    [InlineData("reader", "/v1/agent/checks", "disk of-db of-web", false)]
    public async Task A_list_leaves_out_what_the_caller_may_not_read(string token, string target, string expected, bool isReported)
    {
        Reply reply = await guarded.SendAsync(token, "GET", target);

        using var json = System.Text.Json.JsonDocument.Parse(reply.Body);
        IEnumerable<string> names = json.RootElement.ValueKind == System.Text.Json.JsonValueKind.Array
            ? json.RootElement.EnumerateArray().Select(static member => member.GetProperty("Name").GetString()!)
            : json.RootElement.EnumerateObject().Select(static member => member.Name);
        Assert.Equal((expected, isReported ? "true" : null), (string.Join(' ', names), reply.Header("X-Consul-Results-Filtered-By-ACLs")));
    }

    [Theory]
    [InlineData("/v1/kv/a")]
    [InlineData("/v1/catalog/register")]
    public async Task The_recovery_token_gives_no_rights_to_the_datacenter(string target) =>
        Assert.Equal(403, (await guarded.SendAsync(GuardedAgent.Recovery, "PUT", target, """{"Node":"x","Address":"a"}""")).Status);

    [Fact]
    public async Task A_token_of_the_agent_is_set_and_cleared()
    {
        Assert.Equal((200, ""), await SetAsync("""{"Token":"secret"}"""));
        Assert.Equal("secret", guarded.Tokens["dns"]);
        Assert.Equal((200, ""), await SetAsync("""{"Token":""}"""));
        Assert.Equal("", guarded.Tokens["dns"]);
        Assert.Equal((400, "Request decode failed: EOF"), await SetAsync(""));
    }

    private async Task<(int Status, string Body)> SetAsync(string body)
    {
        Reply reply = await guarded.SendAsync("root", "PUT", "/v1/agent/token/dns", body);
        return (reply.Status, reply.Body);
    }

    /// <summary>A request as "METHOD target body"; GET and no body may be left out.</summary>
    private Task<Reply> SendAsync(string token, string request)
    {
        string[] parts = request.StartsWith('/') ? ["GET", request] : request.Split(' ', 3);
        return guarded.SendAsync(token, parts[0], parts[1], parts.Length > 2 ? parts[2] : null);
    }
}
