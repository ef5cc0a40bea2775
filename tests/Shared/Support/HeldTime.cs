namespace Praetor.Tests.Support;

/// <summary>The system clock, on which no time elapses until a condition holds, or a minute has passed. Timers do not notice.</summary>
internal sealed class HeldTime(Func<bool> isReleased) : TimeProvider
{
    private readonly long _start = System.GetTimestamp();

    public override long GetTimestamp() =>
        isReleased() || System.GetElapsedTime(_start) > TimeSpan.FromMinutes(1) ? base.GetTimestamp() : _start;
}
