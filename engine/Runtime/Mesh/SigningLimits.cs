using Praetor.Core.Background;
using Praetor.Core.Mesh.Identities;

namespace Praetor.Runtime.Mesh;

/// <summary>Limits how many certificates a server signs: after a change of the root, all agents ask at once (mesh 1.2). Thread-safe.</summary>
/// <param name="time">Clock.</param>
internal sealed class SigningLimits(TimeProvider time)
{
    private static readonly TimeSpan s_patience = TimeSpan.FromMilliseconds(500);

    private readonly Lock _gate = new();
    private readonly ChangeSignal _finished = new();
    private long _nextTurn;
    private long _running;

    /// <summary>Waits for a turn, at most half a second, and signs.</summary>
    /// <exception cref="SigningRefusedException">There is no turn in time.</exception>
    public async Task<T> SignAsync<T>(AuthoritySettings settings, Func<Task<T>> sign, CancellationToken cancellation)
    {
        if (settings.MaxPerSecond > 0)
        {
            await time.Delay(NextTurn(settings.MaxPerSecond), cancellation).ConfigureAwait(false);
            return await sign().ConfigureAwait(false);
        }

        if (settings.MaxConcurrent <= 0)
            return await sign().ConfigureAwait(false);
        await EnterAsync(settings.MaxConcurrent, cancellation).ConfigureAwait(false);
        try
        {
            return await sign().ConfigureAwait(false);
        }
        finally
        {
            lock (_gate)
                _running--;
            _finished.Raise();
        }
    }

    /// <summary>Reserves the next turn and returns the time until then.</summary>
    private TimeSpan NextTurn(double perSecond)
    {
        lock (_gate)
        {
            long now = time.GetTimestamp();
            long turn = Math.Max(now, _nextTurn);
            TimeSpan wait = time.GetElapsedTime(now, turn);
            if (wait > s_patience)
                throw Refusal();
            _nextTurn = turn + (long)Math.Min(time.TimestampFrequency / perSecond, long.MaxValue / 4.0);
            return wait;
        }
    }

    private async Task EnterAsync(long maximum, CancellationToken cancellation)
    {
        long begun = time.GetTimestamp();
        while (true)
        {
            Task finished;
            lock (_gate)
            {
                if (_running < maximum)
                {
                    _running++;
                    return;
                }

                finished = _finished.Next;
            }

            TimeSpan left = s_patience - time.GetElapsedTime(begun);
            if (left <= TimeSpan.Zero)
                throw Refusal();
            try
            {
                await finished.WithinAsync(left, time, cancellation).ConfigureAwait(false);
            }
            catch (TimeoutException)
            {
                throw Refusal();
            }
        }
    }

    private static SigningRefusedException Refusal() => new("Rate limit reached, try again later") { IsRateLimit = true };
}
