namespace Praetor.Runtime;

/// <summary>
/// Stops a periodic timer while its owner has nothing to time, because each tick wakes several threads. Not thread-safe.
/// </summary>
/// <param name="timer">A timer that is not yet set. Its owner disposes it.</param>
/// <param name="period">Its period.</param>
internal sealed class TickSwitch(ITimer timer, TimeSpan period)
{
    private bool _isOn;

    /// <summary>Starts or stops the timer. One that already runs keeps the time of its next tick.</summary>
    public void Set(bool isOn)
    {
        if (isOn == _isOn)
            return;
        _isOn = isOn;
        timer.Change(isOn ? period : Timeout.InfiniteTimeSpan, period);
    }
}
