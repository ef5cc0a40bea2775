using Praetor.Api.Config;
using Praetor.Api.Hosting.Shortages;
using Praetor.Core;
using Praetor.Core.Background;
using Praetor.Core.Consensus;
using Praetor.Core.Memory;
using Praetor.Core.Ports;
using Praetor.Runtime.Admission;
using Praetor.Runtime.Consensus;
using Praetor.Runtime.Routing;
using Praetor.Runtime.Server;
using Praetor.Runtime.Telemetry;

namespace Praetor.Api.Hosting.Server;

/// <summary>Opens a server's files and starts consensus.</summary>
internal static class ServerStart
{
    /// <summary>Length of the lease, in which a leader answers reads without confirmation, as a part of the election timeout.</summary>
    private const double LeaseShare = 0.1;

    /// <summary>Starts the server. It answers other nodes as soon as an RPC listener passes their calls on.</summary>
    /// <exception cref="AgentStartException">The data directory is unusable, or too old to be used.</exception>
    public static ServerRuntime Run(AgentContext context, IRpcClient calls, ServerDirectory directory, SyncTimes? syncs, SyncTimes commits)
    {
        AgentConfig config = context.Config;
        ServerAgeFile? age = AgentStores.DirectoryOf(config) is null
            ? null
            : new ServerAgeFile(config.DataDirectory, context.Time, context.LogOf("agent.server"));
        var progress = new StartProgress(context.Time, context.LogOf("agent.server"), context.Setup.StartAdvanced)
        {
            Loaded = ShortageWatch.EndForMemory,
        };
        ServerStores stores = AgentStores.Open(context, progress);
        string? raft = AgentStores.DirectoryOf(context.Config);
        ClusterConfiguration? survivors = ReadPeersFile(raft);
        ServerRuntime server = context.Keep(Start(context, stores, calls, OptionsOf(context, directory, survivors) with
        {
            Syncs = syncs,
            Commits = commits,
            Progress = progress,
            Dying = ShortageExit.EndIfShort,
            BeforeRejoin = () => RefuseIfOutdated(age, config),
        }));
        if (age is not null)
            context.Keep(age).Start();
        if (raft is not null && survivors is not null)
        {
            PeersFile.Forget(raft);
            HostLog.PeersRecovered(context.Log, string.Join(", ", survivors.Servers.Select(static server => server.Address)));
        }

        Duties.OfProcess.Track("end of the server", FailWithAsync(context, server));
        return server;
    }

    /// <summary>
    /// Returns the timing of Raft. performance.raft_multiplier scales Consul's times, and ours are shorter by a constant factor. Heartbeats
    /// have their own thread and never wait for a disk, so 0.6 s of silence mean as much as five seconds in Consul. The times are never
    /// shorter than with the default multiplier of 5. Many production clusters set 1, and a busy machine pauses for the resulting 0.12 s
    /// every few minutes.
    /// </summary>
    public static RaftOptions RaftOf(AgentConfig config)
    {
        double ms = Math.Max(config.Raft.ElectionTimeout.TotalMilliseconds, 5000);
        var options = new RaftOptions
        {
            ElectionTimeoutMs = (int)(ms * 0.12),
            LeaseMs = (int)(ms * LeaseShare),
            HeartbeatMs = (int)(ms * 0.02),
            TrailingEntries = config.Raft.TrailingLogs,
            PreVote = !config.Raft.PreVoteDisabled,
            LongestLeaseMs = (int)(RaftSettings.MaxMultiplier * 1000 * LeaseShare),
        };
        return config.Raft.HasTrailingLogs ? options with { TrailingBytes = long.MaxValue } : options;
    }

    /// <summary>Returns the conditions for taking snapshots.</summary>
    public static SnapshotOptions SnapshotsOf(AgentConfig config) => new(
        config.Raft.HasSnapshotThreshold ? config.Raft.SnapshotThreshold : null,
        config.Raft.HasSnapshotInterval ? (long)config.Raft.SnapshotInterval.TotalMilliseconds : null);

    private static ServerRuntime Start(AgentContext context, ServerStores stores, IRpcClient calls, ServerOptions options)
    {
        try
        {
            return ServerRuntime.Start(options, stores, context.Time, context.LogOf("agent.server.raft"), calls, context.Meter);
        }
        catch (Exception cause) when (cause is IOException or InvalidDataException)
        {
            throw new AgentStartException($"Failed to start Consul server: {AgentStores.WithRemedy(cause, context.Config)}", cause);
        }
    }

    private static ServerOptions OptionsOf(AgentContext context, ServerDirectory directory, ClusterConfiguration? survivors) => new()
    {
        ServerId = context.Config.NodeId,
        Datacenter = context.Config.Datacenter,
        RpcAddress = context.Config.Addresses.RpcAdvertise.ToString(),
        Bootstrap = (context.Config.Bootstrap || context.Config.DevMode) && !DevStart.LooksFirst(context.Config)
            && context.Setup.Move is null,
        BeginsAsCopy = context.Setup.Move is not null,
        RecoveredServers = survivors,
        Tracer = context.Tracer,
        AddressOf = directory.AddressOf,
        RpcHoldTime = context.Config.Raft.RpcHoldTimeout,
        CallTimeout = () => context.CallTimeout,
        Admission = new WriteAdmission(
            () => context.Current.Limits.State, context.Memory, context.Time, context.LogOf("agent.server.limits"), context.Meter),
        Raft = RaftOf(context.Config),
        Snapshots = SnapshotsOf(context.Config),
        History = new(MaxBytes: HostShape.Current.HistoryWindowBytes),
        Seed = Environment.TickCount ^ context.Config.NodeId.GetHashCode(StringComparison.Ordinal),
    };

    /// <summary>Refuses to start a server that was down for too long, because the other voters may have gone on (gossip-raft 5).</summary>
    private static void RefuseIfOutdated(ServerAgeFile? age, AgentConfig config)
    {
        if (age?.Refusal(config.Cluster.ServerRejoinAgeMax) is { } refusal)
            throw new AgentStartException(refusal);
    }

    /// <summary>Returns the surviving servers named by an operator after a lost majority; otherwise null.</summary>
    private static ClusterConfiguration? ReadPeersFile(string? raft)
    {
        try
        {
            return raft is null ? null : PeersFile.Read(raft);
        }
        catch (Exception cause) when (cause is InvalidDataException or IOException or UnauthorizedAccessException)
        {
            throw new AgentStartException($"Failed to start Consul server: Failed to start Raft: recovery failed to parse peers.json: {cause.Message}", cause);
        }
    }

    /// <summary>Ends the agent if the server fails. A normal stop does not.</summary>
    private static async Task FailWithAsync(AgentContext context, ServerRuntime server)
    {
        try
        {
            await server.Stopped.ConfigureAwait(false);
        }
        catch (Exception cause)
        {
            string message = AgentStores.WithRemedy(cause, context.Config);
            context.Fail(cause is InvalidDataException ? new InvalidDataException(message, cause) : cause);
        }
    }
}
