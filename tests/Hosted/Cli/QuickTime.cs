namespace Praetor.Tests.Cli;

/// <summary>
/// A clock for a command that polls in vain until it gives up. Elapsed time runs faster, and short pauses end sooner. Longer timers keep
/// their real length, because they are the deadlines of requests.
/// </summary>
/// <param name="factor">How many times faster it runs.</param>
internal sealed class QuickTime(int factor) : TimeProvider
{
    private static readonly TimeSpan s_longestPause = TimeSpan.FromMilliseconds(500);

    public override long TimestampFrequency => base.TimestampFrequency / factor;

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
    {
        bool isPause = dueTime > TimeSpan.Zero && dueTime <= s_longestPause;
        return base.CreateTimer(callback, state, isPause ? dueTime / factor : dueTime, period);
    }
}
