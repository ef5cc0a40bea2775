using Microsoft.Extensions.Logging;
using Praetor.Core.Background;
using Praetor.Core.Memory;
using Praetor.Core.Subscriptions;
using Praetor.Runtime.Datacenters;
using Praetor.Runtime.Views;
using Praetor.Runtime.Watches;

namespace Praetor.Runtime.Subscriptions;

/// <summary>A response from the agent's cache.</summary>
/// <param name="Answer">The response.</param>
/// <param name="IsCached">True if it was there before this read.</param>
/// <param name="Age">How long it has been stale; zero while it is current.</param>
public readonly record struct CachedRead<T>(DatacenterAnswer<T> Answer, bool IsCached, TimeSpan Age) where T : class;

/// <summary>
/// The agent's cache for its HTTP clients (http-core 3). The first read subscribes to a topic, and later reads get its value, even a stale
/// one. An entry without a value is dropped, so the next read tries again. Thread-safe.
/// </summary>
/// <param name="send">Sends requests.</param>
/// <param name="time">Clock.</param>
/// <param name="log">Log.</param>
/// <param name="watches">Null on an agent without views.</param>
public sealed class ResponseCache(DatacenterCall send, TimeProvider time, ILogger log, ITopicSource? watches = null) : IAsyncDisposable
{
    /// <summary>Maximum number of entries. The least recently read one is evicted.</summary>
    public const int MaxEntries = 8192;

    /// <summary>Longest wait of a reader.</summary>
    public static readonly TimeSpan MaxWait = SubscriptionPolicy.Cache.Wait;

    /// <summary>An entry without readers is dropped after this time.</summary>
    public static readonly TimeSpan IdleTime = TimeSpan.FromHours(72);

    private readonly Lock _gate = new();
    private readonly Dictionary<(string Target, string Token), CacheEntry> _entries = [];
    private readonly SubscriptionHub _hub = new(send, time, watches);
    private ITimer? _sweeps;

    /// <summary>Most memory for all entries with their targets and tokens. Those without readers are evicted.</summary>
    public long MaxBytes { get; init; } = 64 * 1024 * 1024;

    /// <summary>Counts that memory, and may leave less of it.</summary>
    public MemoryLedger Ledger { get; init; } = MemoryLedger.OfProcess;

    /// <summary>Number of entries.</summary>
    public int Count
    {
        get
        {
            lock (_gate)
                return _entries.Count;
        }
    }

    /// <summary>Requires the lock.</summary>
    private MemoryAccount Account => field ??= new(Ledger, AccountKind.Answers, Trim) { CeilingBytes = MaxBytes };

    /// <summary>Returns the value of a topic, or why there is none. With an index, it waits for a value with a higher one.</summary>
    /// <param name="topic">The topic. The cache has its own policy.</param>
    /// <param name="token">The token whose permissions apply. Tokens never share an entry.</param>
    /// <param name="index">The index that the reader knows; 0 for none.</param>
    /// <param name="wait">Maximum wait for a higher index.</param>
    /// <param name="cancellation">Ends the wait.</param>
    /// <exception cref="TooManyWaitersException">The cache is full, and all entries have readers.</exception>
    public async ValueTask<CachedRead<T>> ReadAsync<T>(
        Topic<T> topic, string token, long index, TimeSpan wait, CancellationToken cancellation) where T : class
    {
        CacheEntry? entry;
        bool isCached;
        lock (_gate)
        {
            ObjectDisposedException.ThrowIf(_hub.Duties.Stopping.IsCancellationRequested, this);
            if (!_entries.TryGetValue((topic.Key, token), out entry))
                entry = Add(topic, token);
            isCached = entry.HasValue;
            entry.BeginRead();
        }

        try
        {
            DatacenterAnswer response = await entry.ReadAsync(index, wait, cancellation).ConfigureAwait(false);
            return new(response.As(topic.FromBody!), isCached, entry.Age);
        }
        finally
        {
            lock (_gate)
            {
                entry.EndRead();
                Trim(Account.RoomBytes);
            }
        }
    }

    /// <summary>Ends all subscriptions, and gives waiting readers an error.</summary>
    public ValueTask DisposeAsync()
    {
        lock (_gate)
        {
            foreach (CacheEntry entry in _entries.Values)
                entry.Set(DatacenterAnswer.Failed("agent is shutting down"), staleSince: null);
            return _hub.DisposeAsync();
        }
    }

    /// <summary>Requires the lock, which also keeps the first change waiting until the entry is whole.</summary>
    private CacheEntry Add<T>(Topic<T> topic, string token) where T : class
    {
        if (_entries.Count >= MaxEntries && !TryEvict())
            throw new TooManyWaitersException();
        var entry = new CacheEntry((topic.Key, token), time);
        Topic<T> cached = topic with { Policy = SubscriptionPolicy.Cache, Sharing = Sharing.None, Lingers = false };
        entry.Subscriber = _hub.Subscribe(cached, token, () => OnChange<T>(entry));
        _sweeps ??= _hub.Duties.Timer("agent cache", DropIdle).Every(MaxWait);
        return _entries[entry.Key] = entry;
    }

    private void OnChange<T>(CacheEntry entry) where T : class
    {
        lock (_gate)
        {
            if (_entries.GetValueOrDefault(entry.Key) != entry || _hub.Duties.Stopping.IsCancellationRequested)
                return;
            var subscriber = (Subscriber<T>)entry.Subscriber!;
            bool wasStale = subscriber.Taken.StaleSince is not null;
            SubscriptionState<T> state = subscriber.Take();
            if (state.Match(unknown: null, current: static value => value, stale: static value => value, refused: null) is not { } value)
            {
                Remove(entry);
                entry.Set(new DatacenterAnswer<T>(state.Failure!), staleSince: null);
                return;
            }

            if (state.Failure is { } failure && !wasStale)
                DatacenterLog.NotRefreshed(log, entry.Key.Target, failure.Status, failure.Text);
            // The request under way has a copy of target and token.
            long bytes = (2L * sizeof(char) * (entry.Key.Target.Length + entry.Key.Token.Length)) + subscriber.Bytes;
            Account.Add(bytes - entry.Bytes);
            entry.Bytes = bytes;
            entry.Set(new DatacenterAnswer<T>(value, state.Index), state.StaleSince);
            Trim(Account.RoomBytes);
        }
    }

    /// <summary>Drops the least recently read entry. False if all have readers.</summary>
    private bool TryEvict()
    {
        if (_entries.Values.Where(static entry => !entry.IsRead).MinBy(static entry => entry.LastRead) is not { } oldest)
            return false;
        Remove(oldest);
        return true;
    }

    private void Trim(long roomBytes)
    {
        lock (_gate)
        {
            while (Account.Bytes > roomBytes && TryEvict())
            {
            }
        }
    }

    private void DropIdle()
    {
        lock (_gate)
        {
            foreach (CacheEntry entry in _entries.Values)
            {
                if (!entry.IsRead && time.GetElapsedTime(entry.LastRead) >= IdleTime)
                    Remove(entry);
            }
        }
    }

    private void Remove(CacheEntry entry)
    {
        _entries.Remove(entry.Key);
        entry.Subscriber!.Dispose();
        Account.Add(-entry.Bytes);
    }
}
