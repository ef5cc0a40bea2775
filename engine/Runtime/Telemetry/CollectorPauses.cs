using System.Diagnostics.Metrics;

namespace Praetor.Runtime.Telemetry;

/// <summary>
/// The pauses of the garbage collector (config 8). Native code has no events for them, and describes only its last collection. But its
/// total of all pauses is exact, and each collection makes a finalizer run, which reads how far that total has risen. So no pause is
/// missed. Collections between which not even that thread got to run count as one pause. Without collections nothing runs. Thread-safe.
/// </summary>
public sealed class CollectorPauses : IDisposable
{
    /// <summary>The longest pause is that of so many minutes.</summary>
    private const int KeptMinutes = 60;

    private readonly Lock _gate = new();
    private readonly long[] _longestTicks = new long[KeptMinutes + 1];
    private readonly Histogram<long> _pauses;
    private readonly TimeProvider _time;
    private readonly Func<TimeSpan> _total;
    private readonly long _begun;
    private TimeSpan _told;
    private long _minute;
    private bool _isWaiting;
    private bool _isDisposed;

    /// <summary>Adds the instruments to a meter, and begins to watch.</summary>
    /// <param name="meter">The meter.</param>
    /// <param name="time">The clock.</param>
    /// <param name="total">Returns the sum of all pauses so far; null for that of this process.</param>
    public CollectorPauses(Meter meter, TimeProvider time, Func<TimeSpan>? total = null)
    {
        (_time, _total, _begun) = (time, total ?? GC.GetTotalPauseDuration, time.GetTimestamp());
        _told = _total();
        // Sample: Nanoseconds of a pause of the garbage collector; collections that follow each other at once count as one.
        _pauses = meter.CreateHistogram<long>("runtime.gc_pause_ns");
        // Gauge: The longest pause of the garbage collector in the last hour; keep it far below the election timeout.
        meter.CreateObservableGauge("runtime.max_gc_pause_ns", () => (long)Longest().TotalNanoseconds);
        Look(isWoken: false);
    }

    /// <summary>Returns the longest pause of the last hour.</summary>
    public TimeSpan Longest()
    {
        lock (_gate)
        {
            Look(isWoken: false);
            long longest = 0;
            foreach (long ticks in _longestTicks)
                longest = Math.Max(longest, ticks);
            return new TimeSpan(longest);
        }
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        lock (_gate)
            _isDisposed = true;
    }

    private void Look(bool isWoken)
    {
        lock (_gate)
        {
            _isWaiting &= !isWoken;
            if (_isDisposed)
                return;
            for (long now = (long)_time.GetElapsedTime(_begun).TotalMinutes; _minute < now;)
                _longestTicks[++_minute % _longestTicks.Length] = 0;
            TimeSpan pause = _total() - _told;
            _told += pause;
            ref long longest = ref _longestTicks[_minute % _longestTicks.Length];
            longest = Math.Max(longest, pause.Ticks);
            if (pause > TimeSpan.Zero)
                _pauses.Record((long)pause.TotalNanoseconds);
            if (!_isWaiting)
                _ = new Garbage(this);
            _isWaiting = true;
        }
    }

    /// <summary>Nothing refers to it, and it is young, so the very next collection finds it.</summary>
    private sealed class Garbage(CollectorPauses owner)
    {
        ~Garbage()
        {
            try
            {
                owner.Look(isWoken: true);
            }
            catch (OutOfMemoryException)
            {
                // It would end the process here. The next reading of the gauge makes new garbage.
            }
        }
    }
}
