using Praetor.Api.Config;
using Praetor.Api.Config.Sources;
using Praetor.Api.Hosting.Gossip;
using Praetor.Core.Background;
using Praetor.Core.Ports;
using Praetor.Runtime.Cluster;
using Praetor.Runtime.Gossip;
using Praetor.Runtime.Routing;
using Praetor.Runtime.Server;

namespace Praetor.Api.Hosting.Server;

/// <summary>Decides how a -dev agent gets its cluster (cli 7.3).</summary>
internal static class DevStart
{
    /// <summary>True for a -dev agent that looks for a cluster before it forms one.</summary>
    public static bool LooksFirst(AgentConfig config) =>
        config is { DevMode: true, Bootstrap: false } && config.Cluster.RetryJoin.Count + config.Cluster.RetryJoinCloud.Count > 0;

    /// <summary>Returns the node id of an agent that looks first. It never changes, so the agent regains its vote at a restart.</summary>
    public static Guid NodeIdOf(AgentConfig config) => HostIdentity.Derive($"{config.NodeName} {config.Addresses.RpcAdvertise}");

    /// <summary>Returns the bootstrap of an agent that looks first; null for any other.</summary>
    public static DevBootstrap? BootstrapOf(AgentContext context, ServerRuntime server, GossipPools pools, IRpcClient calls)
    {
        AgentConfig config = context.Config;
        if (!LooksFirst(config))
            return null;
        // Unverified servers count, too: the call that asks for a promise verifies them.
        var claimed = new ServerDirectory(() => pools.Lan.Loop.Servers);
        var log = context.LogOf("agent.server");
        var birth = new ClusterBootstrap(server, claimed, config.NodeId, expect: 0, calls, context.Time, log);
        var bootstrap = new DevBootstrap(() => server.HasPeers, () => claimed.All,
            cancellation => JoinAsync(context, pools, cancellation), birth.FormInTurnAsync, context.Time, log);
        // These need a cluster, and no request announces them.
        if (config.Registrations.Services.Count + config.Registrations.Checks.Count + config.Registrations.Watches.Count > 0)
            bootstrap.Hurry();
        return bootstrap;
    }

    /// <summary>Only <see cref="RetryJoining"/> asks clouds, so such an address counts as a silent one here.</summary>
    private static async Task<bool> JoinAsync(AgentContext context, GossipPools pools, CancellationToken cancellation)
    {
        ClusterSettings cluster = context.Config.Cluster;
        JoinResult result = await RetryJoin.JoinAsync(
            pools.Lan.Loop, cluster.RetryJoin, context.Config.Ports.SerfLan, GossipPools.ResolveAsync, cancellation).ConfigureAwait(false);
        if (cluster.RetryJoinCloud.Count > 0)
            await context.Time.Delay(TimeSpan.MaxValue, cancellation).ConfigureAwait(false);
        return result.Errors.Count == 0;
    }
}
