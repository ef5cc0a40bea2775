namespace Praetor.Core.Background;

/// <summary>
/// Grants the rounds of a loop that events wake, so that it cannot spin: neither on an event that is always there, nor after its
/// cancellation. A burst passes at once, and then the loop gets 200 rounds a second. For one loop.
/// </summary>
public sealed class LoopPace(TimeProvider time, CancellationToken cancellation)
{
    private const int BurstRounds = 1000;

    private static readonly TimeSpan s_pause = TimeSpan.FromMilliseconds(5);

    private long _lastRound = time.GetTimestamp();
    private double _freeRounds = BurstRounds;

    /// <summary>Returns true when the next round may begin.</summary>
    /// <exception cref="OperationCanceledException">The loop is to end.</exception>
    public async ValueTask<bool> NextRoundAsync()
    {
        cancellation.ThrowIfCancellationRequested();
        long now = time.GetTimestamp();
        _freeRounds = Math.Min(BurstRounds, _freeRounds + (time.GetElapsedTime(_lastRound, now) / s_pause)) - 1;
        _lastRound = now;
        if (_freeRounds < 0)
            await time.Delay(s_pause, cancellation).ConfigureAwait(false);
        return true;
    }
}
