namespace Praetor.Runtime;

/// <summary>Limits a rate, and allows a burst after a pause. The rate may change at any time. Thread-safe.</summary>
public sealed class TokenBucket
{
    private readonly TimeProvider _time;
    private readonly Lock _gate = new();
    private double _ratePerSecond;
    private double _burst;
    private double _tokens;
    private long _filledAt;

    /// <summary>Creates a full bucket.</summary>
    /// <param name="ratePerSecond">Rate per second; negative or infinite for no limit.</param>
    /// <param name="burst">Maximum number at once.</param>
    /// <param name="time">Clock.</param>
    public TokenBucket(double ratePerSecond, double burst, TimeProvider time)
    {
        _time = time;
        _filledAt = time.GetTimestamp();
        Configure(ratePerSecond, burst);
        _tokens = burst;
    }

    /// <summary>True if there is no limit.</summary>
    public bool IsUnlimited => Volatile.Read(ref _ratePerSecond) is < 0 or double.PositiveInfinity;

    /// <summary>Changes rate and burst. Saved capacity is kept up to the new burst; a bucket that had no limit is full.</summary>
    public void Configure(double ratePerSecond, double burst)
    {
        lock (_gate)
        {
            _tokens = IsUnlimited ? burst : Math.Min(_tokens, burst);
            _ratePerSecond = ratePerSecond;
            _burst = burst;
        }
    }

    /// <summary>Takes one unit; false if the limit is reached.</summary>
    public bool TryTake()
    {
        if (IsUnlimited)
            return true;
        lock (_gate)
        {
            long now = _time.GetTimestamp();
            _tokens = Math.Min(_burst, _tokens + (_time.GetElapsedTime(_filledAt, now).TotalSeconds * _ratePerSecond));
            _filledAt = now;
            if (_tokens < 1)
                return false;
            _tokens--;
            return true;
        }
    }
}
