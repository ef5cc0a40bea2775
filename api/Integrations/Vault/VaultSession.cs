using Microsoft.Extensions.Logging;
using Praetor.Core;
using Praetor.Core.Background;
using Praetor.Runtime.Mesh;

namespace Praetor.Api.Integrations.Vault;

/// <summary>
/// Requests to Vault with one token, which a timer renews at half of its lease. A login replaces a token that cannot be renewed
/// or that Vault refuses. Thread-safe.
/// </summary>
internal sealed class VaultSession : IDisposable
{
    private static readonly VaultRequest s_renew = new(HttpMethod.Post, "auth/token/renew-self", static _ => { });
    private static readonly VaultRequest s_lookUp = new(HttpMethod.Get, "auth/token/lookup-self");
    private static readonly TimeSpan s_shortestPause = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan s_longestPause = TimeSpan.FromHours(1);
    private static readonly TimeSpan s_retryPause = TimeSpan.FromSeconds(5);
    private static readonly Backoff s_backoff = new(s_shortestPause, TimeSpan.FromMinutes(1));

    /// <summary>Pause after a login that did not cure a 403. Without it, a missing right would cost a login for each request.</summary>
    private static readonly TimeSpan s_loginPause = TimeSpan.FromSeconds(30);

    private readonly DutyState _keeping;
    private readonly Duties _duties;
    private readonly VaultConnection _connection;
    private readonly Func<CancellationToken, Task<VaultLoginRequest>>? _login;
    private readonly Func<bool> _isInForce;
    private readonly TimeProvider _time;
    private readonly ILogger _log;
    private readonly long _start;
    private readonly ITimer _timer;

    /// <summary>Held while the token is replaced or renewed; guards the fields below.</summary>
    private readonly SemaphoreSlim _changing = new(1);
    private volatile Lease _lease;
    private TimeSpan _noLoginBefore;
    private int _failures;
    private string _lastWarning = "";

    /// <summary>Creates the session. The first request logs in, or renews the given token.</summary>
    /// <param name="connection">The connection, which the session owns.</param>
    /// <param name="token">The token of the settings; empty to log in.</param>
    /// <param name="login">Makes the request for a login.</param>
    /// <param name="isInForce">False while other settings are in force. The timer then lets the token expire.</param>
    /// <param name="time">Clock.</param>
    /// <param name="log">Log.</param>
    public VaultSession(
        VaultConnection connection, string token, Func<CancellationToken, Task<VaultLoginRequest>> login, Func<bool> isInForce,
        TimeProvider time, ILogger log)
    {
        _duties = new Duties(time);
        _keeping = _duties.State("Vault token");
        (_connection, _login, _isInForce, _time, _log) = (connection, token.Length > 0 ? null : login, isInForce, time, log);
        _start = time.GetTimestamp();
        _lease = new Lease(token, IsRenewable: token.Length > 0, Length: TimeSpan.Zero, End: TimeSpan.MaxValue, Due: TimeSpan.Zero);
        _timer = _duties.Timer("Vault token", () => _duties.Track("Vault token", KeepAsync()));
    }

    private TimeSpan Now => _time.GetElapsedTime(_start);

    /// <summary>Sends a request and reads its answer; null if the path does not exist.</summary>
    /// <exception cref="AuthorityRefusedException">Vault refuses the request, or cannot be reached.</exception>
    public async Task<VaultAnswer?> SendAsync(VaultRequest request, CancellationToken cancellation)
    {
        string token = await TokenAsync(cancellation).ConfigureAwait(false);
        VaultAnswer answer = await _connection.SendAsync(request, token, cancellation).ConfigureAwait(false);
        if (answer.Status != 403 || _login is null)
            return answer.Checked(request.Path, [token]);
        await ExclusiveAsync(() => ReplaceAsync(token, cancellation), cancellation).ConfigureAwait(false);
        string next = _lease.Token;
        if (next != token)
            answer = await _connection.SendAsync(request, next, cancellation).ConfigureAwait(false);
        if (answer.Status != 403)
            await ExclusiveAsync(AllowLoginAsync, cancellation).ConfigureAwait(false);
        return answer.Checked(request.Path, [token, next]);
    }

    /// <summary>Returns the token, after a renewal or login that is due.</summary>
    public async ValueTask<string> TokenAsync(CancellationToken cancellation)
    {
        if (Now >= _lease.Due)
            await ExclusiveAsync(() => RefreshAsync(cancellation), cancellation).ConfigureAwait(false);
        return _lease.Token;
    }

    /// <summary>Logs in anew, because the role may have other rights now. If that fails, the current token stays.</summary>
    public async Task LogInAgainAsync(CancellationToken cancellation)
    {
        if (_login is null || _lease.Token.Length == 0)
            return;
        try
        {
            await ExclusiveAsync(() => LogInAsync(cancellation), cancellation).ConfigureAwait(false);
        }
        catch (AuthorityRefusedException refused)
        {
            VaultLog.TokenNotKept(_log, refused.Message);
        }
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        _duties.Dispose();
        _connection.Dispose();
    }

    private async Task KeepAsync()
    {
        try
        {
            // Settings that are being put into force may be stored later than the first renewal is due.
            if (!_isInForce())
            {
                _keeping.Set(null);
                _timer.Change(s_retryPause, Timeout.InfiniteTimeSpan);
                return;
            }

            await ExclusiveAsync(() => RefreshAsync(CancellationToken.None), CancellationToken.None).ConfigureAwait(false);
        }
        catch (AuthorityRefusedException)
        {
            // The token has expired, and the login fails. The log has the reason, and the next request tries again.
        }
    }

    private async Task ExclusiveAsync(Func<Task> change, CancellationToken cancellation)
    {
        await _changing.WaitAsync(cancellation).ConfigureAwait(false);
        try
        {
            await change().ConfigureAwait(false);
        }
        finally
        {
            // Without a valid token from a login there is nothing to keep: the next request logs in.
            if (_login is null || (_lease.Token.Length > 0 && Now < _lease.End))
                _timer.Change(Within(_lease.Due - Now, s_longestPause), Timeout.InfiniteTimeSpan);
            _changing.Release();
        }
    }

    /// <summary>Renews the token or logs in, if that is due.</summary>
    /// <exception cref="AuthorityRefusedException">There is no valid token, and the login fails.</exception>
    private async Task RefreshAsync(CancellationToken cancellation)
    {
        if (Now < _lease.Due)
            return;
        try
        {
            if (_login is null)
                await RenewGivenAsync(cancellation).ConfigureAwait(false);
            else if (!await TryRenewLoginAsync(cancellation).ConfigureAwait(false))
                await LogInAsync(cancellation).ConfigureAwait(false);
            _failures = 0;
        }
        catch (AuthorityRefusedException refused) when (_lease.Token.Length > 0)
        {
            Warn(refused.Message);
            TimeSpan left = _lease.End - Now;
            if (left <= TimeSpan.Zero && _login is not null)
                throw;
            TimeSpan pause = s_backoff.After(++_failures);
            _lease = _lease with { Due = Now + (left > TimeSpan.Zero ? Within(left / 2, pause) : pause) };
        }
    }

    private async Task RenewGivenAsync(CancellationToken cancellation)
    {
        (Lease before, TimeSpan asked) = (_lease, Now);
        VaultAnswer answer = await _connection.SendAsync(s_renew, before.Token, cancellation).ConfigureAwait(false);
        if (answer.Status is not (400 or 403))
        {
            _lease = Granted(before.Token, answer.Checked(s_renew.Path, [before.Token]), asked);
            Warn(_lease.IsRenewable ? "" : "Token reaches its maximum TTL; configure another one");
            return;
        }

        // A token that cannot be renewed is fine if it never expires.
        answer = await _connection.SendAsync(s_lookUp, before.Token, cancellation).ConfigureAwait(false);
        _lease = LeaseOf(before.Token, false, answer.Checked(s_lookUp.Path, [before.Token])?.Number("data", "ttl") ?? 0, asked);
        Warn(_lease.End == TimeSpan.MaxValue ? "" : "Token expires and cannot be renewed; configure a periodic one");
    }

    /// <summary>Returns false if a login is needed.</summary>
    private async Task<bool> TryRenewLoginAsync(CancellationToken cancellation)
    {
        (Lease before, TimeSpan asked) = (_lease, Now);
        if (!before.IsRenewable || asked >= before.End)
            return false;
        VaultAnswer answer = await _connection.SendAsync(s_renew, before.Token, cancellation).ConfigureAwait(false);
        if (answer.Status != 200)
            return false;
        _lease = Granted(before.Token, answer, asked);
        Warn("");
        return true;
    }

    private async Task ReplaceAsync(string refused, CancellationToken cancellation)
    {
        if (_lease.Token != refused || Now < _noLoginBefore)
            return;
        _noLoginBefore = Now + s_retryPause;
        await LogInAsync(cancellation).ConfigureAwait(false);
        _noLoginBefore = Now + s_loginPause;
    }

    private Task AllowLoginAsync()
    {
        _noLoginBefore = TimeSpan.Zero;
        return Task.CompletedTask;
    }

    private async Task LogInAsync(CancellationToken cancellation)
    {
        VaultLoginRequest login = await _login!(cancellation).ConfigureAwait(false);
        TimeSpan asked = Now;
        var request = new VaultRequest(HttpMethod.Post, login.Path, login.Write);
        VaultAnswer sent = await _connection.SendAsync(request, "", cancellation).ConfigureAwait(false);
        VaultAnswer answer = sent.Checked(login.Path, login.Secrets)
            ?? throw new AuthorityRefusedException($"Vault has no auth method at {login.Path}");
        if (answer.Text("auth", "client_token") is not { Length: > 0 } token)
            throw new AuthorityRefusedException("Vault gave no token at the login");
        _lease = LeaseOf(token, answer.Flag("auth", "renewable"), answer.Number("auth", "lease_duration"), asked);
        Warn("");
    }

    /// <summary>The lease after a renewal. One that is shorter than before has met the maximum TTL, and cannot be renewed again.</summary>
    private Lease Granted(string token, VaultAnswer? answer, TimeSpan asked)
    {
        Lease next = LeaseOf(token, true, answer?.Number("auth", "lease_duration") ?? 0, asked);
        return next with { IsRenewable = next.Length >= _lease.Length };
    }

    private static Lease LeaseOf(string token, bool isRenewable, long seconds, TimeSpan asked)
    {
        // Vault rounds down, so 0 may also be the last second of a token. Such a token is not left alone for ever.
        if (seconds is <= 0 or > int.MaxValue)
            return new Lease(token, true, TimeSpan.Zero, TimeSpan.MaxValue, asked + s_longestPause);
        TimeSpan length = TimeSpan.FromSeconds(seconds);
        return new Lease(token, isRenewable, length, asked + length, asked + (length / 2));
    }

    private static TimeSpan Within(TimeSpan pause, TimeSpan longest) =>
        pause < s_shortestPause ? s_shortestPause : pause > longest ? longest : pause;

    /// <summary>Logs a problem once; an empty text ends it.</summary>
    private void Warn(string problem)
    {
        if (problem.Length > 0 && problem != _lastWarning)
            VaultLog.TokenNotKept(_log, problem);
        _lastWarning = problem;
        _keeping.Set(problem.Length > 0 ? problem : null);
    }

    /// <summary>A token and its times, counted from the start of the session. Its text contains no secret.</summary>
    private sealed record Lease(string Token, bool IsRenewable, TimeSpan Length, TimeSpan End, TimeSpan Due)
    {
        public override string ToString() => nameof(Lease);
    }
}
