using Praetor.Core;
using Praetor.Core.Background;
using Praetor.Core.Codec;
using Praetor.Runtime.Datacenters;

namespace Praetor.Runtime.Mesh.Local;

/// <summary>
/// Keeps one certificate valid, as its <see cref="RenewalPlan{T}"/> says: that of a service, a proxy, a client agent or a server. One
/// attempt runs at a time, and only <see cref="Pause"/> is called under a lock. Thread-safe.
/// </summary>
/// <param name="times">The schedule.</param>
/// <param name="time">Clock.</param>
/// <param name="stopping">Ends the attempts.</param>
public sealed class CertificateRenewal<T>(RenewalTimes times, TimeProvider time, CancellationToken stopping) : IDisposable, IAsyncDisposable
    where T : class, IRenewable
{
    private const string Duty = "certificate renewal";

    /// <summary>The first pauses are random, and up to a minute long.</summary>
    private readonly DutyState _state = new(Duty, stopping) { Patience = TimeSpan.FromMinutes(2) };

    private readonly Lock _gate = new();
    private readonly RenewalPlan<T> _plan = new(times);
    private TaskCompletionSource<DatacenterFailure?>? _attempt;
    private DutyTimer? _timer;
    private bool _isDisposed;

    /// <summary>Has a new certificate signed. It may throw.</summary>
    public required Func<CancellationToken, Task<DatacenterAnswer<T>>> Sign { get; init; }

    /// <summary>Puts a certificate into use. If it throws, the attempt has failed. Optional.</summary>
    public Action<T>? Use { get; init; }

    /// <summary>Gets the end of each attempt: null, or why it has failed. Optional.</summary>
    public Action<DatacenterFailure?>? Report { get; init; }

    /// <summary>Returns the pause after a number of failed attempts.</summary>
    public Func<int, TimeSpan> Pause { get; init; } = times.AfterFailures;

    /// <summary>Called before each look at the clocks. It may dispose the renewal. Optional.</summary>
    public Action? BeforeLook { get; init; }

    /// <summary>The certificate in use; null without one.</summary>
    public T? Held
    {
        get
        {
            lock (_gate)
                return _plan.Held;
        }
    }

    /// <summary>Takes note of a certificate that is in use, and has come in another way.</summary>
    /// <param name="certificate">The certificate.</param>
    /// <param name="dueIn">The time until its renewal, if that is not the regular one.</param>
    public void Hold(T certificate, TimeSpan? dueIn = null)
    {
        var now = Moment.Of(time);
        var held = new ReceivedCertificate<T>(certificate, now, dueIn is { } delay ? now + delay : times.Regular(certificate, now));
        lock (_gate)
        {
            _plan.Use(held, now);
            _state.Set(null);
            // The pause that follows an attempt must not delay this renewal.
            if (dueIn is not null)
                _plan.EndPause();
            Arm(now);
        }
    }

    /// <summary>Takes note of the key that signs now. A certificate of another key is renewed after the delay.</summary>
    public void Expect(string signingKeyId, TimeSpan delay)
    {
        lock (_gate)
        {
            var now = Moment.Of(time);
            _plan.Expect(signingKeyId, now, delay);
            Arm(now);
        }
    }

    /// <summary>Renews by itself from now on. Until then, only <see cref="RenewIfOverdueAsync"/> does.</summary>
    public void Start()
    {
        lock (_gate)
        {
            if (_isDisposed || _timer is not null)
                return;
            _timer = new DutyTimer(time, Duty, OnTimer);
        }

        Look();
    }

    /// <summary>
    /// For a reader: renews a certificate that is missing, near its end, not yet valid or of another key, unless the last attempt was too
    /// recent. Joins an attempt that runs. Returns null or the failure.
    /// </summary>
    /// <param name="signingKeyId">The key that the reader expects; null for any.</param>
    public Task<DatacenterFailure?> RenewIfOverdueAsync(string? signingKeyId)
    {
        TaskCompletionSource<DatacenterFailure?> attempt;
        lock (_gate)
        {
            var now = Moment.Of(time);
            if (_isDisposed || !_plan.IsOverdue(signingKeyId, now) || (_attempt is null && _plan.IsPaused(now)))
                return Task.FromResult<DatacenterFailure?>(null);
            if (_attempt is not null)
                return _attempt.Task;
            attempt = NewAttempt();
        }

        Duties.OfProcess.Track(Duty, RunAsync(attempt));
        return attempt.Task;
    }

    /// <summary>Begins no further attempt.</summary>
    public void Dispose()
    {
        lock (_gate)
        {
            _isDisposed = true;
            _state.Set(null);
            _timer?.Dispose();
        }
    }

    /// <summary>Also waits for the attempt that runs.</summary>
    public async ValueTask DisposeAsync()
    {
        Dispose();
        if (Volatile.Read(ref _attempt) is { } running)
            await running.Task.ConfigureAwait(false);
    }

    private static DatacenterFailure Misdated(ReceivedCertificate<T> offered, Moment now) => new(
        $"the new certificate is valid from {GoTime.Format(offered.Begin)} to {GoTime.Format(offered.Value.ValidBefore)}, "
        + $"and this host's clock shows {GoTime.Format(now.Wall)}: one of the clocks is wrong");

    private void OnTimer()
    {
        BeforeLook?.Invoke();
        Look();
    }

    private void Look()
    {
        TaskCompletionSource<DatacenterFailure?> attempt;
        lock (_gate)
        {
            if (_isDisposed || _attempt is not null || stopping.IsCancellationRequested)
                return;
            var now = Moment.Of(time);
            // No timer waits for less than a millisecond.
            if (_plan.UntilNext(now).TotalMilliseconds >= 1)
            {
                Arm(now);
                return;
            }

            attempt = NewAttempt();
        }

        Duties.OfProcess.Track(Duty, RunAsync(attempt));
    }

    private TaskCompletionSource<DatacenterFailure?> NewAttempt()
    {
        _timer?.After(Timeout.InfiniteTimeSpan);
        return _attempt = new(TaskCreationOptions.RunContinuationsAsynchronously);
    }

    private void Arm(Moment now)
    {
        if (_attempt is null)
            _timer?.After(TimeSpan.FromTicks(Math.Clamp(_plan.UntilNext(now).Ticks, 0, RenewalTimes.LongestWait.Ticks)));
    }

    private async Task RunAsync(TaskCompletionSource<DatacenterFailure?> attempt)
    {
        DatacenterFailure? failure = null;
        try
        {
            failure = await TryAsync().ConfigureAwait(false);
            if (!stopping.IsCancellationRequested)
                Report?.Invoke(failure);
        }
        finally
        {
            lock (_gate)
            {
                // A limit passes. A refused token has a finding of its own, or belongs to a reader that has gone.
                _state.Set(!_isDisposed && failure is { IsOfToken: false, Rejection: not Rejection.Busy } ? failure.Text : null);
                _attempt = null;
                Arm(Moment.Of(time));
            }

            attempt.SetResult(failure);
        }
    }

    private async Task<DatacenterFailure?> TryAsync()
    {
        DatacenterFailure failure;
        try
        {
            ReceivedCertificate<T>? spare;
            lock (_gate)
                spare = _plan.TakeSpare(Moment.Of(time));
            if (spare is not null)
                return Take(spare);
            DatacenterAnswer<T> answer = await Sign(stopping).ConfigureAwait(false);
            stopping.ThrowIfCancellationRequested();
            if (answer.Value is { } signed)
                return Judge(signed);
            failure = answer.Failure!;
        }
        catch (Exception cause)
        {
            failure = new DatacenterFailure(stopping.IsCancellationRequested ? "agent is shutting down" : cause.Message);
        }

        lock (_gate)
            _plan.Fail(Moment.Of(time), Pause);
        return failure;
    }

    private DatacenterFailure? Judge(T signed)
    {
        var now = Moment.Of(time);
        var offered = new ReceivedCertificate<T>(signed, now, times.Regular(signed, now));
        lock (_gate)
        {
            if (!_plan.Prefers(offered, now))
                return _plan.Decline(offered, now) ? Misdated(offered, now) : null;
        }

        return Take(offered);
    }

    private DatacenterFailure? Take(ReceivedCertificate<T> taken)
    {
        Use?.Invoke(taken.Value);
        lock (_gate)
            _plan.Use(taken, Moment.Of(time));
        return null;
    }
}
