using Microsoft.Extensions.Logging;

namespace Praetor.Runtime.Admission;

/// <summary>
/// The reads that wait for their clients while they hold a state. Each may keep a whole old catalog in memory, so an agent that is short
/// of memory cuts them off before it refuses writes (config 5.13). Thread-safe.
/// </summary>
public sealed partial class StalledReaders(TimeProvider time, ILogger log)
{
    /// <summary>A client that is this far behind has stalled. It is also the pause between two cuts.</summary>
    private static readonly TimeSpan s_patience = TimeSpan.FromSeconds(2);

    /// <summary>Freeing the rows of a state takes two collections and a compaction.</summary>
    private static readonly TimeSpan s_freeing = TimeSpan.FromSeconds(30);

    private readonly Lock _gate = new();
    private readonly List<Wait> _waits = [];
    private long? _lastCut;
    private long _shortUntil = long.MinValue;

    /// <summary>True if memory was short lately. Those who hold whole answers for stalled clients then cut them off.</summary>
    public bool IsMemoryShort => time.GetElapsedTime(0).Ticks < Volatile.Read(ref _shortUntil);

    /// <summary>Notes that a read waits for its client. Dispose the result before the request ends.</summary>
    /// <param name="begun">Timestamp of the start of the read.</param>
    /// <param name="late">How far the client is behind already.</param>
    /// <param name="cutOff">Ends the read. Must not block.</param>
    public IDisposable Add(long begun, TimeSpan late, Action cutOff)
    {
        var wait = new Wait(this, begun, time.GetElapsedTime(0) + s_patience - late, cutOff);
        lock (_gate)
            _waits.Add(wait);
        return wait;
    }

    /// <summary>As <see cref="CutOff"/>, but unless all must go, it does nothing without a stalled read.</summary>
    internal void GiveWay(bool all)
    {
        lock (_gate)
        {
            if (all || _waits.Exists(IsStalled))
                CutOff(all);
        }
    }

    /// <summary>Cuts off the older half of the stalled reads, or all. True while the memory of a cut may still come back.</summary>
    internal bool CutOff(bool all)
    {
        lock (_gate)
        {
            _shortUntil = (time.GetElapsedTime(0) + s_freeing).Ticks;
            if (!all && HasCutWithin(s_patience))
                return true;
            List<Wait> stalled = _waits.FindAll(IsStalled);
            if (stalled.Count == 0)
                return HasCutWithin(s_freeing);
            stalled.Sort(static (one, other) => one.Begun.CompareTo(other.Begun));
            int count = all ? stalled.Count : (stalled.Count + 1) / 2;
            // Under the lock no other thread ends a wait, so no connection serves another request yet.
            for (int i = 0; i < count; i++)
            {
                if (_waits.Remove(stalled[i]))
                    stalled[i].CutOff();
            }

            _lastCut = time.GetTimestamp();
            LogCut(log, count);
            return true;
        }
    }

    [LoggerMessage(162, LogLevel.Warning, "low on memory, disconnecting clients that have stalled on a list: count={Count}")]
    private static partial void LogCut(ILogger logger, int count);

    private bool IsStalled(Wait wait) => time.GetElapsedTime(0) >= wait.StallsAt;

    private bool HasCutWithin(TimeSpan span) => _lastCut is { } last && time.GetElapsedTime(last) < span;

    private sealed class Wait(StalledReaders owner, long begun, TimeSpan stallsAt, Action cutOff) : IDisposable
    {
        public long Begun => begun;

        public TimeSpan StallsAt => stallsAt;

        public Action CutOff => cutOff;

        public void Dispose()
        {
            lock (owner._gate)
                owner._waits.Remove(this);
        }
    }
}
