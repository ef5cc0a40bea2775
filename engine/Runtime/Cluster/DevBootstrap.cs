using Microsoft.Extensions.Logging;
using Praetor.Core.Background;
using Praetor.Core.Consensus;
using Praetor.Core.Gossip;
using Praetor.Runtime.Routing;

namespace Praetor.Runtime.Cluster;

/// <summary>
/// Forms a cluster for a -dev agent with join addresses, unless it finds one there (cli 7.3). Clusters never merge, so it decides as late
/// as it can: the other agent may still be starting. Thread-safe.
/// </summary>
/// <param name="hasCluster">True once this server belongs to a cluster.</param>
/// <param name="servers">The servers of the LAN pool, with this one.</param>
/// <param name="join">Tries each join address once. True if all have answered.</param>
/// <param name="form">Forms a cluster of empty servers. Returns null, or the refusal of one.</param>
/// <param name="time">Clock.</param>
/// <param name="log">Log.</param>
public sealed class DevBootstrap(
    Func<bool> hasCluster,
    Func<IReadOnlyList<DatacenterServer>> servers,
    Func<CancellationToken, Task<bool>> join,
    Func<IReadOnlyList<ServerMember>, CancellationToken, Task<string?>> form,
    TimeProvider time,
    ILogger log)
{
    /// <summary>Longest wait of an unused agent. Its own calls wait longer for a leader, and so do not fail.</summary>
    private static readonly TimeSpan s_longestWait = TimeSpan.FromSeconds(5);

    /// <summary>Time after which a silent address counts as one without an agent.</summary>
    private static readonly TimeSpan s_patience = TimeSpan.FromSeconds(1);

    /// <summary>How long the cluster of a failed server still counts. The quick gossip of -dev takes a short pause for a failure.</summary>
    private static readonly TimeSpan s_longestPause = TimeSpan.FromSeconds(10);

    private static readonly TimeSpan s_period = TimeSpan.FromMilliseconds(200);

    private readonly TaskCompletionSource _needed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private string _lastTold = "";
    private long? _clusterSeenAt;

    /// <summary>Ends the wait for a late agent, because something needs a cluster now. Does not block.</summary>
    public void Hurry() => _needed.TrySetResult();

    /// <summary>Runs until this server belongs to a cluster.</summary>
    public async Task RunAsync(CancellationToken cancellation)
    {
        if (!_needed.Task.IsCompleted)
            await WaitUntilNeededAsync(cancellation).ConfigureAwait(false);
        if (hasCluster())
            return;
        // The pauses of retry_join are long enough for an agent to start in between.
        await Task.WhenAny(join(cancellation), time.Delay(s_patience, cancellation)).ConfigureAwait(false);
        using var timer = time.Ticker(s_period);
        while (!hasCluster())
        {
            cancellation.ThrowIfCancellationRequested();
            if (await AttemptAsync(cancellation).ConfigureAwait(false))
                return;
            await timer.WaitForNextTickAsync(cancellation).ConfigureAwait(false);
        }
    }

    /// <summary>If every address answers, no agent is late.</summary>
    private async Task WaitUntilNeededAsync(CancellationToken cancellation)
    {
        Task due = Task.WhenAny(_needed.Task, time.Delay(s_longestWait, cancellation));
        Task<bool> first = join(cancellation);
        if (await Task.WhenAny(first, due).ConfigureAwait(false) == first && !await first.ConfigureAwait(false))
            await due.ConfigureAwait(false);
        cancellation.ThrowIfCancellationRequested();
    }

    /// <summary>Takes all empty servers in, so that two agents which have met cannot both succeed. True if the cluster is formed.</summary>
    private async Task<bool> AttemptAsync(CancellationToken cancellation)
    {
        IReadOnlyList<DatacenterServer> known = servers();
        List<DatacenterServer> taken = [.. known.Where(static each => each.ClusterId.Length > 0 || each.IsBootstrap || each.Expect > 0)];
        if (taken.Count > 0 && (_clusterSeenAt is null || taken.Exists(static each => each.Status == MemberStatus.Alive)))
            _clusterSeenAt = time.GetTimestamp();
        if (taken.Count > 0 && time.GetElapsedTime(_clusterSeenAt.GetValueOrDefault()) < s_longestPause)
        {
            Tell($"This server waits to be added to the cluster of {taken[0].Name}.");
            return false;
        }

        List<DatacenterServer> alive = [.. known.Where(static each => each.Status == MemberStatus.Alive)];
        if (alive.Count == 0)
            return false;
        bool hasDisks = alive.Exists(static each => !each.IsDev);
        ServerMember[] members = [.. alive.Select(each => new ServerMember(each.Id, each.Address, IsVoter: !(hasDisks && each.IsDev)))];
        if (await form(members, cancellation).ConfigureAwait(false) is { } refusal)
        {
            Tell(refusal);
            return false;
        }

        BirthLog.FormedForDev(log, string.Join(", ", alive.Select(static each => each.Name)));
        return true;
    }

    private void Tell(string reason)
    {
        if (reason != _lastTold)
            BirthLog.NotYet(log, LogLevel.Information, reason);
        _lastTold = reason;
    }
}
