using Praetor.Api.Config;
using Praetor.Api.Integrations.CloudCredentials;
using Praetor.Api.Integrations.CloudJoin;
using Praetor.Runtime.Gossip;

namespace Praetor.Api.Hosting.Gossip;

/// <summary>Joins the members of the previous run and the addresses in retry_join, until another member is found.</summary>
internal sealed class RetryJoining(AgentContext context, GossipPools pools)
{
    /// <summary>Interval at which a client agent checks that it still knows a server.</summary>
    private static readonly TimeSpan s_serverlessPeriod = TimeSpan.FromSeconds(2);

    /// <summary>Starts to join.</summary>
    public void Start()
    {
        (ClusterSettings cluster, PortSettings ports) = (context.Config.Cluster, context.Config.Ports);
        Rejoin(pools.Lan);
        RetryJoinOptions lan = new(cluster.RetryJoin, ports.SerfLan, cluster.RetryInterval, cluster.RetryMax)
        {
            Sources = Sources(cluster.RetryJoinCloud),
        };
        if (IsEmpty(lan))
            context.Setup.Joined();
        else
            context.RunInBackground("join", cancellation => JoinLanAsync(lan, cancellation));
        if (pools.Wan is not { } others || cluster.FederatesThroughGateways)
            return;
        Rejoin(others);
        RetryJoinOptions wan = new(cluster.RetryJoinWan, ports.SerfWan, cluster.RetryIntervalWan, cluster.RetryMaxWan)
        {
            Sources = Sources(cluster.RetryJoinWanCloud),
        };
        if (!IsEmpty(wan))
            context.RunInBackground("join wan", cancellation => JoinAsync(others, wan, cancellation));
    }

    private static bool IsEmpty(RetryJoinOptions options) => options.Addresses.Count + options.Sources.Count == 0;

    private List<CloudSeeds> Sources(IReadOnlyList<CloudJoinLine> lines) =>
        [.. lines.Select(line => new CloudSeeds(line, new CloudClient(context.Time)))];

    private void Rejoin(GossipService pool)
    {
        if (pool.Remembered.Count > 0)
            context.RunInBackground("rejoin", cancellation => RetryJoin.JoinAsync(pool.Loop, pool.Remembered, [], cancellation));
    }

    private async Task JoinLanAsync(RetryJoinOptions options, CancellationToken cancellation)
    {
        // systemd would end an agent that is not ready after 90 s, though it only waits for its first peer.
        using (context.Time.CreateTimer(_ => context.Setup.Joined(), null, TimeSpan.FromSeconds(45), Timeout.InfiniteTimeSpan))
        {
            if (!await JoinAsync(pools.Lan, options, cancellation).ConfigureAwait(false))
                return;
        }

        context.Setup.Joined();
        if (!context.Config.Server)
            await FindServersAgainAsync(options, cancellation).ConfigureAwait(false);
    }

    private async Task<bool> JoinAsync(GossipService pool, RetryJoinOptions options, CancellationToken cancellation)
    {
        if (await RetryJoin.RunAsync(pool.Loop, options, GossipPools.ResolveAsync, context.Time, context.Log, cancellation).ConfigureAwait(false))
            return true;
        context.Fail(new AgentStartException($"agent: max join {(pool == pools.Lan ? "LAN" : "WAN")} retry exhausted, exiting"));
        return false;
    }

    /// <summary>Joins again when all servers of a client agent have left, because it cannot work without one.</summary>
    private async Task FindServersAgainAsync(RetryJoinOptions options, CancellationToken cancellation)
    {
        options = options with { MaxAttempts = 0, IsEnough = () => pools.Servers.All.Count > 0 };
        using var timer = new PeriodicTimer(s_serverlessPeriod, context.Time);
        while (await timer.WaitForNextTickAsync(cancellation).ConfigureAwait(false))
        {
            if (pools.Servers.All.Count > 0)
                continue;
            HostLog.NoServers(context.Log);
            await RetryJoin.RunAsync(pools.Lan.Loop, options, GossipPools.ResolveAsync, context.Time, context.Log, cancellation).ConfigureAwait(false);
        }
    }
}
