namespace Praetor.Api.Proxy.Observing;

internal enum Outcome
{
    Good,
    Failed,
    Forbidden,
}

/// <summary>
/// The calls to a cluster as their callers saw them, for reports (mesh 14). A request counts at its end. A stream may have none, so it
/// counts as a good call at its second tick. If it fails later, that is one more call. Thread-safe.
/// </summary>
internal sealed class CallCounts
{
    /// <summary>Marks the request of a probe. It is not counted, because it says nothing about the real ones.</summary>
    public const string ProbeHeader = "x-praetor-probe";

    /// <summary>A call is in one of these, so a reader needs no lock to see that all calls fail.</summary>
    private readonly long[] _byOutcome = new long[3];

    /// <summary>The streams that are not counted yet, by the parity of the tick after which they began.</summary>
    private readonly int[] _young = new int[2];
    private long _tick;

    public long this[Outcome outcome] => Volatile.Read(ref _byOutcome[(int)outcome]);

    public void Add(Outcome outcome, int count = 1) => Interlocked.Add(ref _byOutcome[(int)outcome], count);

    /// <summary>Returns what <see cref="EndStream"/> must get.</summary>
    public long BeginStream()
    {
        lock (_young)
        {
            _young[_tick & 1]++;
            return _tick;
        }
    }

    /// <summary>Returns true if the stream has not been counted yet.</summary>
    public bool EndStream(long began)
    {
        lock (_young)
            return _tick - began < _young.Length && _young[began & 1]-- > 0;
    }

    public void Tick()
    {
        lock (_young)
            Add(Outcome.Good, Interlocked.Exchange(ref _young[++_tick & 1], 0));
    }
}
