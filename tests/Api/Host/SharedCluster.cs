namespace Praetor.Tests.Host;

/// <summary>Three servers and an agent that the tests of a class share: s1, s2, s3, c1.</summary>
public sealed class SharedCluster : IAsyncLifetime
{
    /// <summary>No agent stops here, so none must be taken for failed on a busy machine.</summary>
    private const string PatientGossip = """{"gossip_lan": {"suspicion_mult": 600}}""";

    private AgentCluster? _cluster;

    internal IReadOnlyList<HostedAgent> Agents => _cluster!.Agents;

    /// <summary>The agent without state.</summary>
    internal HostedAgent Client => Agents[^1];

    public async ValueTask InitializeAsync() => _cluster = await AgentCluster.StartAsync(servers: 3, clients: 1, PatientGossip);

    public async ValueTask DisposeAsync()
    {
        if (_cluster is not null)
            await _cluster.DisposeAsync();
    }

    internal Task<HostedAgent> LeaderAsync() => _cluster!.LeaderAsync(Client);

    internal async Task<HostedAgent> FollowerAsync()
    {
        HostedAgent leader = await LeaderAsync();
        return Agents.First(agent => agent != leader);
    }
}
