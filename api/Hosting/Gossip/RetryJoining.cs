using Praetor.Api.Config;
using Praetor.Api.Integrations.CloudCredentials;
using Praetor.Api.Integrations.CloudJoin;
using Praetor.Runtime.Gossip;

namespace Praetor.Api.Hosting.Gossip;

/// <summary>Joins the members of the previous run and the addresses in retry_join, and those again while servers are missing.</summary>
/// <param name="context">The agent.</param>
/// <param name="pools">Its pools.</param>
/// <param name="hasLeader">True while this server knows a leader; null on a client agent.</param>
internal sealed class RetryJoining(AgentContext context, GossipPools pools, Func<bool>? hasLeader)
{
    /// <summary>Starts to join.</summary>
    public void Start()
    {
        (ClusterSettings cluster, PortSettings ports) = (context.Config.Cluster, context.Config.Ports);
        pools.Lan.Loop.Recall(pools.Lan.Remembered);
        RetryJoinOptions lan = WithEnrollingServers(new(cluster.RetryJoin, ports.SerfLan, cluster.RetryInterval, cluster.RetryMax)
        {
            Sources = Sources(cluster.RetryJoinCloud),
        });
        if (IsEmpty(lan))
            context.Setup.Joined();
        else
            context.Duties.Loop("join", cancellation => JoinLanAsync(lan, cancellation));
        if (pools.Wan is not { } others || cluster.FederatesThroughGateways)
            return;
        others.Loop.Recall(others.Remembered);
        RetryJoinOptions wan = new(cluster.RetryJoinWan, ports.SerfWan, cluster.RetryIntervalWan, cluster.RetryMaxWan)
        {
            Sources = Sources(cluster.RetryJoinWanCloud),
            Federation = context.Duties.State("WAN join"),
        };
        if (!IsEmpty(wan))
            context.Duties.Loop("join wan", cancellation => JoinWanAsync(others, wan, cancellation));
    }

    private static bool IsEmpty(RetryJoinOptions options) => options.Addresses.Count + options.Sources.Count == 0;

    /// <summary>Returns an address without its port. A malformed one stays, so that the attempt to join reports it.</summary>
    private static string HostOf(string address)
    {
        try
        {
            return SeedAddress.Split(address, defaultPort: 0).Host;
        }
        catch (FormatException)
        {
            return address;
        }
    }

    /// <summary>
    /// Adds the hosts of <c>auto_config.server_addresses</c>, whose ports are those of RPC. The addresses that the servers have sent are of
    /// the day of the enrollment.
    /// </summary>
    private RetryJoinOptions WithEnrollingServers(RetryJoinOptions options) => context.Config.Enrollment is { AutoConfig: true } enrollment
        ? options with
        {
            Addresses = [.. options.Addresses, .. enrollment.Servers.Select(HostOf)],
            Sources = [.. options.Sources, .. Sources(enrollment.ServersCloud)],
        }
        : options;

    private List<CloudSeeds> Sources(IReadOnlyList<CloudJoinLine> lines) =>
        [.. lines.Select(line => new CloudSeeds(line, new CloudClient(context.Time)))];

    private async Task JoinLanAsync(RetryJoinOptions options, CancellationToken cancellation)
    {
        // systemd would end an agent that is not ready after 90 s, though it only waits for its first peer.
        using (context.Duties.Timer("join", () => context.Setup.Joined()).After(TimeSpan.FromSeconds(45)))
        {
            if (!await JoinAsync(pools.Lan, options, cancellation).ConfigureAwait(false))
                return;
        }

        context.Setup.Joined();
        await KeepJoinedAsync(pools.Lan, options, NeedInLan, cancellation).ConfigureAwait(false);
    }

    private JoinNeed NeedInLan() => hasLeader is null
        ? JoinNeeds.OfClient(pools.LanServers())
        : JoinNeeds.OfServer(pools.LanServers(), context.Config.NodeName, hasLeader());

    private async Task JoinWanAsync(GossipService pool, RetryJoinOptions options, CancellationToken cancellation)
    {
        if (await JoinAsync(pool, options, cancellation).ConfigureAwait(false))
            await KeepJoinedAsync(pool, options, NeedInWan, cancellation).ConfigureAwait(false);
    }

    private JoinNeed NeedInWan() => JoinNeeds.InWan(pools.WanServers(), context.Config.Datacenter);

    private async Task<bool> JoinAsync(GossipService pool, RetryJoinOptions options, CancellationToken cancellation)
    {
        if (await RetryJoin.RunAsync(pool.Loop, options, GossipPools.ResolveAsync, context.Time, context.Log, cancellation).ConfigureAwait(false))
            return true;
        context.Fail(new AgentStartException($"agent: max join {(pool == pools.Lan ? "LAN" : "WAN")} retry exhausted, exiting"));
        return false;
    }

    private Task KeepJoinedAsync(GossipService pool, RetryJoinOptions options, Func<JoinNeed> need, CancellationToken cancellation) =>
        RetryJoin.KeepJoinedAsync(pool.Loop, options, need, GossipPools.ResolveAsync, context.Time, context.Log, cancellation);
}
