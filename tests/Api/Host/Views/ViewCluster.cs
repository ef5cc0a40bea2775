using System.Globalization;
using System.Text.Json;
using Praetor.Tests.Support;

namespace Praetor.Tests.Host.Views;

/// <summary>A server and a client agent that deny by default. Requests without a token have all rights.</summary>
internal sealed class ViewCluster(AgentCluster cluster) : IAsyncDisposable
{
    private const string Settings = """
        {"acl": {"enabled": true, "default_policy": "deny", "tokens": {"initial_management": "root", "default": "root", "agent": "root"}},
         "telemetry": {"prometheus_retention_time": "600s", "disable_hostname": true}}
        """;

    public HostedAgent Server => cluster.Agents[0];

    public HostedAgent Client => cluster.Agents[^1];

    public static async Task<ViewCluster> StartAsync(string ofClient = "{}")
    {
        AgentCluster cluster = await AgentCluster.StartAsync(servers: 1, clients: 0, Settings);
        await cluster.AddAsync(isServer: false, settings: ofClient);
        await cluster.WaitUntilWholeAsync();
        return new ViewCluster(cluster);
    }

    public async Task<string> PutAsync(string path, string body, string method = "PUT")
    {
        Reply reply = await Server.SendAsync(method, path, body);
        Assert.True(reply.Status == 200, $"{path}: {reply.Status} {reply.Body}");
        return reply.Body;
    }

    /// <summary>Creates a token with one policy, whose name is the token's secret.</summary>
    public async Task<(string Secret, string Accessor, string Policy)> TokenAsync(string rules)
    {
        (string secret, string accessor) = (Guid.NewGuid().ToString(), Guid.NewGuid().ToString());
        string created = await PutAsync("/v1/acl/policy", JsonSerializer.Serialize(new { Name = secret, Rules = rules }));
        await PutAsync("/v1/acl/token", $$"""
            {"AccessorID": "{{accessor}}", "SecretID": "{{secret}}", "Policies": [{"Name": "{{secret}}"}]}
            """);
        return (secret, accessor, JsonDocument.Parse(created).RootElement.GetProperty("ID").GetString()!);
    }

    /// <summary>Repeats a read at the client agent until a view has answered it, and returns that answer.</summary>
    public async Task<Reply> FollowAsync(string path, string token = "")
    {
        Reply? reply = null;
        await Client.UntilAsync(async () =>
        {
            double before = await MetricAsync("views_hits");
            reply = await GetAsync(Client, path, token);
            return await MetricAsync("views_hits") > before;
        }, $"view of {path}");
        return reply!;
    }

    /// <summary>Waits until a blocking query has brought about the client agent's first view.</summary>
    public Task UntilViewAsync() => Client.UntilAsync(async () => await MetricAsync("views_bytes") > 0, "view");

    public Task RestartServerAsync() => cluster.RestartAsync(Server);

    /// <summary>Returns a metric of the client agent; 0 if it has none of the name.</summary>
    public Task<double> MetricAsync(string name) => MetricAsync(Client, name);

    public static async Task<double> MetricAsync(HostedAgent agent, string name)
    {
        string text = (await agent.GetAsync("/v1/agent/metrics?format=prometheus")).Body;
        string? line = text.Split('\n').FirstOrDefault(line => line.StartsWith($"consul_{name} ", StringComparison.Ordinal));
        return line is null ? 0 : double.Parse(line.Split(' ')[^1], CultureInfo.InvariantCulture);
    }

    public static Task<Reply> GetAsync(HostedAgent agent, string path, string token) =>
        agent.SendAsync("GET", path, header: token.Length > 0 ? $"X-Consul-Token: {token}" : "");

    public ValueTask DisposeAsync() => cluster.DisposeAsync();
}
