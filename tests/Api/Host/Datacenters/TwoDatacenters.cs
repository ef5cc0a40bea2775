using System.Text.Json;

namespace Praetor.Tests.Host.Datacenters;

/// <summary>
/// Datacenters in this process: dc1 has the servers s1 and s2 and the agent c1, dc2 the server s1 and the agent c1. One join connects them. The WAN pool judges quickly, so
/// that tests need not wait as operators do.
/// </summary>
public sealed class TwoDatacenters : IAsyncLifetime
{
    private const string QuickGossip = """
        {"gossip_wan": {"probe_interval": "200ms", "probe_timeout": "100ms", "gossip_interval": "50ms", "suspicion_mult": 10}}
        """;

    private AgentCluster? _first;
    private AgentCluster? _second;

    /// <summary>A server of dc1.</summary>
    internal HostedAgent Server => _first!.Agents[0];

    /// <summary>A server of dc1 that never joined anything over the WAN.</summary>
    internal HostedAgent OtherServer => _first!.Agents[1];

    /// <summary>The client agent of dc1.</summary>
    internal HostedAgent Client => _first!.Agents[2];

    /// <summary>The server of dc2.</summary>
    internal HostedAgent FarServer => _second!.Agents[0];

    /// <summary>The client agent of dc2.</summary>
    internal HostedAgent FarClient => _second!.Agents[1];

    /// <summary>Settings of the agents of a datacenter, whose servers join the WAN pool at an address.</summary>
    internal static string Settings(string datacenter, string joins = "", string more = "{}") => JsonSerializer.Serialize(new[] { QuickGossip, more }
        .SelectMany(static text => JsonDocument.Parse(text).RootElement.EnumerateObject()).Select(static member => KeyValuePair.Create<string, object>(member.Name, member.Value))
        .Concat([KeyValuePair.Create<string, object>("datacenter", datacenter), KeyValuePair.Create<string, object>("retry_interval_wan", "200ms")])
        .Concat(joins.Length > 0 ? [KeyValuePair.Create<string, object>("retry_join_wan", new[] { joins })] : []).ToDictionary());

    public async ValueTask InitializeAsync()
    {
        _first = await AgentCluster.StartAsync(servers: 2, clients: 1, Settings("dc1"));
        _second = await AgentCluster.StartAsync(servers: 1, clients: 1, Settings("dc2", Server.Address));
        foreach (HostedAgent server in new[] { Server, OtherServer, FarServer })
            await server.UntilAsync(async () => (await server.JsonAsync("/v1/agent/members?wan=1")).GetArrayLength() == 3, "all servers in the WAN pool");
    }

    public async ValueTask DisposeAsync()
    {
        foreach (AgentCluster? cluster in new[] { _first, _second })
        {
            if (cluster is not null)
                await cluster.DisposeAsync();
        }
    }
}
