namespace Praetor.Runtime.Telemetry;

/// <summary>How long it took to make entries of the log durable, on one disk or on a majority, over the last two to four minutes (ui 4.1, 4.13). Thread-safe.</summary>
/// <param name="time">Clock.</param>
public sealed class SyncTimes(TimeProvider time)
{
    private static readonly TimeSpan s_window = TimeSpan.FromMinutes(2);

    private readonly Lock _gate = new();
    private readonly QuantileSketch _times = new();
    private long _begun = time.GetTimestamp();

    /// <summary>99 of 100 syncs took no longer. The slowest one never counts: a quiet server syncs rarely, and one pause is no slow disk. Null if there was none.</summary>
    public TimeSpan? Percentile99
    {
        get
        {
            lock (_gate)
            {
                Age();
                long count = _times.Count;
                return count == 0 ? null : TimeSpan.FromMilliseconds(_times.Quantile(Math.Min(0.99, (count - 1) / (double)count)));
            }
        }
    }

    /// <summary>Half of the syncs took no longer. Null if there was none.</summary>
    public TimeSpan? Median
    {
        get
        {
            lock (_gate)
            {
                Age();
                return _times.Count == 0 ? null : TimeSpan.FromMilliseconds(_times.Quantile(0.5));
            }
        }
    }

    /// <summary>Adds a sync.</summary>
    public void Add(double milliseconds)
    {
        lock (_gate)
        {
            Age();
            _times.Add(milliseconds);
        }
    }

    private void Age()
    {
        TimeSpan passed = time.GetElapsedTime(_begun);
        if (passed < s_window)
            return;
        _times.Age();
        if (passed >= s_window * 2)
            _times.Age();
        _begun = time.GetTimestamp();
    }
}
