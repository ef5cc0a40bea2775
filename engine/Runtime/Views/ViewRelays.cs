using System.Collections.Concurrent;
using System.Diagnostics.Metrics;
using Praetor.Core.Background;
using Praetor.Core.Memory;
using Praetor.Core.Ports;
using Praetor.Core.Views;
using Praetor.Core.Views.Following;
using Praetor.Core.Views.Relaying;

namespace Praetor.Runtime.Views;

/// <summary>
/// Runs a server's <see cref="Relay"/> for each datacenter that its agents have views of. It has a loop of its own, so that the views of
/// this datacenter never wait for it. Thread-safe.
/// </summary>
public sealed class ViewRelays
{
    /// <summary>A turn takes so many calls, and answers so many of each relay. Then other work of the pool comes first.</summary>
    private const int CallsInTurn = 256;

    /// <summary>For all datacenters together. Tokens are not compiled here, so each view may have its own.</summary>
    private const int MaxTopics = 16_384;

    private static readonly TimeSpan s_tick = TimeSpan.FromMilliseconds(200);

    private readonly Func<string, IViewServers?> _serversOf;
    private readonly Func<string, bool> _isLocalToken;
    private readonly long _maxBytes;
    private readonly TimeProvider _time;
    private readonly Counter<long> _ended;
    private readonly Counter<long> _dropped;
    private readonly ChangeSignal _work = new();

    // The transport bounds the calls under way, and a relay has two of its own.
    private readonly ConcurrentQueue<AgentCall> _calls = new();
    private readonly ConcurrentQueue<AgentCall> _grants = new();
    private readonly ConcurrentQueue<Action> _outcomes = new();

    private readonly Dictionary<string, Relay> _relays = new(StringComparer.Ordinal);
    private volatile ViewBudget _budget = new(0);
    private volatile int _datacenters;
    private volatile int _agents;
    private volatile int _views;
    private volatile bool _isTickDue;
    private CancellationToken _stopping;

    /// <summary>Creates the relays. Calls wait until <see cref="RunAsync"/> runs.</summary>
    /// <param name="serversOf">Returns the way to another datacenter; null if it is unknown, or has no living server.</param>
    /// <param name="isLocalToken">True for a token that is only valid in this datacenter.</param>
    /// <param name="maxBytes">Budget for the rows of all datacenters; 0 refuses their views.</param>
    /// <param name="time">Clock.</param>
    /// <param name="meter">Gets the metrics.</param>
    public ViewRelays(Func<string, IViewServers?> serversOf, Func<string, bool> isLocalToken, long maxBytes, TimeProvider time, Meter meter)
    {
        (_serversOf, _isLocalToken, _maxBytes, _time) = (serversOf, isLocalToken, maxBytes, time);
        _ended = meter.CreateCounter<long>("views.relay.ended"); // Counter [reason]: Relayed views that a server refused or ended.
        _dropped = meter.CreateCounter<long>("views.relay.dropped"); // Counter [reason]: Streams of relayed views that a server dropped.
        // Gauge: Other datacenters whose views a server relays.
        meter.CreateObservableGauge("views.relay.datacenters", () => (long)_datacenters);
        meter.CreateObservableGauge("views.relay.agents", () => (long)_agents); // Gauge: Streams of relayed views.
        meter.CreateObservableGauge("views.relay.views", () => (long)_views); // Gauge: Views in the streams that a server relays.
        // Gauge: Topics that a server follows in other datacenters, once for each token.
        meter.CreateObservableGauge("views.relay.topics", () => (long)_budget.Views);
        meter.CreateObservableGauge("views.relay.bytes", () => _budget.Bytes); // Gauge: Bytes of `views.max_bytes` that relayed views take.
    }

    /// <summary>Answers a call for another datacenter. A refusal is empty: after an error, the agent would leave this server.</summary>
    public Task<ReadOnlyMemory<byte>> AnswerAsync(Caller from, ViewCall call)
    {
        var arrival = new AgentCall(from, call, OnGrant);
        _calls.Enqueue(arrival);
        _work.Raise();
        if (_stopping.IsCancellationRequested)
            RefuseQueued();
        return arrival.Task;
    }

    /// <summary>Relays until the server stops. After a failure all streams have ended, and it may run again.</summary>
    public async Task RunAsync(CancellationToken stopping)
    {
        _stopping = stopping;
        var account = new MemoryAccount(MemoryLedger.OfProcess, AccountKind.Relays, _ => OnOutcome(_budget.Evict))
        {
            CeilingBytes = _maxBytes,
        };
        _budget = new ViewBudget(_maxBytes) { MaxViews = MaxTopics, MaxTokens = MaxTopics, Account = account };
        using var ticks = new DutyTimer(_time, "view relay", OnTick);
        using CancellationTokenRegistration stop = stopping.Register(_work.Raise);
        var tickSwitch = new TickSwitch(ticks, s_tick);
        try
        {
            while (true)
            {
                Task work = _work.Next;
                if (stopping.IsCancellationRequested)
                    return;
                bool hasMore = Turn();
                tickSwitch.Set(isOn: _relays.Count > 0);
                await (hasMore ? Task.CompletedTask : work).ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
            }
        }
        finally
        {
            Relay[] relays = [.. _relays.Values];
            _relays.Clear();
            RefuseQueued();
            Array.ForEach(relays, static relay => relay.CloseAll());
        }
    }

    private void RefuseQueued()
    {
        while (_calls.TryDequeue(out AgentCall? arrival))
            arrival.Answer([]);
    }

    private void OnTick()
    {
        _isTickDue = true;
        _work.Raise();
    }

    /// <summary>Takes answers of other datacenters, then calls of agents, and sends what follows. True if there is more to do.</summary>
    private bool Turn()
    {
        while (_outcomes.TryDequeue(out Action? outcome))
            outcome();
        (long nowMs, DateTimeOffset now, bool isTick) = (ViewMeters.NowMs(_time), _time.GetUtcNow(), _isTickDue);
        if (isTick)
            _isTickDue = false;
        foreach (Relay relay in _relays.Values)
            relay.Advance(nowMs, now, CallsInTurn);
        for (int left = CallsInTurn; left > 0 && _calls.TryDequeue(out AgentCall? arrival); left--)
            Take(arrival, nowMs, now);
        for (int left = _grants.Count; left > 0 && _grants.TryDequeue(out AgentCall? open); left--)
            _relays.GetValueOrDefault(open.Call.Datacenter)?.Grant(open.Agent, open.Push!, open.TakeGrant());
        (int agents, int views, bool hasMore) = (0, 0, !_calls.IsEmpty);
        foreach ((string datacenter, Relay relay) in _relays)
        {
            if (isTick)
                relay.Tick();
            while (relay.Upstream.NextCall(nowMs) is { } call)
                Duties.OfProcess.Track("view relay",
                    FollowerCalls.MakeAsync(_serversOf(datacenter), relay.Upstream, call, OnOutcome, _time, _stopping));
            if (relay.IsEmpty)
                _relays.Remove(datacenter);
            (agents, views, hasMore) = (agents + relay.Agents, views + relay.Views, hasMore || relay.HasBacklog);
        }

        (_datacenters, _agents, _views) = (_relays.Count, agents, views);
        return hasMore;
    }

    private void OnGrant(AgentCall open)
    {
        _grants.Enqueue(open);
        _work.Raise();
    }

    private void OnOutcome(Action outcome)
    {
        _outcomes.Enqueue(outcome);
        _work.Raise();
    }

    private void Take(AgentCall arrival, long nowMs, DateTimeOffset now)
    {
        ViewCall call = arrival.Call;
        try
        {
            if ((_relays.GetValueOrDefault(call.Datacenter) ?? Begin(call, nowMs, now)) is { } relay)
                relay.Take(arrival.Agent, call, arrival.Answer, arrival.Push);
            else
                arrival.Answer([]);
        }
        catch (Exception failure)
        {
            arrival.TrySetException(failure);
            throw;
        }
    }

    /// <summary>Only a datacenter of the WAN pool gets a relay, so invented names cannot fill the memory.</summary>
    private Relay? Begin(ViewCall call, long nowMs, DateTimeOffset now)
    {
        if (call.ResumeIndex is null)
            return null;
        if (_maxBytes == 0 || _serversOf(call.Datacenter) is null)
        {
            _ended.Add(call.Follows.Count, ViewMeters.Label(ViewEnd.Unreachable));
            return null;
        }

        Relay relay = _relays[call.Datacenter] = new Relay(_budget, TokenRights.DecodeForRelay, FollowerCalls.NewStream, _isLocalToken)
        {
            OnEnded = reason => _ended.Add(1, ViewMeters.Label(reason)),
            OnDropped = reason => _dropped.Add(1, ViewMeters.Label(reason)),
        };
        relay.Advance(nowMs, now);
        return relay;
    }
}
