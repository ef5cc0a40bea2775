using Microsoft.Extensions.Logging;
using Praetor.Core.Background;
using Praetor.Core.Memory;
using Praetor.Core.Subscriptions;
using Praetor.Runtime.Datacenters;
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
public sealed class ResponseCache(SubscriptionHub hub, ILogger log) : IDisposable
{
    /// <summary>Maximum number of entries. The least recently read one is evicted.</summary>
    public const int MaxEntries = 8192;

    /// <summary>Longest wait of a reader.</summary>
    public static readonly TimeSpan MaxWait = SubscriptionPolicy.Cache.Wait;

    /// <summary>An entry without readers is dropped after this time.</summary>
    public static readonly TimeSpan IdleTime = TimeSpan.FromHours(72);

    private readonly Lock _gate = new();
    private readonly Dictionary<(string Target, string Token), Entry> _entries = [];
    private ITimer? _sweeps;
    private volatile bool _isDisposed;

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
        Entry entry = BeginRead(topic, token, out bool isCached);
        var subscriber = (Subscriber<T>)entry.Subscriber!;
        TimeSpan begun = hub.Now;
        try
        {
            while (true)
            {
                Task change = entry.Changed.Next;
                SubscriptionState<T> state = subscriber.Latest;
                T? value = ValueOf(state);
                TimeSpan left = value is null ? Timeout.InfiniteTimeSpan : wait - (hub.Now - begun);
                if (_isDisposed || (value is null && !state.IsPending))
                    return new(new(state.Failure ?? new("agent is shutting down")), isCached, TimeSpan.Zero);
                if (value is not null && (index == 0 || state.Index > index || left <= TimeSpan.Zero))
                    return new(new(value, state.Index), isCached, hub.Now - state.StaleSince ?? TimeSpan.Zero);
                Task waited = change.WithinAsync(left, hub.Time, cancellation);
                await waited.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                cancellation.ThrowIfCancellationRequested();
                // Timers count whole milliseconds. Waiting for the rest would spin.
                if (waited.IsFaulted)
                    wait = TimeSpan.Zero;
            }
        }
        finally
        {
            lock (_gate)
            {
                entry.Readers--;
                entry.LastRead = hub.Now;
                // The reader may have seen the state before the cache has. Its next read must not find a failure.
                Update<T>(entry);
            }
        }
    }

    /// <summary>Ends all subscriptions, and gives waiting readers an error.</summary>
    public void Dispose()
    {
        lock (_gate)
        {
            _isDisposed = true;
            _sweeps?.Dispose();
            RemoveAll(static _ => true);
        }
    }

    private static T? ValueOf<T>(SubscriptionState<T> state) where T : class =>
        state.Match(unknown: null, current: static value => value, stale: static value => value, refused: null);

    private Entry BeginRead<T>(Topic<T> topic, string token, out bool isCached) where T : class
    {
        lock (_gate)
        {
            ObjectDisposedException.ThrowIf(_isDisposed, this);
            Entry entry = _entries.GetValueOrDefault((topic.Key, token)) ?? Add(topic, token);
            entry.Readers++;
            isCached = entry.Bytes > 0;
            return entry;
        }
    }

    /// <summary>Requires the lock, which also keeps the first change waiting until the entry is whole.</summary>
    private Entry Add<T>(Topic<T> topic, string token) where T : class
    {
        if (_entries.Count >= MaxEntries && !TryEvict())
            throw new TooManyWaitersException();
        var entry = new Entry((topic.Key, token));
        Topic<T> cached = topic with { Policy = SubscriptionPolicy.Cache, Sharing = Sharing.None };
        entry.Subscriber = hub.Subscribe(cached, token, () => Update<T>(entry));
        _sweeps ??= hub.Duties.Timer("agent cache", () => RemoveAll(each => each.Readers == 0 && hub.Now - each.LastRead >= IdleTime))
            .Every(MaxWait);
        return _entries[entry.Key] = entry;
    }

    /// <summary>Counts the memory of a new state and wakes its readers, or drops an entry that has no value.</summary>
    private void Update<T>(Entry entry) where T : class
    {
        lock (_gate)
        {
            if (entry.Subscriber is Subscriber<T> { HasChanged: true } subscriber && _entries.GetValueOrDefault(entry.Key) == entry)
            {
                bool wasStale = subscriber.Taken.StaleSince is not null;
                SubscriptionState<T> state = subscriber.Take();
                if (state.StaleSince is not null && !wasStale)
                    DatacenterLog.NotRefreshed(log, entry.Key.Target, state.Failure!.Status, state.Failure.Text);
                // The request under way has a copy of target and token.
                long bytes = (2L * sizeof(char) * (entry.Key.Target.Length + entry.Key.Token.Length)) + subscriber.Bytes;
                Account.Add(bytes - entry.Bytes);
                entry.Bytes = bytes;
                entry.Changed.Raise();
                if (ValueOf(state) is null)
                    Remove(entry);
            }

            Trim(Account.RoomBytes);
        }
    }

    /// <summary>Drops the least recently read entry. False if all have readers.</summary>
    private bool TryEvict()
    {
        if (_entries.Values.Where(static entry => entry.Readers == 0).MinBy(static entry => entry.LastRead) is not { } oldest)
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

    private void RemoveAll(Func<Entry, bool> isRemoved)
    {
        lock (_gate)
            _entries.Values.Where(isRemoved).ToList().ForEach(Remove);
    }

    private void Remove(Entry entry)
    {
        _entries.Remove(entry.Key);
        entry.Subscriber!.Dispose();
        entry.Changed.Raise();
        Account.Add(-entry.Bytes);
    }

    /// <summary>The lock of the cache guards it.</summary>
    private sealed class Entry((string Target, string Token) key)
    {
        public (string Target, string Token) Key => key;
        public ChangeSignal Changed { get; } = new();
        public IDisposable? Subscriber { get; set; }
        public long Bytes { get; set; }
        public int Readers { get; set; }
        public TimeSpan LastRead { get; set; }
    }
}
