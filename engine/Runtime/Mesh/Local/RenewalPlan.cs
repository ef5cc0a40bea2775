namespace Praetor.Runtime.Mesh.Local;

/// <summary>
/// Decides which certificate is used, and when the next is asked for (mesh 1.5). One that works is never given up for one that does not.
/// Pure, and not thread-safe.
/// </summary>
internal sealed class RenewalPlan<T>(RenewalTimes times) where T : class, IRenewable
{
    private ReceivedCertificate<T>? _held;

    /// <summary>One that came before its begin. A host whose clock is behind gets no others.</summary>
    private ReceivedCertificate<T>? _spare;
    private string? _signer;
    private Moment? _signerDue;
    private Moment? _pauseEnd;

    /// <summary>Attempts since the last one that brought a fresh certificate.</summary>
    private int _setbacks;
    private bool _hasFailed;

    /// <summary>The certificate in use; null without one.</summary>
    public T? Held => _held?.Value;

    /// <summary>Notes the key that signs now. A certificate of another key is due after the delay.</summary>
    public void Expect(string signer, Moment now, TimeSpan delay)
    {
        if (signer == _signer)
            return;
        _signer = signer;
        _signerDue = now + delay;
        if (_spare?.Value.SigningKeyId != signer)
            _spare = null;
    }

    /// <summary>Returns the time until the next attempt, or until the spare takes over.</summary>
    public TimeSpan UntilNext(Moment now)
    {
        TimeSpan wanted = _held is null || _hasFailed || _held.IsEarly(now) ? TimeSpan.Zero : UntilDue(_held, now);
        return Shorter(Longer(wanted, UntilPauseEnds(now)), UntilSpare(now));
    }

    /// <summary>True if a reader must not get the certificate without an attempt to renew it.</summary>
    /// <param name="signer">The key that the reader expects; null for any.</param>
    /// <param name="now">The time.</param>
    public bool IsOverdue(string? signer, Moment now) =>
        _held is null || !RenewalTimes.IsFresh(_held.Value, now.Wall) || (signer is not null && signer != _held.Value.SigningKeyId);

    /// <summary>True while readers must not cause an attempt.</summary>
    public bool IsPaused(Moment now) => UntilPauseEnds(now) > TimeSpan.Zero && UntilSpare(now) > TimeSpan.Zero;

    /// <summary>Hands out the spare if it has begun, or if the certificate in use ends.</summary>
    public ReceivedCertificate<T>? TakeSpare(Moment now)
    {
        if (_spare is not { } spare || UntilSpare(now).TotalMilliseconds >= 1)
            return null;
        _spare = null;
        return spare.HasEnded(now) ? null : spare;
    }

    /// <summary>True if a new certificate is to replace the one in use.</summary>
    public bool Prefers(ReceivedCertificate<T> offered, Moment now)
    {
        if (_held is null || _held.HasEnded(now) || offered.Works(now))
            return true;
        if (_held.Works(now) || offered.HasEnded(now))
            return false;
        // Neither has begun. Each later one would put the begin off again.
        return offered.Begin < _held.Begin || UntilDue(_held, now) <= TimeSpan.Zero;
    }

    /// <summary>Notes that a certificate is in use now.</summary>
    public void Use(ReceivedCertificate<T> taken, Moment now)
    {
        _held = taken;
        _spare = null;
        _hasFailed = false;
        // A server that lags may still have signed with the key before.
        _signerDue = now + RenewalTimes.Window;
        if (taken.IsEarly(now))
        {
            _pauseEnd = now + times.AfterEarlyOnes(++_setbacks);
            return;
        }

        _setbacks = 0;
        // By a clock far ahead, each new certificate is overdue.
        _pauseEnd = RenewalTimes.IsFresh(taken.Value, now.Wall) ? null : now + RenewalTimes.Window;
    }

    /// <summary>Notes that a certificate was not preferred. Returns true if that counts as a failed renewal.</summary>
    public bool Decline(ReceivedCertificate<T> offered, Moment now)
    {
        bool isEarly = !offered.HasEnded(now);
        if (isEarly && !_held!.Works(now))
        {
            _hasFailed = false;
            _pauseEnd = now + times.AfterEarlyOnes(++_setbacks);
            return false;
        }

        if (isEarly && (_spare is null || offered.Begin < _spare.Begin))
            _spare = offered;
        Fail(now, times.AfterFailures);
        return true;
    }

    /// <summary>Allows the next attempt at once.</summary>
    public void EndPause() => _pauseEnd = null;

    /// <summary>Notes a failed attempt. The pause follows from the number of setbacks.</summary>
    public void Fail(Moment now, Func<int, TimeSpan> pause)
    {
        _hasFailed = true;
        TimeSpan wanted = pause(++_setbacks);
        // Early certificates count as setbacks, too, and would lengthen this pause beyond the correction of the clock.
        _pauseEnd = now + (_held?.IsEarly(now) == true ? Shorter(wanted, times.AfterEarlyOnes(_setbacks)) : wanted);
    }

    private static TimeSpan Shorter(TimeSpan one, TimeSpan other) => one < other ? one : other;

    private static TimeSpan Longer(TimeSpan one, TimeSpan other) => one > other ? one : other;

    private TimeSpan UntilDue(ReceivedCertificate<T> held, Moment now) => _signer is null || _signer == held.Value.SigningKeyId
        ? now.UntilEither(held.Due)
        : Shorter(now.UntilEither(held.Due), now.UntilEither(_signerDue!));

    private TimeSpan UntilPauseEnds(Moment now) => _pauseEnd is null ? TimeSpan.Zero : now.UntilEither(_pauseEnd);

    private TimeSpan UntilSpare(Moment now) =>
        _spare is null ? TimeSpan.MaxValue : Shorter(_spare.Begin - now.Wall, now.UntilEither(_held!.End));
}
