using Microsoft.IdentityModel.JsonWebTokens;
using Praetor.Core.Background;

namespace Praetor.Api.Jwt;

/// <summary>
/// Caches the published keys of a provider. A token whose key is cached never waits: a timer refreshes the keys in the background, and
/// they stay while the provider does not answer. Other tokens share one request, and the time between two requests has a minimum, so
/// that invalid tokens cannot flood the provider. Thread-safe.
/// </summary>
internal sealed class KeyCache(TimeProvider time, Func<Task<VerificationKeys>> fetch, TimeSpan? maxAge = null)
{
    /// <summary>Time between two refreshes, unless another is given. A withdrawn key is valid for this long.</summary>
    internal static readonly TimeSpan MaxAge = TimeSpan.FromMinutes(15);

    /// <summary>Keys that no token has needed for this long are dropped, which ends the requests for a deleted provider.</summary>
    internal static readonly TimeSpan MaxIdle = TimeSpan.FromDays(1);

    /// <summary>Minimum time between two requests.</summary>
    internal static readonly TimeSpan Pause = TimeSpan.FromSeconds(10);

    /// <summary>Time until a failed refresh is repeated.</summary>
    internal static readonly TimeSpan RetryAfter = TimeSpan.FromMinutes(1);

    private static readonly TimeSpan s_longestAge = TimeSpan.FromHours(1);

    private readonly TimeSpan _maxAge = TimeSpan.FromTicks(Math.Clamp((maxAge ?? MaxAge).Ticks, Pause.Ticks, s_longestAge.Ticks));
    private readonly Lock _gate = new();
    private volatile VerificationKeys? _keys;
    private volatile bool _isUsed;
    private volatile string _error = "the keys are not available";
    private Task? _fetching;
    private ITimer? _timer;
    private long? _triedAt;
    private long _usedAt;
    private bool _isStopped;

    /// <summary>Returns the cached keys without waiting; null if there are none.</summary>
    public VerificationKeys? GetCached()
    {
        // Every request of a proxy comes here. Reading first keeps the cache line shared between the cores.
        if (!_isUsed)
            _isUsed = true;
        return _keys;
    }

    /// <summary>Returns the keys. Waits for the provider only if none are cached, or if the cached ones are insufficient.</summary>
    /// <param name="insufficient">Keys without a match for the token, or null. They are returned again if there are no newer ones.</param>
    /// <param name="cancellation">Ends the wait. The request continues, because other tokens wait for the same keys.</param>
    /// <exception cref="AuthRefusedException">No keys are available.</exception>
    public async Task<VerificationKeys> GetAsync(VerificationKeys? insufficient, CancellationToken cancellation)
    {
        if (GetCached() is { } keys && keys != insufficient)
            return keys;
        await FetchAsync(Pause).WaitAsync(cancellation).ConfigureAwait(false);
        return _keys ?? throw new AuthRefusedException(_error);
    }

    /// <summary>Returns the keys of which one has signed a token; null if none has.</summary>
    /// <exception cref="AuthRefusedException">No keys are available.</exception>
    public async Task<VerificationKeys?> FindSignerAsync(JsonWebToken token, CancellationToken cancellation)
    {
        VerificationKeys keys = await GetAsync(null, cancellation).ConfigureAwait(false);
        if (await keys.HaveSignedAsync(token).ConfigureAwait(false))
            return keys;
        // The provider may have published a new key in the meantime.
        VerificationKeys newer = await GetAsync(keys, cancellation).ConfigureAwait(false);
        return newer != keys && await newer.HaveSignedAsync(token).ConfigureAwait(false) ? newer : null;
    }

    /// <summary>Ends the refreshes in the background.</summary>
    public void Stop()
    {
        lock (_gate)
        {
            _isStopped = true;
            _timer?.Dispose();
        }
    }

    /// <summary>Returns the request under way. Without one it starts one, unless the last has ended less than a pause ago.</summary>
    private Task FetchAsync(TimeSpan pause)
    {
        Task<Task> start;
        Task fetching;
        lock (_gate)
        {
            if (_fetching is not null)
                return _fetching;
            if (_triedAt is { } tried && time.GetElapsedTime(tried) < pause)
                return Task.CompletedTask;
            start = new Task<Task>(FetchNowAsync);
            fetching = _fetching = start.Unwrap();
        }

        start.RunSynchronously(TaskScheduler.Default);
        return fetching;
    }

    private async Task FetchNowAsync()
    {
        VerificationKeys? fetched = null;
        try
        {
            fetched = await fetch().ConfigureAwait(false);
        }
        catch (AuthRefusedException failed)
        {
            _error = failed.Message;
        }
        finally
        {
            lock (_gate)
            {
                (_fetching, _triedAt) = (null, time.GetTimestamp());
                TimeSpan next = fetched is not null || _maxAge < RetryAfter ? _maxAge : RetryAfter;
                _timer?.Dispose();
                // The reference is weak, so that the timer also ends with a cache that is dropped without a stop.
                if ((fetched ?? _keys) is not null && !_isStopped)
                    _timer = new DutyTimer(time, "keys of an auth method", RefreshOf(new(this))).After(next);
                _keys = fetched ?? _keys;
            }
        }
    }

    private static Action RefreshOf(WeakReference<KeyCache> weak) => () =>
    {
        if (weak.TryGetTarget(out KeyCache? cache))
            cache.Refresh();
    };

    private void Refresh()
    {
        lock (_gate)
        {
            if (_isUsed)
            {
                (_isUsed, _usedAt) = (false, time.GetTimestamp());
            }
            else if (time.GetElapsedTime(_usedAt) >= MaxIdle)
            {
                _keys = null;
                return;
            }
        }

        Duties.OfProcess.Track("keys of an auth method", FetchAsync(TimeSpan.Zero));
    }
}
