namespace Praetor.Core.Consensus;

/// <summary>How long the last writes to the log took. A median over minutes shows too late that a disk has turned slow.</summary>
public sealed class WriteTimes
{
    /// <summary>So many slow writes in a row are no chance.</summary>
    private const int Count = 3;

    /// <summary>Older writes say nothing about the disk now.</summary>
    private const int MemoryMs = 60_000;

    private readonly long[] _tookMs = new long[Count];
    private int _next;
    private long _lastMs;

    /// <summary>Returns the time that each of the last writes took at least; 0 if there was none lately.</summary>
    public long LeastAt(long nowMs) => nowMs - _lastMs < MemoryMs ? _tookMs.Min() : 0;

    internal void Add(long startedMs, long nowMs)
    {
        _tookMs[_next] = nowMs - startedMs;
        _next = (_next + 1) % Count;
        _lastMs = nowMs;
    }
}
