using Microsoft.Extensions.Logging;
using Praetor.Core.Consensus;
using Praetor.Core.State;
using Praetor.Runtime.Routing;
using Praetor.Runtime.Server;

namespace Praetor.Runtime.Cluster;

/// <summary>
/// Duty of the leader: raises the feature level when all servers of the datacenter support a higher one. A server that is down counts with
/// the level last seen in gossip. A server unknown to gossip counts with the floor.
/// </summary>
public sealed class FeatureLevelDuty(ServerRuntime server, ServerDirectory directory, string ownId, TimeProvider time, ILogger log)
{
    private readonly DutyRounds _rounds = new(server, time);
    private readonly Lock _gate = new();
    private Task<bool> _raising = Task.FromResult(true);

    /// <summary>The level that is put in force whatever gossip says of the servers.</summary>
    internal int Floor { get; init; } = FeatureLevel.Floor;

    /// <summary>Puts the floor into the log before any other write of this leader. The level decides what some entries do.</summary>
    public void PrecedeWrites() => server.Writes.RaiseLevel = () => server.IsReadyLeader ? RaiseAsync() : Task.CompletedTask;

    /// <summary>Runs until cancelled.</summary>
    public Task RunAsync(CancellationToken cancellation) => _rounds.RunAsync(RaiseAsync, cancellation);

    /// <summary>Looks again, because gossip has news of a server.</summary>
    public void OnServerChanged() => _rounds.Wake();

    /// <summary>
    /// Raises the level now, as far as all servers support it; false if the write has failed. Callers at the same time share one attempt.
    /// </summary>
    internal Task<bool> RaiseAsync()
    {
        lock (_gate)
            return _raising = _raising.IsCompleted ? TryRaiseAsync() : _raising;
    }

    private async Task<bool> TryRaiseAsync()
    {
        int level = server.Status.Servers.Min(LevelOf);
        if (level <= server.Root.FeatureLevel)
            return true;
        if (await server.TryProposeAsLeaderAsync(new SetFeatureLevel(level).Encode()).ConfigureAwait(false) is null)
            return false;
        FeatureLevelLog.Raised(log, level);
        return true;
    }

    private int LevelOf(ServerMember member) =>
        member.Id == ownId
            ? FeatureLevel.Supported
            : Math.Clamp(directory.Find(member.Id)?.FeatureLevel ?? 0, Floor, FeatureLevel.Supported);
}

/// <summary>Log events of the feature level.</summary>
internal static partial class FeatureLevelLog
{
    [LoggerMessage(Level = LogLevel.Information, Message = "all servers support a higher feature level, which is now in force: level={Level}")]
    public static partial void Raised(ILogger log, int level);
}
