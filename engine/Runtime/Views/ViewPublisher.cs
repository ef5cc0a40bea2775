using System.Diagnostics.Metrics;
using Praetor.Core;
using Praetor.Core.Background;
using Praetor.Core.Mesh.Plans;
using Praetor.Core.Ports;
using Praetor.Core.Views;
using Praetor.Core.Views.Publishing;
using Praetor.Runtime.Server;

namespace Praetor.Runtime.Views;

/// <summary>A server's end of views: confirms the barriers of calls, and passes each to the shard of its agent. Thread-safe.</summary>
public sealed class ViewPublisher
{
    /// <summary>After that, the agent forwards its reads, which then wait for a leader as any other.</summary>
    private static readonly TimeSpan s_barrierLimit = TimeSpan.FromSeconds(1);

    private readonly ServerRuntime _server;
    private readonly TimeProvider _time;
    private readonly PublisherShard[] _shards;

    /// <summary>Creates a publisher. Calls wait until <see cref="RunAsync"/> runs.</summary>
    public ViewPublisher(
        ServerRuntime server, TokenRights rights, PlanRequest settings, TimeProvider time, Meter meter, HostShape? host = null)
    {
        (_server, _time) = (server, time);
        // Counter views.server.ended [reason]: Views that a server refused or ended.
        // Counter views.server.dropped [reason]: Streams of views that a server dropped.
        Counter<long> ended = meter.CreateCounter<long>("views.server.ended"), dropped = meter.CreateCounter<long>("views.server.dropped");
        _shards = new PublisherShard[(host ?? HostShape.Current).ViewShards];
        for (int i = 0; i < _shards.Length; i++)
        {
            _shards[i] = new PublisherShard(server, time, Create);
            server.StateReleased += _shards[i].OnTick;
        }

        // Gauge: Streams of views that a server feeds.
        meter.CreateObservableGauge("views.server.agents", () => _shards.Sum(static shard => (long)shard.Agents));
        // Gauge: Views in the streams that a server feeds.
        meter.CreateObservableGauge("views.server.views", () => _shards.Sum(static shard => (long)shard.Views));
        // Gauge: Topics that a server encodes, once for each set of rights, in the shard that has most.
        meter.CreateObservableGauge("views.server.feeds", () => _shards.Max(static shard => (long)shard.Feeds));

        Publisher Create() => new(server.Heap, rights.Of, settings, _shards.Length)
        {
            OnEnded = reason => ended.Add(1, ViewMeters.Label(reason)),
            OnDropped = reason => dropped.Add(1, ViewMeters.Label(reason)),
        };
    }

    /// <summary>Takes the calls for other datacenters.</summary>
    public required ViewRelays Relays { get; init; }

    /// <summary>Answers a <see cref="ViewCall"/>. One that waits is not cancelled: it ends with the next pulse.</summary>
    /// <exception cref="InvalidDataException">Malformed.</exception>
    /// <exception cref="ServerErrorException">Another server should be asked.</exception>
    public ValueTask<ReadOnlyMemory<byte>> AnswerAsync(Caller agent, ReadOnlyMemory<byte> request, CancellationToken cancellation)
    {
        ViewCall call = ViewCall.Decode(request.Span);
        if (call.Datacenter.Length > 0)
            return new(Relays.AnswerAsync(agent, call));
        bool isConfirmed = call.Barrier == BarrierKind.Default && _server.IsFresh;
        return new(isConfirmed || call.Barrier == BarrierKind.None
            ? Admit(agent, call, isConfirmed)
            : AdmitAfterBarrierAsync(agent, call, cancellation));
    }

    /// <summary>Publishes until the server stops. After a failure all streams have ended, and it may run again.</summary>
    public async Task RunAsync(CancellationToken stopping)
    {
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(stopping);
        Task[] running = Array.ConvertAll(_shards, shard => shard.RunAsync(ending.Token));
        await Task.WhenAny(running).ConfigureAwait(false);
        await ending.CancelAsync().ConfigureAwait(false);
        await Task.WhenAll(running).ConfigureAwait(false);
    }

    private async Task<ReadOnlyMemory<byte>> AdmitAfterBarrierAsync(Caller agent, ViewCall call, CancellationToken cancellation) =>
        await Admit(agent, call, await ConfirmAsync(call.Barrier, cancellation).ConfigureAwait(false)).ConfigureAwait(false);

    private Task<ReadOnlyMemory<byte>> Admit(Caller agent, ViewCall call, bool isConfirmed)
    {
        if (_server.Stopped.IsCompleted || (!isConfirmed && (!_server.HasHadLeader || call.ResumeIndex > _server.Root.ClientIndex)))
            throw new ServerErrorException((byte)ServerError.NotLeader, "the server's state is behind");
        return _shards[(uint)agent.Id.GetHashCode(StringComparison.Ordinal) % _shards.Length].AnswerAsync(agent, call, isConfirmed);
    }

    private async ValueTask<bool> ConfirmAsync(BarrierKind barrier, CancellationToken cancellation)
    {
        if (_server.LeaderId is null)
            return false;
        using var limit = _time.Deadline(s_barrierLimit);
        try
        {
            ReadConsistency consistency = barrier == BarrierKind.Consistent ? ReadConsistency.Consistent : ReadConsistency.Default;
            await _server.ReadAsync(consistency, limit.Token).ConfigureAwait(false);
            return true;
        }
        catch (Exception failure) when (failure is NoLeaderException or ServerStoppedException or OperationCanceledException)
        {
            cancellation.ThrowIfCancellationRequested();
            return false;
        }
    }
}
