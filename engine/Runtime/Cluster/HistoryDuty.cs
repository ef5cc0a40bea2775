using Microsoft.Extensions.Logging;
using Praetor.Core.State;
using Praetor.Core.State.History;
using Praetor.Runtime.Server;

namespace Praetor.Runtime.Cluster;

/// <summary>Duty of the leader: puts the size of the history from its configuration into force, because all servers must keep the same versions.</summary>
public sealed class HistoryDuty(ServerRuntime server, long maxBytes, TimeProvider time, ILogger log)
{
    private static readonly TimeSpan s_pause = TimeSpan.FromMilliseconds(200);

    /// <summary>Runs until cancelled.</summary>
    public async Task RunAsync(CancellationToken cancellation)
    {
        while (true)
        {
            Task leadershipChange = server.NextLeadershipChange;
            bool isDone = !server.IsReadyLeader || await SetAsync().ConfigureAwait(false);
            await leadershipChange.WaitAsync(isDone ? Timeout.InfiniteTimeSpan : s_pause, time, cancellation).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            cancellation.ThrowIfCancellationRequested();
        }
    }

    private async Task<bool> SetAsync()
    {
        long before = server.Root.History.MaxBytes;
        if (before == maxBytes)
            return true;
        if (server.Root.FeatureLevel < FeatureLevel.History)
            return false;
        try
        {
            await server.Writes.ProposeAsLeaderAsync(new LimitHistory(maxBytes).Encode()).ConfigureAwait(false);
            if (maxBytes < before)
                HistoryLog.Reduced(log, before, maxBytes);
            return true;
        }
        catch (Exception lost) when (FailedWrite.CanRetry(lost))
        {
            return false;
        }
    }
}

/// <summary>Log events of the history.</summary>
internal static partial class HistoryLog
{
    [LoggerMessage(Level = LogLevel.Warning, Message = "this leader's configuration keeps less history than before, older versions are dropped on all servers: before={Before} history.max_bytes={Now}")]
    public static partial void Reduced(ILogger log, long before, long now);
}
