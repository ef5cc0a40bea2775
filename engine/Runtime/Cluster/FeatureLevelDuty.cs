using Microsoft.Extensions.Logging;
using Praetor.Core.Consensus;
using Praetor.Core.State;
using Praetor.Runtime.Routing;
using Praetor.Runtime.Server;

namespace Praetor.Runtime.Cluster;

/// <summary>
/// Duty of the leader: raises the feature level when all servers of the datacenter support a higher one. A server that is down counts with
/// the level last seen in gossip. A server unknown to gossip supports none.
/// </summary>
public sealed class FeatureLevelDuty(ServerRuntime server, ServerDirectory directory, string ownId, TimeProvider time, ILogger log)
{
    /// <summary>Short, because the first writes of a new cluster wait for the level.</summary>
    private static readonly TimeSpan s_period = TimeSpan.FromMilliseconds(200);

    private readonly Lock _gate = new();
    private Task _raising = Task.CompletedTask;

    /// <summary>Runs until cancelled.</summary>
    public async Task RunAsync(CancellationToken cancellation)
    {
        while (true)
        {
            Task leadershipChange = server.NextLeadershipChange;
            if (server.IsReadyLeader)
                await RaiseAsync().ConfigureAwait(false);
            try
            {
                TimeSpan limit = server.Root.FeatureLevel < FeatureLevel.Usual ? s_period : Timeout.InfiniteTimeSpan;
                await leadershipChange.WaitAsync(limit, time, cancellation).ConfigureAwait(false);
            }
            catch (TimeoutException)
            {
                // Check again.
            }
        }
    }

    /// <summary>Raises the level now, as far as all servers support it. Callers at the same time share one attempt.</summary>
    public Task RaiseAsync()
    {
        lock (_gate)
            return _raising = _raising.IsCompleted ? TryRaiseAsync() : _raising;
    }

    private async Task TryRaiseAsync()
    {
        int level = server.Status.Servers.Min(LevelOf);
        if (level <= server.Root.FeatureLevel)
            return;
        try
        {
            await server.Writes.ProposeAsLeaderAsync(new SetFeatureLevel(level).Encode()).ConfigureAwait(false);
            FeatureLevelLog.Raised(log, level);
        }
        catch (Exception lost) when (FailedWrite.CanRetry(lost))
        {
            // The next check, or the next leader, will retry.
        }
    }

    private int LevelOf(ServerMember member) =>
        member.Id == ownId ? FeatureLevel.Usual : Math.Min(directory.Find(member.Id)?.FeatureLevel ?? 0, FeatureLevel.Usual);
}

/// <summary>Log events of the feature level.</summary>
internal static partial class FeatureLevelLog
{
    [LoggerMessage(Level = LogLevel.Information, Message = "all servers support a higher feature level, which is now in force: level={Level}")]
    public static partial void Raised(ILogger log, int level);
}
