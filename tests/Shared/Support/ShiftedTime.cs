namespace Praetor.Tests.Support;

/// <summary>The clock of the system, and a time of day that a test can move forward. Timers do not notice.</summary>
public sealed class ShiftedTime : TimeProvider
{
    private long _ticks;

    public override DateTimeOffset GetUtcNow() => base.GetUtcNow().AddTicks(Volatile.Read(ref _ticks));

    /// <summary>Moves the time of day.</summary>
    public void Advance(TimeSpan by) => Interlocked.Add(ref _ticks, by.Ticks);
}
