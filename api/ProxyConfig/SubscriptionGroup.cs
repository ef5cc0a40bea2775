using Praetor.Core.Acl;
using Praetor.Core.Mesh.Proxies;
using Praetor.Core.Subscriptions;
using Praetor.Runtime.Subscriptions;

namespace Praetor.Api.ProxyConfig;

/// <summary>
/// The subscriptions that one snapshot is composed from, in rounds. Each lasts from the first round that gets its topic to the first round
/// that does not. For one caller at a time.
/// </summary>
/// <param name="hub">Runs them.</param>
/// <param name="token">Reads all of them. Secret.</param>
/// <param name="changed">Called on any thread when another round may have another result.</param>
/// <param name="permissions">Those of the token, if they are known.</param>
internal sealed class SubscriptionGroup(SubscriptionHub hub, string token, Action changed, Authorizer? permissions = null) : IDisposable
{
    /// <summary>A change waits this long for new inputs, however many follow each other. Other intentions wait less.</summary>
    public static readonly TimeSpan Patience = TimeSpan.FromSeconds(2);

    private readonly Dictionary<(Type, string), IInput> _inputs = [];

    /// <summary>When the current wait has lasted long enough. Null between waits.</summary>
    private long? _waitsUntilMs;

    /// <summary>The time at the start of this round, so that all of it agrees on whether the wait is over.</summary>
    private long _roundMs;

    /// <summary>The earliest time at which a core has asked for another round, in this one.</summary>
    private long? _wakeAtMs;

    public TimeProvider Time => hub.Time;

    /// <summary>Begins a round at the time that <see cref="WakeAt"/> has named.</summary>
    public Alarm Alarm => field ??= new Alarm(Time, changed);

    /// <summary>True if a new input of this round may still get its first value in time.</summary>
    public bool IsWaiting => _roundMs < _waitsUntilMs
        && _inputs.Values.Any(static input => input is { IsNew: true, IsUsed: true, IsPending: true });

    /// <summary>False if another round would see the same. A repeated failure is no change.</summary>
    public bool HasChanged => _waitsUntilMs is not null || Alarm.HasRung || _inputs.Values.Any(static input => input.HasChanged);

    /// <summary>Why inputs are not current.</summary>
    public IEnumerable<ProxyProblem> Failures => _inputs.Values.Select(static input => input.Problem).OfType<ProxyProblem>();

    /// <summary>Returns the state of a topic in this round, and subscribes to it if it is new.</summary>
    /// <param name="subject">What it is, for operators.</param>
    /// <param name="topic">The topic.</param>
    /// <param name="kind">Of the problem, if it fails.</param>
    public SubscriptionState<T> Get<T>(string subject, Topic<T> topic, ProblemKind kind = ProblemKind.Configuration) where T : class
    {
        if (!_inputs.TryGetValue((typeof(T), topic.Key), out IInput? input))
        {
            _inputs[(typeof(T), topic.Key)] = input = new Input<T>(subject, kind, hub.Subscribe(topic, token, changed, permissions));
            if (input.IsPending)
                _waitsUntilMs ??= _roundMs + (long)Patience.TotalMilliseconds;
        }

        input.IsUsed = true;
        return ((Input<T>)input).State;
    }

    /// <summary>Asks for another round at a time, unless a later round no longer asks for it. Null asks for none.</summary>
    public void WakeAt(long? dueMs)
    {
        if (_wakeAtMs is null || dueMs < _wakeAtMs)
            _wakeAtMs = dueMs;
    }

    /// <summary>Begins a round. Within it, no input changes.</summary>
    public void BeginRound()
    {
        _roundMs = Alarm.NowMs;
        _wakeAtMs = null;
        foreach (IInput input in _inputs.Values)
            input.BeginRound();
    }

    /// <summary>Ends a round, and unsubscribes from the topics that it did not get.</summary>
    public void EndRound()
    {
        if (!IsWaiting)
            _waitsUntilMs = null;
        WakeAt(_waitsUntilMs);
        Alarm.Set(_wakeAtMs);
        foreach (((Type, string) key, IInput input) in _inputs)
        {
            input.IsNew &= _waitsUntilMs is not null;
            if (!input.IsUsed && _inputs.Remove(key))
                input.Dispose();
        }
    }

    public void Dispose()
    {
        BeginRound();
        EndRound();
    }

    private interface IInput : IDisposable
    {
        /// <summary>True until the end of the wait in which it was started.</summary>
        bool IsNew { get; set; }
        bool IsUsed { get; set; }
        bool IsPending { get; }
        bool HasChanged { get; }
        ProxyProblem? Problem { get; }
        void BeginRound();
    }

    private sealed class Input<T>(string subject, ProblemKind kind, Subscriber<T> subscriber) : IInput where T : class
    {
        /// <summary>The state at the start of the round.</summary>
        public SubscriptionState<T> State => subscriber.Taken;
        public bool IsNew { get; set; } = true;
        public bool IsUsed { get; set; }
        public bool IsPending => State.IsPending;
        public bool HasChanged => subscriber.HasChanged;
        public ProxyProblem? Problem => ProxyProblem.Of(State.Failure, kind, subject);

        public void BeginRound()
        {
            subscriber.Take();
            IsUsed = false;
        }

        public void Dispose() => subscriber.Dispose();
    }
}
