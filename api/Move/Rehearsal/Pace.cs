using System.Collections.Concurrent;

namespace Praetor.Api.Move.Rehearsal;

/// <summary>
/// Limits the samples of one agent: to 25 a second, and to 500 a second of all agents together. Its routes share that equally, so that
/// a busy one does not hide the others. Thread-safe.
/// </summary>
internal sealed class Pace
{
    /// <summary>An answer counts as one more sample for each so many bytes.</summary>
    private const int SampleBytes = 16 << 10;

    private readonly ConcurrentDictionary<string, Turn> _turns = new(StringComparer.Ordinal);
    private readonly TimeProvider _time;
    private readonly long _interval, _first;
    private int _routes;

    public Pace(int agents, TimeProvider time)
    {
        _time = time;
        _interval = time.TimestampFrequency * Math.Max(40, 2L * agents) / 1000;
        // All agents begin at the same moment. Their clocks spread the first samples.
        long now = time.GetTimestamp();
        _first = now + (agents > 20 ? now % _interval : 0);
    }

    /// <summary>True if a route may have a sample now, which then counts.</summary>
    public bool TryTake(string route)
    {
        if (!_turns.TryGetValue(route, out Turn? turn))
        {
            turn = _turns.GetOrAdd(route, new Turn { Due = _first });
            _routes = _turns.Count;
        }

        long due = Volatile.Read(ref turn.Due), now = _time.GetTimestamp();
        return now >= due && Interlocked.CompareExchange(ref turn.Due, now + (_interval * Math.Max(1, _routes)), due) == due;
    }

    /// <summary>Delays the next sample of a route after a large answer.</summary>
    public void Charge(string route, int bytes)
    {
        if (_turns.TryGetValue(route, out Turn? turn))
            Interlocked.Add(ref turn.Due, _interval * _routes * (bytes / SampleBytes));
    }

    private sealed class Turn
    {
        public long Due;
    }
}
