using Praetor.Tests.Host.Proxies;

namespace Praetor.Tests.Host.NamedPorts;

/// <summary>A server and a client agent, with access control and proxies. Each test has services of its own.</summary>
public sealed class PortsCluster : IAsyncLifetime
{
    internal AgentCluster Agents { get; private set; } = null!;

    internal HostedAgent Server => Agents.Agents[0];

    internal HostedAgent Client => Agents.Agents[1];

    public async ValueTask InitializeAsync() => Agents = await AgentCluster.StartAsync(1, 1, MeshSteps.Settings(
        "'acl':{'enabled':true,'default_policy':'deny','tokens':{'initial_management':'root','default':'root'}},"));

    public ValueTask DisposeAsync() => Agents.DisposeAsync();
}
