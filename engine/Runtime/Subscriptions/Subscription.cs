using Praetor.Core;
using Praetor.Core.Background;
using Praetor.Core.Subscriptions;
using Praetor.Runtime.Datacenters;

namespace Praetor.Runtime.Subscriptions;

/// <summary>One running topic with its subscribers. It is the shell of a <see cref="SubscriptionMachine{T}"/>. Thread-safe.</summary>
#pragma warning disable CA1001 // Its last subscriber ends it. The source of its cancellation has no timer, and needs no disposal.
public sealed partial class Subscription<T> where T : class
#pragma warning restore CA1001
{
    internal const string TaskName = "subscription";

    private readonly SubscriptionHub _hub;
    private readonly Topic<T> _topic;
    private readonly object? _key;

    /// <summary>Lock it for each event: a response can arrive while a watch is being opened.</summary>
    private readonly SubscriptionMachine<T> _machine;
    private readonly CancellationTokenSource _ended = new();
    private readonly LinkedList<Subscriber<T>> _subscribers = new();

    /// <summary>The subscribers' callbacks, which are called without a lock. Null after the subscribers have changed.</summary>
    private Action[]? _callbacks;
    private DutyTimer? _linger;
    private string _lastToken = "";

    internal Subscription(SubscriptionHub hub, Topic<T> topic, object? key)
    {
        _hub = hub;
        _topic = topic;
        _key = key;
        _machine = new(topic.Policy, topic.AreEqual);
    }

    internal string TopicKey => _topic.Key;

    internal int Bytes { get; private set; }

    internal bool WasRefused => _machine.WasRefused;

    private SubscriptionState<T> State => _machine.State;

    /// <summary>Publishes a computed value, or a failure. With both, the value is stale. Without a value, the cached one stays.</summary>
    public void Publish(T? value, DatacenterFailure? failure = null)
    {
        SubscriptionState<T> before = State;
        lock (_machine)
            _machine.Set(value, failure, index: 0, _hub.Now);
        NotifyAfter(before);
    }

    /// <summary>Sends one request with the token of a subscriber.</summary>
    public ValueTask<DatacenterAnswer> SendAsync(DatacenterRequest request, CancellationToken cancellation) =>
        _hub.SendAsync(request, NextToken(), cancellation);

    /// <summary>Requires the hub's lock.</summary>
    internal Subscriber<T> Add(string token, Action changed)
    {
        var subscriber = new Subscriber<T>(this, _machine, token, changed);
        _subscribers.AddFirst(subscriber.Node);
        _lastToken = token;
        _callbacks = null;
        return subscriber;
    }

    internal void Remove(Subscriber<T> subscriber)
    {
        lock (_hub.Gate)
        {
            if (subscriber.Node.List is null)
                return;
            _subscribers.Remove(subscriber.Node);
            _callbacks = null;
            if (!_topic.Lingers || _key is null)
                EndIfUnused();
            else if (_subscribers.Count == 0)
                (_linger ??= _hub.Duties.Timer(TaskName, EndIfUnused)).After(SubscriptionHub.Linger);
        }
    }

    internal async Task RunAsync(CancellationToken stopping)
    {
        using CancellationTokenRegistration link = stopping.Register(_ended.Cancel);
        CancellationToken ended = _ended.Token;
        try
        {
            ended.ThrowIfCancellationRequested();
            await (_topic.Compute?.Invoke(this, ended) ?? RunSourcesAsync(ended)).ConfigureAwait(false);
        }
        catch (Exception) when (ended.IsCancellationRequested)
        {
            // The last subscriber has gone.
        }
        catch (Exception failure)
        {
            // Subscribers must not wait for the restart of this loop.
            Publish(null, new DatacenterFailure(failure.Message));
            throw;
        }
    }

    /// <summary>A repeated failure is passed on, too: it may show a consumer that its token has ended.</summary>
    private void NotifyAfter(SubscriptionState<T> before)
    {
        if (State == before && before.Failure is null)
            return;
        Action[] callbacks;
        // A subscriber that joins under this lock either has the new state, or is called.
        lock (_hub.Gate)
            callbacks = _callbacks ??= [.. _subscribers.Select(static subscriber => subscriber.Changed)];
        foreach (Action changed in callbacks)
            changed();
    }

    /// <summary>Returns the tokens of the subscribers in turn, so that one that has ended does not block the others.</summary>
    private string NextToken()
    {
        lock (_hub.Gate)
        {
            if (_subscribers.First is { } first)
            {
                _subscribers.Remove(first);
                _subscribers.AddLast(first);
                _lastToken = first.Value.Token;
            }

            return _lastToken;
        }
    }

    private void EndIfUnused()
    {
        lock (_hub.Gate)
        {
            if (_subscribers.Count > 0 || _ended.IsCancellationRequested)
                return;
            _linger?.Dispose();
            _topic.Count?.Invoke(-1);
            if (_key is not null)
                _hub.Forget(_key, this);
            _hub.Duties.Track(TaskName, _ended.CancelAsync());
        }
    }
}
