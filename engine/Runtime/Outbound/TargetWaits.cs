namespace Praetor.Runtime.Outbound;

/// <summary>How a wait for a target has ended.</summary>
public enum WaitEnd
{
    /// <summary>The caller has gone, which says nothing about the target.</summary>
    Abandoned,

    /// <summary>The target has answered, with whatever content.</summary>
    Answered,

    /// <summary>It could not be reached, or has not answered in time.</summary>
    Failed,
}

/// <summary>
/// Counts the calls that wait for one target, and tells a dead target from a busy one: a busy one still answers some. Thread-safe.
/// </summary>
public sealed class TargetWaits(TimeProvider time)
{
    /// <summary>The calls that may wait for a target that has just fallen silent.</summary>
    public const int MaxWhileSilent = 1024;

    /// <summary>The calls that may wait for a dead target. They find out when it is back.</summary>
    public const int MaxWhileDead = 64;

    /// <summary>A target is dead when so many calls have failed that began after its last answer.</summary>
    private const int FailuresOfDead = 3;

    private static readonly TimeSpan s_silence = TimeSpan.FromMilliseconds(500);

    /// <summary>How long a target counts as dead after its last call.</summary>
    private static readonly TimeSpan s_remembered = TimeSpan.FromMinutes(1);

    private readonly Lock _gate = new();
    private int _count;
    private int _failures;
    private long _answers;
    private long _endedAt;

    /// <summary>When the first call after the last answer began.</summary>
    private long? _silentSince;

    /// <summary>The calls that wait now.</summary>
    public int Count => Volatile.Read(ref _count);

    /// <summary>True until the next answer, or until a minute has passed without a call.</summary>
    public bool IsDead
    {
        get
        {
            lock (_gate)
                return _failures >= FailuresOfDead && time.GetElapsedTime(_endedAt) < s_remembered;
        }
    }

    /// <summary>True if the target answers nothing, and enough calls wait for it. Never true for one that is only busy.</summary>
    public bool IsClogged
    {
        get
        {
            lock (_gate)
            {
                return _count >= (_failures >= FailuresOfDead ? MaxWhileDead : MaxWhileSilent)
                    && _silentSince is { } since && time.GetElapsedTime(since) >= s_silence;
            }
        }
    }

    /// <summary>Counts a call. Returns the mark for <see cref="End"/>.</summary>
    public long Begin()
    {
        lock (_gate)
        {
            // A target without calls was not silent.
            if (_silentSince is null || (_count == 0 && time.GetElapsedTime(_endedAt) >= s_silence))
                _silentSince = time.GetTimestamp();
            _count++;
            return _answers;
        }
    }

    /// <summary>Ends the call with a mark.</summary>
    public void End(long mark, WaitEnd end)
    {
        lock (_gate)
        {
            _count--;
            _endedAt = time.GetTimestamp();
            if (end == WaitEnd.Answered)
            {
                _answers++;
                _failures = 0;
                _silentSince = null;
            }
            else if (end == WaitEnd.Failed && mark == _answers && _failures < FailuresOfDead)
            {
                _failures++;
            }
        }
    }
}
