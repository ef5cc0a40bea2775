using System.Text.Json;
using Praetor.Tests.Support;

namespace Praetor.Tests.Host.Acl;

/// <summary>A whole server that denies by default. Its management token is <c>root</c>.</summary>
internal sealed class GuardedAgent : IAsyncDisposable
{
    private readonly AgentCluster _cluster;

    private GuardedAgent(AgentCluster cluster, HostedAgent server) => (_cluster, Server) = (cluster, server);

    public HostedAgent Server { get; }

    /// <summary>Starts a server and waits until it accepts its management token and has registered its node.</summary>
    /// <param name="settings">More settings, as a JSON object.</param>
    public static async Task<GuardedAgent> StartAsync(string settings = "{}")
    {
        AgentCluster cluster = AgentCluster.Empty();
        HostedAgent server = await cluster.AddAsync(isServer: true, expect: 1, """{"acl": {"enabled": true, "default_policy": "deny", "tokens": {"initial_management": "root"}}}""", more: settings);
        var agent = new GuardedAgent(cluster, server);
        await server.UntilAsync(async () => (await agent.SendAsync("root", "PUT", "/v1/kv/ready", "yes")).Status == 200, "a management token");
        await server.UntilBodyAsync("/v1/health/node/s1?token=root", "serfHealth");
        return agent;
    }

    public Task<Reply> SendAsync(string token, string method, string target, string? body = null) => Server.SendAsync(method, target, body, token.Length > 0 ? $"X-Consul-Token: {token}" : "");

    /// <summary>A write of the operator, who may do everything; returns the ID in the answer, if there is one.</summary>
    public async Task<string> StoreAsync(string method, string target, string body)
    {
        Reply reply = await SendAsync("root", method, target, body);
        Assert.True(reply.Status == 200, $"{target}: {reply.Status} {reply.Body}");
        return reply.Body.StartsWith('{') && JsonDocument.Parse(reply.Body).RootElement.TryGetProperty("ID", out JsonElement id) ? id.GetString()! : "";
    }

    /// <summary>Creates a token whose only policy has these rules, and returns its secret.</summary>
    public async Task<string> TokenAsync(string rules)
    {
        string policy = await StoreAsync("PUT", "/v1/acl/policy", JsonSerializer.Serialize(new { Name = $"p-{Guid.NewGuid()}", Rules = rules }));
        string secret = Guid.NewGuid().ToString();
        await StoreAsync("PUT", "/v1/acl/token", $$$"""{"SecretID":"{{{secret}}}","Policies":[{"ID":"{{{policy}}}"}]}""");
        return secret;
    }

    public ValueTask DisposeAsync() => _cluster.DisposeAsync();
}
