namespace Praetor.Tests.Support;

/// <summary>A clock that moves only when a test moves it; timers fire on the moving thread, in order of their due time.</summary>
public sealed class ManualTime : TimeProvider
{
    private readonly Lock _gate = new();
    private readonly List<ManualTimer> _timers = [];
    private TimeSpan _now = TimeSpan.FromDays(1);
    private TimeSpan _steps;

    public override long TimestampFrequency => TimeSpan.TicksPerSecond;

    public override long GetTimestamp()
    {
        lock (_gate)
            return _now.Ticks;
    }

    public override DateTimeOffset GetUtcNow()
    {
        lock (_gate)
            return new DateTimeOffset(2026, 1, 1, 0, 0, 0, TimeSpan.Zero) + _now + _steps;
    }

    /// <summary>How often a timer has fired.</summary>
    public int Firings { get; private set; }

    /// <summary>Timers that are set to fire.</summary>
    public int ActiveTimers => TimesLeft.Length;

    /// <summary>The time until each of these fires.</summary>
    public TimeSpan[] TimesLeft
    {
        get
        {
            lock (_gate)
                return [.. _timers.Where(static timer => timer.Due is not null).Select(timer => timer.Due!.Value - _now)];
        }
    }

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
    {
        var timer = new ManualTimer(this, () => callback(state));
        lock (_gate)
            _timers.Add(timer);
        timer.Change(dueTime, period);
        return timer;
    }

    /// <summary>Sets the time of day back or forward, as an operator or NTP does. No time passes.</summary>
    public void StepWallClock(TimeSpan by)
    {
        lock (_gate)
            _steps += by;
    }

    /// <summary>Moves the clock, firing every timer on its way.</summary>
    public void Advance(TimeSpan by)
    {
        TimeSpan target;
        lock (_gate)
            target = _now + by;
        while (true)
        {
            ManualTimer? next;
            lock (_gate)
            {
                next = _timers.Where(timer => timer.Due is { } due && due <= target).MinBy(timer => timer.Due);
                if (next is null)
                {
                    _now = target;
                    return;
                }

                if (next.Due!.Value > _now)
                    _now = next.Due.Value;
                next.Due = next.Period is { } period ? _now + period : null;
                Firings++;
            }

            next.Fire();
        }
    }

    private sealed class ManualTimer(ManualTime time, Action fire) : ITimer
    {
        public TimeSpan? Due { get; set; }

        public TimeSpan? Period { get; private set; }

        public void Fire() => fire();

        public bool Change(TimeSpan dueTime, TimeSpan period)
        {
            lock (time._gate)
            {
                Due = dueTime == Timeout.InfiniteTimeSpan ? null : time._now + dueTime;
                Period = period == Timeout.InfiniteTimeSpan || period == TimeSpan.Zero ? null : period;
                return true;
            }
        }

        public void Dispose()
        {
            lock (time._gate)
                time._timers.Remove(this);
        }

        public ValueTask DisposeAsync()
        {
            Dispose();
            return ValueTask.CompletedTask;
        }
    }
}
