using System.Collections.Concurrent;
using System.Diagnostics.Metrics;
using System.Runtime.ExceptionServices;
using Praetor.Core.Mesh.Plans;
using Praetor.Core.Ports;
using Praetor.Core.Views;
using Praetor.Core.Views.Publishing;
using Praetor.Runtime.Server;

namespace Praetor.Runtime.Views;

/// <summary>Runs a server's <see cref="Publisher"/>: one loop takes new states, costly calls and time. Thread-safe.</summary>
public sealed class ViewPublisher
{
    /// <summary>A turn sends to so many agents, which takes about a millisecond.</summary>
    private const int AgentsInTurn = 64;

    private static readonly TimeSpan s_tick = TimeSpan.FromMilliseconds(200);

    /// <summary>After that, the agent forwards its reads, which then wait for a leader as any other.</summary>
    private static readonly TimeSpan s_barrierLimit = TimeSpan.FromSeconds(1);

    private readonly ServerRuntime _server;
    private readonly TimeProvider _time;
    private readonly Func<Publisher> _create;
    private readonly ChangeSignal _work = new();

    // The transport bounds the calls under way, and so these queues.
    private readonly ConcurrentQueue<Arrival> _quick = new();
    private readonly ConcurrentQueue<Arrival> _snapshots = new();
    private readonly ConcurrentQueue<(Answer To, byte[] Delivery)> _answers = new();

    private readonly Lock _gate = new();
    private Publisher? _publisher;
    private ExceptionDispatchInfo? _failure;
    private volatile int _agents;
    private volatile int _views;
    private volatile int _feeds;
    private volatile bool _isTickDue;
    private CancellationToken _stopping;

    /// <summary>Creates a publisher. Calls wait until <see cref="RunAsync"/> runs.</summary>
    public ViewPublisher(ServerRuntime server, TokenRights rights, PlanRequest settings, TimeProvider time, Meter meter)
    {
        (_server, _time) = (server, time);
        Counter<long> ended = meter.CreateCounter<long>("views.server.ended");
        _create = () => new Publisher(server.Heap, rights.Of, settings) { OnEnded = reason => ended.Add(1, ViewMeters.Label(reason)) };
        meter.CreateObservableGauge("views.server.agents", () => (long)_agents);
        meter.CreateObservableGauge("views.server.views", () => (long)_views);
        meter.CreateObservableGauge("views.server.feeds", () => (long)_feeds);
    }

    /// <summary>Takes the calls for other datacenters.</summary>
    public required ViewRelays Relays { get; init; }

    /// <summary>Answers a <see cref="ViewCall"/>. One that waits is not cancelled: it ends with the next pulse.</summary>
    /// <exception cref="InvalidDataException">Malformed.</exception>
    /// <exception cref="ServerErrorException">Another server should be asked.</exception>
    public ValueTask<ReadOnlyMemory<byte>> AnswerAsync(string agent, ReadOnlyMemory<byte> request, CancellationToken cancellation)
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
        _stopping = stopping;
        lock (_gate)
            (_publisher, _failure) = (_create(), null);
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
                if (applied.IsCompleted && _views > 0)
                {
                    applied = _server.NextApplied;
                    applied.ConfigureAwait(false).GetAwaiter().UnsafeOnCompleted(_work.Raise);
                }

                // The next turn comes after all that waits in the pool, so writes never queue behind a whole fleet.
                if (Turn() || work.IsCompleted)
                    await Task.Yield();
                else
                    await work.ConfigureAwait(false);
            }
        }
        finally
        {
            lock (_gate)
            {
                _publisher.CloseAll();
                _publisher = null;
            }

            SendAnswers();
            RefuseQueued();
        }
    }

    private async Task<ReadOnlyMemory<byte>> AdmitAfterBarrierAsync(string agent, ViewCall call, CancellationToken cancellation) =>
        await Admit(agent, call, await ConfirmAsync(call.Barrier, cancellation).ConfigureAwait(false)).ConfigureAwait(false);

    private Task<ReadOnlyMemory<byte>> Admit(string agent, ViewCall call, bool isConfirmed)
    {
        if (_server.Stopped.IsCompleted || (!isConfirmed && (!_server.HasHadLeader || call.ResumeIndex > _server.Root.ClientIndex)))
            throw new ServerErrorException((byte)ServerError.NotLeader, "the server's state is behind");
        var arrival = new Arrival(agent, call, isConfirmed, new Answer(_answers));
        if (call.Follows.Count > 0 || !TryTakeAtOnce(arrival))
        {
            (call.Follows.Count > 0 ? _snapshots : _quick).Enqueue(arrival);
            _work.Raise();
            if (_stopping.IsCancellationRequested)
                RefuseQueued();
        }

        return arrival.Answer.Task;
    }

    /// <summary>A cheap call needs no second thread while the loop is not at work.</summary>
    private bool TryTakeAtOnce(Arrival arrival)
    {
        if (!_gate.TryEnter())
            return false;
        bool needsLoop = true;
        try
        {
            if (_publisher is not { } publisher || _failure is not null)
                return false;
            publisher.Advance(Now(), maxAgents: 0);
            Take(publisher, arrival);
            needsLoop = publisher.HasBacklog || publisher.Views != _views || publisher.Agents != _agents;
        }
        catch (Exception failure)
        {
            _failure = ExceptionDispatchInfo.Capture(failure);
            throw;
        }
        finally
        {
            _gate.Exit();
            if (needsLoop)
                _work.Raise();
        }

        if (!needsLoop)
            SendAnswers();
        return true;
    }

    private void RefuseQueued()
    {
        while (_quick.TryDequeue(out Arrival arrival) || _snapshots.TryDequeue(out arrival))
            arrival.Answer.SetException(new ServerErrorException((byte)ServerError.NotLeader, "the server does not publish"));
    }

    /// <summary>Also without agents: the publisher keeps the state of its last turn in memory, and its snapshots.</summary>
    private void OnTick()
    {
        _isTickDue = true;
        _work.Raise();
    }

    /// <summary>Answers some agents, and takes all cheap calls and one with snapshots. True if there may be more to do.</summary>
    private bool Turn()
    {
        // These calls have had their barriers before the state is read.
        (int quick, bool hasSnapshots) = (_quick.Count, !_snapshots.IsEmpty);
        bool hasMore;
        lock (_gate)
        {
            _failure?.Throw();
            Publisher publisher = _publisher!;
            publisher.Advance(Now(), AgentsInTurn);
            while (quick-- > 0 && _quick.TryDequeue(out Arrival cheap))
                Take(publisher, cheap);
            if (hasSnapshots && _snapshots.TryDequeue(out Arrival costly))
                Take(publisher, costly);
            if (_isTickDue)
            {
                _isTickDue = false;
                publisher.Tick();
            }

            (_agents, _views, _feeds) = (publisher.Agents, publisher.Views, publisher.Feeds);
            hasMore = hasSnapshots || publisher.HasBacklog;
        }

        SendAnswers();
        return hasMore;
    }

    private ServerNow Now()
    {
        LeaderContact leader = LeaderContact.Of(_server.LeaderId, _server.SinceLeaderContact);
        return new ServerNow(_server.Root, _server.ClusterId, leader, ViewMeters.NowMs(_time), _time.GetUtcNow());
    }

    /// <summary>The transport writes each answer on this thread, so the loop publishes no faster than the network takes it.</summary>
    private void SendAnswers()
    {
        while (_answers.TryDequeue(out (Answer To, byte[] Delivery) next))
            next.To.TrySetResult(next.Delivery);
    }

    private static void Take(Publisher publisher, Arrival arrival)
    {
        try
        {
            publisher.Take(arrival.Agent, arrival.Call, arrival.IsConfirmed, arrival.Answer.Queue);
        }
        catch (Exception failure)
        {
            arrival.Answer.TrySetException(failure);
            throw;
        }
    }

    private async ValueTask<bool> ConfirmAsync(BarrierKind barrier, CancellationToken cancellation)
    {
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

    private readonly record struct Arrival(string Agent, ViewCall Call, bool IsConfirmed, Answer Answer);

    /// <summary>All that a waiting call keeps. It completes outside the lock.</summary>
    private sealed class Answer(ConcurrentQueue<(Answer To, byte[] Delivery)> answers) : TaskCompletionSource<ReadOnlyMemory<byte>>
    {
        public void Queue(byte[] delivery) => answers.Enqueue((this, delivery));
    }
}
