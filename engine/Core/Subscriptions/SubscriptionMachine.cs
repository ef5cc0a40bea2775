namespace Praetor.Core.Subscriptions;

/// <summary>Where a subscription gets its value from. It has one source at a time, so that an older one cannot undo a newer one.</summary>
public enum SubscriptionSource
{
    /// <summary>A watch is being opened.</summary>
    None,

    /// <summary>A watch on the local state of a server, or on the view of a client agent.</summary>
    Watch,

    /// <summary>Requests to the HTTP API, while there is no watch.</summary>
    Requests,
}

/// <summary>
/// Decides the state of one subscribed value, its source, and when the next attempt is due. The shell reports each event with the time
/// of a steady clock, and runs the <see cref="Source"/>. A random number is at least 0 and less than 1. A watch is current if a leader
/// stands behind it. Not thread-safe, but any thread may read <see cref="State"/>.
/// </summary>
/// <param name="policy">Timing, and what a refusal does.</param>
/// <param name="areEqual">Tells whether a value is no change. The default is <see cref="object.Equals(object)"/>.</param>
public sealed class SubscriptionMachine<T>(SubscriptionPolicy policy, Func<T, T, bool>? areEqual = null) where T : class
{
    private volatile SubscriptionState<T> _state = SubscriptionState<T>.Pending;
    private int _failedOpens;
    private int _failedRequests;
    private long _requestIndex;
    private TimeSpan _openedAt;
    private TimeSpan _requestedAt;

    /// <summary>When the first attempt since the last current value began, or its watch ended.</summary>
    private TimeSpan? _unconfirmedSince;

    /// <summary>True if the value or the refusal has come with a response.</summary>
    private bool _isFromResponse;
    private bool _hasResponseWhileOpening;

    /// <summary>The same object for as long as nothing changes.</summary>
    public SubscriptionState<T> State => _state;

    /// <summary>The source that the shell must run, and the only one whose results count.</summary>
    public SubscriptionSource Source { get; private set; }

    /// <summary>True from a refusal until the next value, even if the policy has kept a cached one.</summary>
    public bool WasRefused { get; private set; }

    /// <summary>The shell begins to open a watch. Requests go on meanwhile.</summary>
    public void OnOpening() => _hasResponseWhileOpening = false;

    /// <summary>A watch has opened. The shell reads it only if it is the <see cref="Source"/> afterwards.</summary>
    public void OnOpened(bool isCurrent, TimeSpan now)
    {
        // Without a leader, a watch may be older than a response from another server.
        if (!isCurrent && (!policy.UsesStaleWatch || _isFromResponse))
        {
            OnNoWatch();
            return;
        }

        // A watch may lack writes from after its opening began, which a response may have had. It is then opened again, without requests.
        Source = _hasResponseWhileOpening ? SubscriptionSource.None : SubscriptionSource.Watch;
        _openedAt = now;
        _failedOpens = 0;
        _failedRequests = 0;
        _requestIndex = 0;
    }

    /// <summary>No watch can be had. Requests then tell whether that is a refusal or an outage.</summary>
    public void OnNoWatch()
    {
        Source = SubscriptionSource.Requests;
        _failedOpens++;
    }

    /// <summary>Takes the value that the watch has now, or why it has none. Returns false if the shell must close it.</summary>
    public bool OnWatch(T? value, DatacenterFailure? failure, long index, bool isCurrent, TimeSpan now)
    {
        if (!isCurrent && !policy.UsesStaleWatch)
        {
            OnNoWatch();
            return false;
        }

        _isFromResponse = false;
        Set(value, failure ?? (isCurrent ? null : DatacenterFailure.NoLeader), index, now);
        return true;
    }

    /// <summary>The watch is closed, or was not used. Returns the pause before the next one is opened.</summary>
    public TimeSpan OnClosed(TimeSpan now, double random)
    {
        if (Source == SubscriptionSource.Requests)
            return policy.Reopen.After(_failedOpens, random);
        // Watches that end at once must not take a core.
        TimeSpan shortest = SubscriptionPolicy.ProxyConfig.Reopen.First;
        bool wasShort = Source == SubscriptionSource.Watch && now - _openedAt < shortest;
        Source = SubscriptionSource.None;
        _unconfirmedSince ??= now;
        return wasShort ? shortest : TimeSpan.Zero;
    }

    /// <summary>The shell sends a request. Returns the index that it blocks at, or 0 if it must not block.</summary>
    public long OnRequest(TimeSpan now)
    {
        _requestedAt = now;
        _unconfirmedSince ??= now;
        return policy.Wait > TimeSpan.Zero ? _requestIndex : 0;
    }

    /// <summary>Takes the value or the failure of that request, unless a watch has opened since. Returns the pause.</summary>
    public TimeSpan OnResponse(T? value, DatacenterFailure? failure, long index, TimeSpan now, double random)
    {
        if (Source != SubscriptionSource.Requests)
            return TimeSpan.Zero;
        SubscriptionState<T> before = _state;
        Set(value, failure, index, now);
        bool isVerdict = failure is null || policy.IsRefusal(failure);
        _isFromResponse |= isVerdict;
        _hasResponseWhileOpening |= isVerdict;
        if (failure is not null)
        {
            _requestIndex = 0;
            return policy.Retry.After(++_failedRequests, random);
        }

        // A server that does not block must not get one request after the other.
        bool isSame = ReferenceEquals(before.Value, _state.Value) && index <= _requestIndex;
        bool hasNotBlocked = policy.Wait > TimeSpan.Zero && isSame && now - _requestedAt < policy.Retry.First;
        _requestIndex = index;
        _failedRequests = 0;
        return hasNotBlocked ? policy.Retry.After(1, random) : policy.RequestPause;
    }

    /// <summary>Takes a computed value, a failure or both. Without a value, the cached one stays unless it is refused.</summary>
    public void Set(T? value, DatacenterFailure? failure, long index, TimeSpan now)
    {
        SubscriptionState<T> before = _state;
        bool isRefusal = failure is not null && policy.IsRefusal(failure);
        WasRefused = isRefusal || (WasRefused && value is null);
        DatacenterFailure? refusal = value is null ? before.Refusal : null;
        index = value is not null && policy.TracksIndex ? index : before.Index;
        if (value is null || (before.Value is { } cached && (areEqual?.Invoke(cached, value) ?? cached.Equals(value))))
            value = before.Value;
        if (failure is null)
            _unconfirmedSince = null;
        if (isRefusal && (value is null || !policy.KeepsAfterRefusal))
        {
            value = null;
            refusal = failure;
        }

        if (ReferenceEquals(value, before.Value) && failure == before.Failure && index == before.Index)
            return;
        TimeSpan? staleSince = failure is null || value is null ? null : before.StaleSince ?? _unconfirmedSince ?? now;
        _state = new(value) { Failure = failure, Refusal = refusal, StaleSince = staleSince, Index = index };
    }
}
