using Microsoft.IdentityModel.JsonWebTokens;

namespace Praetor.Api.AuthMethods;

/// <summary>
/// Caches the published keys of a provider. It fetches them again when they are old, or when no key matches a token. Concurrent logins share one request, and the time between two
/// requests has a minimum, so that invalid tokens cannot flood the provider. Thread-safe.
/// </summary>
#pragma warning disable CA1001 // SemaphoreSlim holds no handle unless AvailableWaitHandle is used.
internal sealed class KeyCache(TimeProvider time, Func<Task<VerificationKeys>> fetch, TimeSpan? maxAge = null)
#pragma warning restore CA1001
{
    /// <summary>Maximum age while the provider answers, unless another is given. A withdrawn key is valid for this long.</summary>
    internal static readonly TimeSpan MaxAge = TimeSpan.FromMinutes(15);

    /// <summary>Maximum age while the provider does not answer.</summary>
    internal static readonly TimeSpan MaxAgeWithoutAnswer = TimeSpan.FromHours(1);

    /// <summary>Minimum time between two requests.</summary>
    internal static readonly TimeSpan Pause = TimeSpan.FromSeconds(10);

    private readonly SemaphoreSlim _turn = new(1);
    private VerificationKeys? _keys;
    private string _error = "";
    private long? _fetched;
    private long? _tried;

    /// <summary>Returns the keys.</summary>
    /// <param name="insufficient">Keys without a match for the token; null for the first call. They are returned again if there are no newer ones.</param>
    /// <param name="cancellation">Ends the wait for concurrent requests.</param>
    /// <exception cref="LoginRefusedException">No keys are available.</exception>
    public async Task<VerificationKeys> GetAsync(VerificationKeys? insufficient, CancellationToken cancellation)
    {
        await _turn.WaitAsync(cancellation).ConfigureAwait(false);
        try
        {
            bool isWanted = _keys is null || _keys == insufficient || IsOver(_fetched, maxAge ?? MaxAge) || IsOver(_fetched, MaxAgeWithoutAnswer);
            if (isWanted && IsOver(_tried, Pause))
                await FetchAsync().ConfigureAwait(false);
            return _keys is not null && !IsOver(_fetched, MaxAgeWithoutAnswer) ? _keys : throw new LoginRefusedException(_error);
        }
        finally
        {
            _turn.Release();
        }
    }

    /// <summary>Returns the keys of which one has signed a token; null if none has.</summary>
    /// <exception cref="LoginRefusedException">No keys are available.</exception>
    public async Task<VerificationKeys?> FindSignerAsync(JsonWebToken token, CancellationToken cancellation)
    {
        VerificationKeys keys = await GetAsync(null, cancellation).ConfigureAwait(false);
        if (await keys.HaveSignedAsync(token).ConfigureAwait(false))
            return keys;
        // The provider may have published a new key in the meantime.
        VerificationKeys newer = await GetAsync(keys, cancellation).ConfigureAwait(false);
        return newer != keys && await newer.HaveSignedAsync(token).ConfigureAwait(false) ? newer : null;
    }

    /// <summary>Continues if the caller is cancelled, because other logins wait for the same keys.</summary>
    private async Task FetchAsync()
    {
        try
        {
            _keys = await fetch().ConfigureAwait(false);
            _fetched = time.GetTimestamp();
        }
        catch (LoginRefusedException failed)
        {
            _error = failed.Message;
        }

        _tried = time.GetTimestamp();
    }

    private bool IsOver(long? since, TimeSpan limit) => since is not { } start || time.GetElapsedTime(start) >= limit;
}
