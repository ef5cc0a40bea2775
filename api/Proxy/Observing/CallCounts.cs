namespace Praetor.Api.Proxy.Observing;

/// <summary>
/// The calls to a cluster as their callers saw them, for reports (mesh 14). A request counts at its end. A stream may have none, so it
/// counts as a good call at its second tick. If it fails later, that is one more call. Thread-safe.
/// </summary>
internal sealed class CallCounts
{
    private readonly Lock _gate = new();

    /// <summary>The streams that are not counted yet, by the parity of the tick after which they began.</summary>
    private readonly int[] _young = new int[2];
    private long _tick;
    private long _calls;
    private long _failures;
    private long _forbidden;

    public long Forbidden => Volatile.Read(ref _forbidden);

    public (long Calls, long Failures) Totals
    {
        get
        {
            lock (_gate)
                return (_calls, _failures);
        }
    }

    /// <summary>Returns what <see cref="Add"/> must get at the end of the stream.</summary>
    public long BeginStream()
    {
        lock (_gate)
        {
            _young[_tick & 1]++;
            return _tick;
        }
    }

    public void Add(bool hasFailed, long? stream = null)
    {
        lock (_gate)
        {
            if (stream is { } began && _tick - began < _young.Length)
                _young[began & 1]--;
            else if (stream is not null && !hasFailed)
                return;
            _calls++;
            _failures += hasFailed ? 1 : 0;
        }
    }

    /// <summary>A call that was just added has failed after all.</summary>
    public void AddFailure()
    {
        lock (_gate)
            _failures++;
    }

    public void AddForbidden() => Interlocked.Increment(ref _forbidden);

    public void Tick()
    {
        lock (_gate)
        {
            _calls += _young[++_tick & 1];
            _young[_tick & 1] = 0;
        }
    }
}
