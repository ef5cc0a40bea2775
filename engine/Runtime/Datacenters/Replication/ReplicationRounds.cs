using Microsoft.Extensions.Logging;
using Praetor.Core;
using Praetor.Core.Background;
using Praetor.Core.State;

namespace Praetor.Runtime.Datacenters.Replication;

/// <summary>One exchange with another datacenter. It may only wait for a change if the round before it has succeeded.</summary>
internal delegate Task ReplicationRound(bool followsSuccess, CancellationToken cancellation);

/// <summary>Repeats rounds while this server leads: one a second after a burst, and with growing pauses after failures (datacenters 4.2). Thread-safe.</summary>
public sealed class ReplicationRounds(IReplicaHost server, Federation federation, TimeProvider time, ILogger log)
{
    private static readonly Backoff s_backoff = new(TimeSpan.FromSeconds(1), TimeSpan.FromSeconds(16));

    /// <summary>Asks for rounds that begin at once, whatever the pace. Optional.</summary>
    internal RoundRequests? Requests { get; init; }

    /// <inheritdoc cref="IReplicaHost.NextRestart"/>
    internal Task NextRestart => server.NextRestart;

    /// <summary>Runs until cancelled. Nothing is tried while <paramref name="mayRun"/> is false, for example without a token.</summary>
    internal async Task RunAsync(ReplicationStatus status, Func<bool> mayRun, ReplicationRound round, CancellationToken cancellation)
    {
        var pace = new LoopPace(time, cancellation);
        while (await pace.NextRoundAsync().ConfigureAwait(false))
        {
            Task restart = server.NextRestart;
            status.Reset();
            using var leading = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
            Task work = server.IsReadyLeader ? LeadAsync(status, mayRun, round, leading.Token) : restart.WaitAsync(cancellation);
            await Task.WhenAny(work, restart).ConfigureAwait(false);
            leading.Cancel();
            await work.ConfigureAwait(false);
            cancellation.ThrowIfCancellationRequested();
        }
    }

    private async Task LeadAsync(ReplicationStatus status, Func<bool> mayRun, ReplicationRound round, CancellationToken cancellation)
    {
        var pace = new TokenBucket(1, 5, time);
        (int attempt, bool isDone) = (1, false);
        var state = new DutyState("replication", cancellation);
        while (!cancellation.IsCancellationRequested)
        {
            Task returned = federation.NextJoin;
            bool isAllowed = mayRun();
            bool wasFailing = !isDone && status.LastError is not null;
            TaskCompletionSource? requested = Requests?.Take();
            isDone = isAllowed
                && await TryAsync(status, round(isDone && requested is null, cancellation), cancellation).ConfigureAwait(false);
            requested?.SetResult();
            state.Set(isAllowed && !isDone ? $"{status.Table} of {status.Datacenter}: {status.LastErrorMessage}" : null);
            if (isDone && wasFailing)
                ReplicationLog.Recovered(log, status.Table, status.Datacenter);
            if (isDone || !isAllowed)
                attempt = 1;
            if (isDone && pace.TryTake())
                continue;
            using var pause = CancellationTokenSource.CreateLinkedTokenSource(cancellation, Requests?.Made ?? default);
            await returned.WithinAsync(s_backoff.After(attempt), time, pause.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (isAllowed && !isDone)
                attempt = returned.IsCompleted ? 1 : attempt + 1;
        }
    }

    private async Task<bool> TryAsync(ReplicationStatus status, Task round, CancellationToken cancellation)
    {
        try
        {
            await round.ConfigureAwait(false);
            return true;
        }
        catch (OperationCanceledException) when (cancellation.IsCancellationRequested)
        {
            return false;
        }
        catch (Exception failure) when (failure is IOException or InvalidDataException or NotLeaderException or CommandTooLongException || FailedWrite.CanRetry(failure))
        {
            status.Failed(failure.Message, time.GetUtcNow());
            ReplicationLog.Failed(log, status.Table, status.Datacenter, failure.Message);
            return false;
        }
    }
}
