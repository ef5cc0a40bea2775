using System.Diagnostics;

namespace Praetor.Runtime.Tracing;

/// <summary>
/// Follows the log entries of traced writes through the threads of consensus, which only know batches and indexes. Each step has its own
/// queue, because two followers can commit an entry before the leader's disk has it. Thread-safe.
/// </summary>
internal sealed class TracedEntries
{
    /// <summary>Limit of each queue, for a disk or a majority that has stalled.</summary>
    private const int MaxWaiting = 1024;

    private readonly Lock _gate = new();
    private readonly Queue<Entry> _unsynced = new();
    private readonly Queue<Entry> _uncommitted = new();
    private readonly Queue<Entry> _unapplied = new();

    /// <summary>Starts to follow an entry. Entries arrive in index order.</summary>
    public void Add(long index, TraceSpan write)
    {
        var entry = new Entry(index, write, Stopwatch.GetTimestamp());
        lock (_gate)
        {
            if (Math.Max(_unsynced.Count, _unapplied.Count) >= MaxWaiting)
                return;
            _unsynced.Enqueue(entry);
            _uncommitted.Enqueue(entry);
            _unapplied.Enqueue(entry);
        }
    }

    /// <summary>Forgets all entries when the log is truncated, because their indexes may now belong to other writes.</summary>
    public void Clear()
    {
        lock (_gate)
        {
            _unsynced.Clear();
            _uncommitted.Clear();
            _unapplied.Clear();
        }
    }

    /// <summary>Reports a batch that the local disk has made durable.</summary>
    public void Synced(long throughIndex, int entries, long begun) => EndBatch(_unsynced, "log append and sync", throughIndex, entries, begun);

    /// <summary>Reports a new commit index.</summary>
    public void Committed(long throughIndex)
    {
        while (Take(_uncommitted, throughIndex) is { } entry)
            entry.Write.Child("commit", begun: entry.AddedAt)?.With("praetor.raft.index", entry.Index).Dispose();
    }

    /// <summary>Reports a batch that is applied and published.</summary>
    public void Applied(long throughIndex, int entries, long begun) => EndBatch(_unapplied, "apply", throughIndex, entries, begun);

    private void EndBatch(Queue<Entry> waiting, string name, long throughIndex, int entries, long begun)
    {
        while (Take(waiting, throughIndex) is { } entry)
            entry.Write.Child(name, begun: begun)?.With("praetor.batch.entries", entries).Dispose();
    }

    private Entry? Take(Queue<Entry> waiting, long throughIndex)
    {
        lock (_gate)
            return waiting.TryPeek(out Entry? first) && first.Index <= throughIndex ? waiting.Dequeue() : null;
    }

    private sealed record Entry(long Index, TraceSpan Write, long AddedAt);
}
