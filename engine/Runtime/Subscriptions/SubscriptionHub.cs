using Praetor.Core.Acl;
using Praetor.Core.Background;
using Praetor.Runtime.Datacenters;
using Praetor.Runtime.Views;

namespace Praetor.Runtime.Subscriptions;

/// <summary>Runs the subscriptions of an agent or a standalone proxy, and shares equal ones. Thread-safe.</summary>
/// <remarks>The random numbers must be thread-safe. They spread the retries of many agents.</remarks>
public sealed class SubscriptionHub(DatacenterCall send, TimeProvider time, ITopicSource? watches = null, Random? random = null)
    : IAsyncDisposable
{
    /// <summary>How long a subscription may outlast its last subscriber, so that a proxy that reconnects needs no new leaf.</summary>
    public static readonly TimeSpan Linger = TimeSpan.FromMinutes(2);

    private readonly Dictionary<object, object> _shared = [];

    /// <summary>Sends requests to the HTTP API, without a limit of time.</summary>
    public DatacenterCall Send => send;

    /// <summary>Opens watches. Null outside an agent, and in one without views.</summary>
    public ITopicSource? Watches => watches;

    /// <summary>Clock.</summary>
    public TimeProvider Time => time;

    /// <summary>Guards the shared subscriptions, and the subscribers of all.</summary>
    internal Lock Gate { get; } = new();

    internal Duties Duties { get; } = new(time);

    internal TimeSpan Now => time.GetElapsedTime(0);

    /// <summary>Subscribes to a topic until the result is disposed. A shared subscription may already have a value.</summary>
    /// <param name="topic">The topic.</param>
    /// <param name="token">Its permissions apply. Secret.</param>
    /// <param name="changed">Called on any thread after each change and each failed attempt, at times also just after the disposal.</param>
    /// <param name="permissions">Those of the token, if known. New ones end no blocking query, so they get a new subscription.</param>
    public Subscriber<T> Subscribe<T>(Topic<T> topic, string token, Action changed, Authorizer? permissions = null) where T : class
    {
        token = topic.Sharing == Sharing.Public ? "" : token;
        object? key = topic.Sharing switch
        {
            Sharing.None => null,
            Sharing.ByToken => (typeof(T), topic.Key, token, permissions),
            _ => (typeof(T), topic.Key),
        };
        lock (Gate)
        {
            // A refusal may be some seconds old. A new subscriber gets its own, because its permission may be just as new.
            if (key is not null && _shared.GetValueOrDefault(key) is Subscription<T> { WasRefused: false } running)
                return running.Add(token, changed);
            topic.Count?.Invoke(1);
            var started = new Subscription<T>(this, topic, key);
            if (key is not null)
                _shared[key] = started;
            Subscriber<T> first = started.Add(token, changed);
            _ = Duties.Loop(Subscription<T>.TaskName, started.RunAsync);
            return first;
        }
    }

    /// <summary>Sends one request with a token, and gives up on a response that is overdue.</summary>
    public ValueTask<DatacenterAnswer> SendAsync(DatacenterRequest request, string token, CancellationToken cancellation) =>
        (request with { Token = token }).SendAsync(send, time, cancellation);

    /// <summary>Ends all subscriptions.</summary>
    public ValueTask DisposeAsync() => Duties.DisposeAsync();

    internal double NextRandom() => random?.NextDouble() ?? 0.5;

    /// <summary>Stops sharing a subscription that has ended. Requires the lock.</summary>
    internal void Forget(object key, object subscription)
    {
        if (_shared.GetValueOrDefault(key) == subscription)
            _shared.Remove(key);
    }
}
