using Praetor.Tests.Storage;

namespace Praetor.Tests.Host.Proxies;

/// <summary>Agents that run proxies: servers and one client agent in dc1, and one server in dc2.</summary>
public sealed class ProxyDatacenters : IAsyncLifetime
{
    private readonly TemporaryDirectory _files = new();
    private AgentCluster _far = null!;

    internal int Servers { get; init; } = 1;

    internal string DrainTime { get; init; } = "0s";

    internal AgentCluster Near { get; private set; } = null!;

    internal HostedAgent Server => Near.Agents[0];

    internal HostedAgent Client => Near.Agents[Servers];

    internal HostedAgent Far => _far.Agents[0];

    /// <summary>The directory that proxies may use.</summary>
    internal string Files => _files.Path;

    public async ValueTask InitializeAsync()
    {
        string connect = $"'drain_time':'{DrainTime}','proxy_paths':['{Files}']";
        Near = await AgentCluster.StartAsync(Servers, clients: 1, MeshSteps.Settings("'primary_datacenter':'dc1','telemetry':{'prometheus_retention_time':'1m'},", connect));
        _far = await AgentCluster.StartAsync(1, 0, MeshSteps.Settings($"'datacenter':'dc2','primary_datacenter':'dc1','retry_join_wan':['{Server.Address}'],", connect));
        await Far.UntilAsync(async () => (await Far.GetAsync("/v1/agent/connect/ca/leaf/any")).Status == 200, "authority in dc2");
    }

    public async ValueTask DisposeAsync()
    {
        await Task.WhenAll(Near.DisposeAsync().AsTask(), _far.DisposeAsync().AsTask());
        _files.Dispose();
    }
}

/// <summary>The test classes that share one <see cref="ProxyDatacenters"/>. Each test has services of its own.</summary>
[CollectionDefinition(nameof(ProxyDatacenters))]
public sealed class SharedProxyDatacenters : ICollectionFixture<ProxyDatacenters>;
