namespace Praetor.Core.Background;

/// <summary>
/// Tells from the last three failures of a duty whether it keeps failing. A duty does not report its successes, so it counts as
/// recovered when the next failure is overdue. Pure.
/// </summary>
public sealed class FailureTimes
{
    /// <summary>Failures that follow each other more closely count as one, such as those of many connections that break together.</summary>
    private const long BurstMs = 900;

    /// <summary>Three failures that are spread over more than this are unrelated.</summary>
    private const long WindowMs = 15 * 60_000;

    private const long SlackMs = 5000;
    private const long Never = long.MinValue / 2;

    private long _firstMs = Never;
    private long _secondMs = Never;
    private long _lastMs = Never;

    /// <summary>Notes a failure.</summary>
    public void Add(long nowMs)
    {
        if (nowMs - _lastMs < BurstMs)
            return;
        _firstMs = _secondMs;
        _secondMs = _lastMs;
        _lastMs = nowMs;
    }

    /// <summary>True from the third failure on, until twice the last pause has passed without one: a backoff doubles its pauses.</summary>
    public bool KeepsFailing(long nowMs) =>
        _lastMs - _firstMs <= WindowMs && nowMs - _lastMs <= (2 * (_lastMs - _secondMs)) + SlackMs;
}
