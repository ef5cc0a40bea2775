using System.Globalization;
using System.Text.Json;
using Praetor.Tests.Support;

namespace Praetor.Tests.Host.Views;

/// <summary>
/// Two datacenters that deny by default. The primary, far, has a server. The other has a server and two client agents, of which the second
/// shows WAN addresses. Requests without a token have all rights.
/// </summary>
public sealed class RelayedSites : IAsyncLifetime
{
    private AgentCluster? _far;
    private AgentCluster? _near;

    internal HostedAgent Far => _far!.Agents[0];

    internal HostedAgent Server => _near!.Agents[0];

    internal HostedAgent Client => _near!.Agents[1];

    internal HostedAgent Translating => _near!.Agents[2];

    public async ValueTask InitializeAsync()
    {
        _far = await AgentCluster.StartAsync(servers: 1, clients: 0, Settings("far", joins: ""));
        _near = await AgentCluster.StartAsync(servers: 1, clients: 1, Settings("near", joins: $"\"{Far.Address}\""));
        await _near.AddAsync(isServer: false, settings: """{"translate_wan_addrs": true}""");
        // The long form of the parameter begins no view.
        await Translating.UntilBodyAsync("/v1/kv/whole/s1?raw&datacenter=far", "yes");
    }

    public async ValueTask DisposeAsync()
    {
        foreach (AgentCluster cluster in new[] { _near, _far }.OfType<AgentCluster>())
            await cluster.DisposeAsync();
    }

    /// <summary>Returns a metric of an agent; 0 if it has none of the name.</summary>
    internal static async Task<double> MetricAsync(HostedAgent agent, string name)
    {
        string text = (await agent.GetAsync("/v1/agent/metrics?format=prometheus")).Body;
        string? line = text.Split('\n').FirstOrDefault(line => line.StartsWith($"consul_{name} ", StringComparison.Ordinal));
        return line is null ? 0 : double.Parse(line.Split(' ')[^1], CultureInfo.InvariantCulture);
    }

    internal static Task UntilMetricAsync(HostedAgent agent, string name, Func<double, bool> isReached) =>
        agent.UntilAsync(async () => isReached(await MetricAsync(agent, name)), name);

    /// <summary>Repeats a question until a view of the agent has answered it, and returns that answer.</summary>
    internal static async Task<T> FollowAsync<T>(HostedAgent agent, Func<Task<T>> ask)
    {
        T? answer = default;
        await agent.UntilAsync(async () =>
        {
            double before = await MetricAsync(agent, "views_hits");
            answer = await ask();
            return await MetricAsync(agent, "views_hits") > before;
        }, "answer of a view");
        return answer!;
    }

    internal static Task<Reply> FollowAsync(HostedAgent agent, string path, string token = "") =>
        FollowAsync(agent, () => ViewCluster.GetAsync(agent, path, token));

    internal static async Task<string> PutAsync(HostedAgent agent, string path, string body, string method = "PUT")
    {
        Reply reply = await agent.SendAsync(method, path, body);
        Assert.True(reply.Status == 200, $"{path}: {reply.Status} {reply.Body}");
        return reply.Body;
    }

    /// <summary>Creates a global token with one policy, whose name is the token's secret.</summary>
    internal async Task<(string Secret, string Accessor)> TokenAsync(string rules)
    {
        (string secret, string accessor) = (Guid.NewGuid().ToString(), Guid.NewGuid().ToString());
        await PutAsync(Far, "/v1/acl/policy", JsonSerializer.Serialize(new { Name = secret, Rules = rules }));
        await PutAsync(Far, "/v1/acl/token", $$"""
            {"AccessorID": "{{accessor}}", "SecretID": "{{secret}}", "Policies": [{"Name": "{{secret}}"}]}
            """);
        return (secret, accessor);
    }

    /// <summary>Registers an instance in the far datacenter, on a node with a WAN address.</summary>
    internal Task RegisterAsync(string service, int node) => PutAsync(Far, "/v1/catalog/register", $$"""
        {"Node": "n{{node}}", "Address": "10.0.0.{{node}}", "TaggedAddresses": {"wan": "192.0.2.{{node}}"},
         "Service": {"Service": "{{service}}", "Port": 80, "Tags": ["a"], "Connect": {"Native": true} },
         "Check": {"Name": "{{service}}", "ServiceID": "{{service}}", "Status": "passing"} }
        """);

    private static string Settings(string datacenter, string joins) => $$"""
        {"datacenter": "{{datacenter}}", "primary_datacenter": "far", "retry_join_wan": [{{joins}}], "retry_interval_wan": "200ms",
         "performance": {"rpc_hold_timeout": "1s"}, "telemetry": {"prometheus_retention_time": "600s", "disable_hostname": true},
         "acl": {"enabled": true, "default_policy": "deny", "enable_token_replication": true,
                 "tokens": {"initial_management": "root", "default": "root", "agent": "root", "replication": "root"} } }
        """;
}
