using System.Collections.Concurrent;
using System.Runtime.ExceptionServices;
using Praetor.Core.Background;
using Praetor.Core.Ports;
using Praetor.Core.State;
using Praetor.Core.Views;
using Praetor.Core.Views.Publishing;
using Praetor.Runtime.Server;

namespace Praetor.Runtime.Views;

/// <summary>
/// Runs the <see cref="Publisher"/> of some of a server's agents: one loop takes new states, costly calls and time. Shards share no lock.
/// Thread-safe.
/// </summary>
internal sealed class PublisherShard(ServerRuntime server, TimeProvider time, Func<Publisher> create)
{
    /// <summary>A turn sends to so many agents, which takes about a millisecond.</summary>
    private const int AgentsInTurn = 64;

    /// <summary>A step over more writes is too long for an event loop.</summary>
    private const int WritesAtOnce = 64;

    private static readonly TimeSpan s_tick = TimeSpan.FromMilliseconds(200);

    private readonly ChangeSignal _work = new();

    // The transport bounds the calls under way, and so these queues.
    private readonly ConcurrentQueue<Arrival> _quick = new();
    private readonly ConcurrentQueue<Arrival> _snapshots = new();

    private readonly Lock _gate = new();
    private Queue<(AgentCall To, byte[] Delivery)>? _answers;

    /// <summary>Null while the shard rests without agents. Only the loop sets it, under the gate.</summary>
    private Publisher? _publisher;
    private ExceptionDispatchInfo? _failure;
    private volatile int _agents;
    private volatile int _views;
    private volatile int _feeds;
    private volatile bool _isTickDue;
    private long _index;
    private CancellationToken _stopping;

    public int Agents => _agents;

    public int Views => _views;

    public int Feeds => _feeds;

    private Action<AgentCall> OnGrant => field ??= open => Admit(new Arrival(open, IsGrant: true));

    /// <summary>Answers a call that has had its barrier.</summary>
    public Task<ReadOnlyMemory<byte>> AnswerAsync(Caller from, ViewCall call, bool isConfirmed)
    {
        var taken = new AgentCall(from, call, OnGrant) { IsConfirmed = isConfirmed };
        Admit(new Arrival(taken, IsGrant: false));
        return taken.Task;
    }

    /// <summary>Publishes until the server stops. After a failure all streams have ended, and it may run again.</summary>
    public async Task RunAsync(CancellationToken stopping)
    {
        _stopping = stopping;
        lock (_gate)
            _failure = null;
        using var ticks = new DutyTimer(time, "views", OnTick);
        using CancellationTokenRegistration stop = stopping.Register(_work.Raise);
        var tickSwitch = new TickSwitch(ticks, s_tick);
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
                    applied = server.NextApplied;
                    applied.ConfigureAwait(false).GetAwaiter().UnsafeOnCompleted(_work.Raise);
                }

                bool hasMore = Turn();
                tickSwitch.Set(isOn: _publisher is not null);
                // The next turn comes after all that waits in the pool, so writes never queue behind a whole fleet.
                if (hasMore || work.IsCompleted)
                    await Task.Yield();
                else
                    await work.ConfigureAwait(false);
            }
        }
        finally
        {
            _gate.Enter();
            try
            {
                _publisher?.CloseAll();
                _publisher = null;
            }
            finally
            {
                Exit();
            }

            RefuseQueued();
        }
    }

    private void Admit(Arrival arrival)
    {
        bool isCostly = arrival.Of.Call.Follows.Count > 0 || arrival.Of.Call.TakesPieces;
        if (!isCostly && TryTakeAtOnce(arrival))
            return;
        (isCostly ? _snapshots : _quick).Enqueue(arrival);
        _work.Raise();
        if (_stopping.IsCancellationRequested)
            RefuseQueued();
    }

    /// <summary>A cheap call needs no second thread while the loop is not at work.</summary>
    private bool TryTakeAtOnce(Arrival arrival)
    {
        if (!_gate.TryEnter())
            return false;
        bool needsLoop = true;
        try
        {
            if (_publisher is not { } publisher || _failure is not null || server.LoadedRoot is not { } root
                || root.Index - _index > WritesAtOnce)
                return false;
            if (!arrival.IsGrant)
                Advance(publisher, root, maxAgents: 0);
            Take(publisher, arrival);
            needsLoop = publisher.HasBacklog || publisher.Views != _views || publisher.Agents != _agents;
        }
        catch (Exception failure)
        {
            _failure = ExceptionDispatchInfo.Capture(failure);
            arrival.Of.TrySetException(failure);
        }
        finally
        {
            Exit();
            if (needsLoop)
                _work.Raise();
        }

        return true;
    }

    private void RefuseQueued()
    {
        while (_quick.TryDequeue(out Arrival arrival) || _snapshots.TryDequeue(out arrival))
            arrival.Of.TrySetException(new ServerErrorException((byte)ServerError.NotLeader, "the server does not publish"));
    }

    /// <summary>Causes a turn. One without agents drops the publisher, which keeps a state and its snapshots in memory.</summary>
    public void OnTick()
    {
        _isTickDue = true;
        _work.Raise();
    }

    /// <summary>Answers some agents, and takes all cheap calls and one with snapshots. True if there may be more to do.</summary>
    private bool Turn()
    {
        // These calls have had their barriers before the state is read.
        (int quick, bool hasSnapshots) = (_quick.Count, !_snapshots.IsEmpty);
        _gate.Enter();
        try
        {
            _failure?.Throw();
            if (_publisher is null && quick == 0 && !hasSnapshots)
                return false;
            Publisher publisher = _publisher ??= create();
            if (server.LoadedRoot is not { } root)
            {
                // The feeds keep the released state in memory. The agents resume at another server.
                publisher.CloseAll();
                (_publisher, _agents, _views, _feeds) = (null, 0, 0, 0);
                RefuseQueued();
                return false;
            }

            if (server.Stopped.IsCompleted || server.Freshness.IsAside)
                publisher.CloseAll();
            Advance(publisher, root, AgentsInTurn);
            while (quick-- > 0 && _quick.TryDequeue(out Arrival cheap))
                Take(publisher, cheap);
            if (hasSnapshots && _snapshots.TryDequeue(out Arrival costly))
                Take(publisher, costly);
            if (_isTickDue)
            {
                _isTickDue = false;
                publisher.Tick();
                if (publisher.Agents == 0)
                    _publisher = null;
            }

            (_agents, _views, _feeds) = (publisher.Agents, publisher.Views, publisher.Feeds);
            return hasSnapshots || publisher.HasBacklog;
        }
        finally
        {
            Exit();
        }
    }

    private void Advance(Publisher publisher, StateRoot root, int maxAgents)
    {
        var now = new ServerNow(root, server.ClusterId, server.Freshness.Contact, ViewMeters.NowMs(time), time.GetUtcNow());
        _index = now.Root.Index;
        publisher.Advance(now, maxAgents);
    }

    /// <summary>Leaves the lock, and then sends the answers that were made under it. The transport writes them on this thread.</summary>
    private void Exit()
    {
        (var answers, _answers) = (_answers, null);
        _gate.Exit();
        while (answers is not null && answers.TryDequeue(out (AgentCall To, byte[] Delivery) next))
            next.To.Answer(next.Delivery);
    }

    private void Take(Publisher publisher, Arrival arrival)
    {
        AgentCall of = arrival.Of;
        try
        {
            if (arrival.IsGrant)
                publisher.Grant(of.Agent, of.Push!, of.TakeGrant());
            else
                publisher.Take(of.Agent, of.Call, of.IsConfirmed, AnswerOutsideLock(of), of.Push);
        }
        catch (Exception failure)
        {
            of.TrySetException(failure);
            throw;
        }
    }

    private Action<byte[]> AnswerOutsideLock(AgentCall call) => delivery => (_answers ??= []).Enqueue((call, delivery));

    /// <summary>A call, or credit for it.</summary>
    private readonly record struct Arrival(AgentCall Of, bool IsGrant);
}
