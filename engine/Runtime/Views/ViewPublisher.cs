using System.Collections.Concurrent;
using System.Diagnostics.Metrics;
using Praetor.Core.Ports;
using Praetor.Core.Views;
using Praetor.Core.Views.Publishing;
using Praetor.Runtime.Server;

namespace Praetor.Runtime.Views;

/// <summary>Runs a server's <see cref="Publisher"/>: one loop takes new states, calls and time. Thread-safe.</summary>
public sealed class ViewPublisher
{
    private static readonly TimeSpan s_tick = TimeSpan.FromMilliseconds(200);

    /// <summary>After that, the agent forwards its reads, which then wait for a leader as any other.</summary>
    private static readonly TimeSpan s_barrierLimit = TimeSpan.FromSeconds(1);

    private readonly ServerRuntime _server;
    private readonly TimeProvider _time;
    private readonly Func<Publisher> _create;
    private readonly ChangeSignal _work = new();

    // The transport bounds the calls under way, and so both queues.
    private readonly ConcurrentQueue<Arrival> _quick = new();
    private readonly ConcurrentQueue<Arrival> _snapshots = new();
    private volatile int _agents;
    private volatile int _views;
    private volatile int _feeds;
    private volatile bool _isTickDue;
    private CancellationToken _stopping;

    /// <summary>Creates a publisher. Calls wait until <see cref="RunAsync"/> runs.</summary>
    public ViewPublisher(ServerRuntime server, TokenRights rights, TimeProvider time, Meter meter)
    {
        (_server, _time) = (server, time);
        Counter<long> ended = meter.CreateCounter<long>("views.server.ended");
        _create = () => new Publisher(server.Heap, rights.Of) { OnEnded = reason => ended.Add(1, ViewMeters.Label(reason)) };
        meter.CreateObservableGauge("views.server.agents", () => (long)_agents);
        meter.CreateObservableGauge("views.server.views", () => (long)_views);
        meter.CreateObservableGauge("views.server.feeds", () => (long)_feeds);
    }

    /// <summary>Answers a <see cref="ViewCall"/>. One that waits is not cancelled: it ends with the next pulse.</summary>
    /// <exception cref="InvalidDataException">Malformed.</exception>
    /// <exception cref="ServerErrorException">Another server should be asked.</exception>
    public async ValueTask<ReadOnlyMemory<byte>> AnswerAsync(string agent, ReadOnlyMemory<byte> request, CancellationToken cancellation)
    {
        ViewCall call = ViewCall.Decode(request.Span);
        bool isConfirmed = call.Barrier != BarrierKind.None && await ConfirmAsync(call.Barrier, cancellation).ConfigureAwait(false);
        if (_server.Stopped.IsCompleted || (!isConfirmed && (!_server.HasHadLeader || call.ResumeIndex > _server.Root.ClientIndex)))
            throw new ServerErrorException((byte)ServerError.NotLeader, "the server's state is behind");
        var arrival = new Arrival(agent, call, isConfirmed);
        (call.Follows.Count > 0 ? _snapshots : _quick).Enqueue(arrival);
        _work.Raise();
        if (_stopping.IsCancellationRequested)
            RefuseQueued();
        return await arrival.Task.ConfigureAwait(false);
    }

    /// <summary>Publishes until the server stops. After a failure all streams have ended, and it may run again.</summary>
    public async Task RunAsync(CancellationToken stopping)
    {
        _stopping = stopping;
        Publisher publisher = _create();
        using ITimer ticks = _time.CreateTimer(_ => OnTick(), null, s_tick, s_tick);
        using CancellationTokenRegistration stop = stopping.Register(_work.Raise);
        Task applied = Task.CompletedTask;
        try
        {
            while (true)
            {
                Task work = _work.Next;
                if (stopping.IsCancellationRequested)
                    return;
                // Without views, writes need not wake this loop. A call that begins one does.
                if (applied.IsCompleted && publisher.Views > 0)
                {
                    applied = _server.NextApplied;
                    applied.ConfigureAwait(false).GetAwaiter().UnsafeOnCompleted(_work.Raise);
                }

                await (Turn(publisher) ? Task.CompletedTask : work).ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
            }
        }
        finally
        {
            publisher.CloseAll();
            RefuseQueued();
        }
    }

    private void RefuseQueued()
    {
        while (_quick.TryDequeue(out Arrival? arrival) || _snapshots.TryDequeue(out arrival))
            arrival.SetException(new ServerErrorException((byte)ServerError.NotLeader, "the server does not publish"));
    }

    private void OnTick()
    {
        _isTickDue = true;
        if (_agents > 0)
            _work.Raise();
    }

    /// <summary>Takes all calls that are cheap, and one with snapshots. True if it took one with snapshots.</summary>
    private bool Turn(Publisher publisher)
    {
        // These calls have had their barriers before the state is read.
        (int quick, bool hasSnapshots) = (_quick.Count, !_snapshots.IsEmpty);
        var leader = new LeaderContact(_server.LeaderId is not null, (long)_server.SinceLeaderContact.TotalMilliseconds);
        publisher.Advance(new ServerNow(_server.Root, _server.ClusterId, leader, ViewMeters.NowMs(_time), _time.GetUtcNow()));
        while (quick-- > 0)
            Take(publisher, _quick);
        if (hasSnapshots)
            Take(publisher, _snapshots);
        if (_isTickDue)
        {
            _isTickDue = false;
            publisher.Tick();
        }

        (_agents, _views, _feeds) = (publisher.Agents, publisher.Views, publisher.Feeds);
        return hasSnapshots;
    }

    private static void Take(Publisher publisher, ConcurrentQueue<Arrival> queue)
    {
        if (!queue.TryDequeue(out Arrival? arrival))
            return;
        try
        {
            publisher.Take(arrival.Agent, arrival.Call, arrival.IsConfirmed, arrival.SetResult);
        }
        catch (Exception failure)
        {
            arrival.TrySetException(failure);
            throw;
        }
    }

    private async ValueTask<bool> ConfirmAsync(BarrierKind barrier, CancellationToken cancellation)
    {
        if (barrier == BarrierKind.Default && _server.IsFresh)
            return true;
        if (_server.LeaderId is null)
            return false;
        using var limit = new CancellationTokenSource(s_barrierLimit, _time);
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

    private sealed class Arrival(string agent, ViewCall call, bool isConfirmed)
        : TaskCompletionSource<byte[]>(TaskCreationOptions.RunContinuationsAsynchronously)
    {
        public string Agent => agent;

        public ViewCall Call => call;

        public bool IsConfirmed => isConfirmed;
    }
}
