namespace Praetor.Core.Background;

/// <summary>
/// A timer that takes any duration, and reports an exception of its action. A part gets it from <see cref="Duties.Timer"/>. Something
/// short-lived, such as a connection, makes and disposes its own. Thread-safe.
/// </summary>
public sealed class DutyTimer : ITimer
{
    private static readonly TimeSpan s_retryPause = TimeSpan.FromSeconds(1);

    private readonly Lock _gate = new();
    private readonly TimeProvider _time;
    private readonly string _name;
    private readonly Action _action;
    private readonly ITimer _timer;
    private TimeSpan _delay;
    private TimeSpan _period;

    /// <summary>When the delay began. Only kept for one that takes several steps.</summary>
    private long _setAt;
    private bool _isSet;
    private bool _isDisposed;

    /// <summary>Makes a timer that is not yet set.</summary>
    /// <param name="time">Clock of the timer.</param>
    /// <param name="name">See <see cref="DutyFailure.Name"/>.</param>
    /// <param name="action">Runs when the timer is due. If it throws while the timer is not set, it runs again after a second.</param>
    public DutyTimer(TimeProvider time, string name, Action action)
    {
        _time = time;
        _name = name;
        _action = action;
#pragma warning disable RS0030 // This class replaces the banned call.
        _timer = time.CreateTimer(static self => ((DutyTimer)self!).OnDue(), this, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
#pragma warning restore RS0030
    }

    internal Duties? Owner { get; init; }

    internal bool IsVital { get; init; }

    /// <summary>Sets it to run once. Returns this timer.</summary>
    public DutyTimer After(TimeSpan delay)
    {
        Change(delay, Timeout.InfiniteTimeSpan);
        return this;
    }

    /// <summary>Sets it to run at each period, or first after another delay. Returns this timer.</summary>
    public DutyTimer Every(TimeSpan period, TimeSpan? first = null)
    {
        period = Waits.AsPeriod(period);
        Change(first ?? period, period);
        return this;
    }

    /// <inheritdoc/>
    public bool Change(TimeSpan dueTime, TimeSpan period)
    {
        lock (_gate)
        {
            if (_isDisposed)
                return false;
            _delay = dueTime;
            _period = period;
            _isSet = dueTime != Timeout.InfiniteTimeSpan;
            if (dueTime > Waits.LongestStep)
                _setAt = _time.GetTimestamp();
            return _timer.Change(Waits.Clamp(dueTime), Waits.Clamp(period));
        }
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        End();
        _timer.Dispose();
    }

    /// <summary>Ends the timer, and waits for a running action.</summary>
    public ValueTask DisposeAsync() => End() ? _timer.DisposeAsync() : default;

    /// <summary>Returns false if it has ended before.</summary>
    private bool End()
    {
        Owner?.Forget(this);
        lock (_gate)
            return !Interlocked.Exchange(ref _isDisposed, true);
    }

    private void OnDue()
    {
        if (!HasDelayPassed() || Owner?.TryEnter() == false)
            return;
        try
        {
            _action();
        }
        catch (Exception cause) when (!IsVital && (Owner?.Receiver ?? Duties.ProcessReceiver) is { } report)
        {
            RetryUnlessSet();
            report(new DutyFailure(_name, cause, DutyOutcome.Dropped));
        }
        finally
        {
            Owner?.Exit();
        }
    }

    /// <summary>Also sets the next step of a delay or period that is too long for the runtime.</summary>
    private bool HasDelayPassed()
    {
        lock (_gate)
        {
            if (_delay > Waits.LongestStep && _delay - _time.GetElapsedTime(_setAt) is { Ticks: > 0 } left)
            {
                Change(left, _period);
                return false;
            }

            _isSet = _period > TimeSpan.Zero;
            if (_period > Waits.LongestStep)
                Change(_period, _period);
            return true;
        }
    }

    /// <summary>Sets the timer again. An action that does so itself may have failed before that, and would never run again.</summary>
    private void RetryUnlessSet()
    {
        lock (_gate)
        {
            if (!_isSet)
                After(s_retryPause);
        }
    }
}
