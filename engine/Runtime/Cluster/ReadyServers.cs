using System.Net;
using Praetor.Core.Background;
using Praetor.Core.Codec;
using Praetor.Core.Gossip;
using Praetor.Core.Ports;
using Praetor.Runtime.Server;

namespace Praetor.Runtime.Cluster;

/// <summary>A server that clients may connect to.</summary>
/// <param name="Id">Node id.</param>
/// <param name="Address">IP address.</param>
/// <param name="WanAddress">Its tagged address <c>wan</c>, otherwise the same.</param>
/// <param name="Version">The version that it announces.</param>
public sealed record ReadyServer(string Id, string Address, string WanAddress, string Version);

/// <summary>
/// The servers that the autopilot finds healthy, for any number of followers (dataplane 1.1). Without an answer of the leader they are
/// those that are alive in gossip. Costs nothing without a follower. Thread-safe.
/// </summary>
public sealed class ReadyServers(ServerRuntime server, Autopilot autopilot, TimeProvider time)
{
    private static readonly TimeSpan s_period = TimeSpan.FromSeconds(2);

    private readonly ChangeSignal _changed = new();
    private readonly ChangeSignal _followed = new();
    private volatile IReadOnlyList<ReadyServer>? _current;
    private int _followers;

    /// <summary>The servers; null until shortly after the first <see cref="Follow"/>.</summary>
    public IReadOnlyList<ReadyServer>? Current => _current;

    /// <summary>Completes at the next change. Get it before <see cref="Current"/>.</summary>
    public Task NextChange => _changed.Next;

    /// <summary>Keeps the list current until the result is disposed, once.</summary>
    public IDisposable Follow()
    {
        Interlocked.Increment(ref _followers);
        _followed.Raise();
        return new Following(this);
    }

    /// <summary>Runs until cancelled.</summary>
    public async Task RunAsync(CancellationToken cancellation)
    {
        while (true)
        {
            Task followed = _followed.Next;
            if (Volatile.Read(ref _followers) == 0)
            {
                _current = null;
                await followed.WaitAsync(cancellation).ConfigureAwait(false);
                continue;
            }

            IEnumerable<JudgedServer> usable = await HealthyAsync(cancellation).ConfigureAwait(false)
                ?? (await autopilot.EvaluateAsync(isStale: true, cancellation).ConfigureAwait(false)).Servers;
            ReadyServer[] ready = [.. usable.Where(static each => each.Status == MemberStatus.Alive).Select(Listed)];
            if (_current?.SequenceEqual(ready) != true)
            {
                _current = ready;
                _changed.Raise();
            }

            await time.Delay(s_period, cancellation).ConfigureAwait(false);
        }
    }

    /// <summary>Returns null if no leader answers in time.</summary>
    private async Task<IEnumerable<JudgedServer>?> HealthyAsync(CancellationToken cancellation)
    {
        if (server.LeaderId is null)
            return null;
        using var timer = time.Deadline(s_period);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(timer.Token, cancellation);
        try
        {
            return (await autopilot.EvaluateAsync(isStale: false, either.Token).ConfigureAwait(false)).Servers
                .Where(static each => each.IsHealthy);
        }
        catch (Exception failed) when (failed is NoLeaderException or ServerCallException or ServerErrorException
            || (failed is OperationCanceledException && !cancellation.IsCancellationRequested))
        {
            return null;
        }
    }

    private ReadyServer Listed(JudgedServer judged)
    {
        string address = GoAddress.TryParseEndPoint(judged.Address, out IPEndPoint? endPoint)
            ? endPoint.Address.ToString()
            : judged.Address;
        string? wan = server.Root.Catalog.FindNodeById(judged.Id)?.TaggedAddresses?.GetValueOrDefault("wan");
        return new ReadyServer(judged.Id, address, string.IsNullOrEmpty(wan) ? address : wan, judged.Version);
    }

    private sealed class Following(ReadyServers list) : IDisposable
    {
        public void Dispose() => Interlocked.Decrement(ref list._followers);
    }
}
