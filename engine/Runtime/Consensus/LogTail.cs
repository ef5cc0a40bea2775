using Praetor.Core.Ports;

namespace Praetor.Runtime.Consensus;

/// <summary>
/// The newest log entries in memory. Followers that are up to date receive them before they are durable on this server. Keeps all entries
/// that are not durable, and within the budget those that a follower lacks. Not thread-safe; used only during a turn of the Raft loop.
/// </summary>
internal sealed class LogTail(IRaftLog log, long budgetBytes)
{
    private const int ReadBytes = 1 << 20;

    /// <summary>Memory of an entry besides its payload: its place in the ring, and the header of the message that brought it.</summary>
    private const int EntryBytes = 128;

    private LogEntry[] _ring = new LogEntry[1024];
    private int _head;
    private int _count;
    private long _bytes;

    private long FirstIndex => _count == 0 ? long.MaxValue : At(0).Index;

    private bool IsOverBudget => _bytes + ((long)_count * EntryBytes) > budgetBytes;

    /// <summary>Appends the next entry.</summary>
    public void Append(in LogEntry entry)
    {
        if (_count == _ring.Length)
            Grow();
        _ring[(_head + _count++) % _ring.Length] = entry;
        _bytes += entry.Payload.Length;
    }

    /// <summary>Releases durable entries that are replicated or exceed the budget.</summary>
    public void Trim(long durableIndex, long replicatedIndex)
    {
        // The newest stays, because a new leader probes a silent server with it at every heartbeat.
        while (_count > 1 && FirstIndex <= durableIndex && (FirstIndex <= replicatedIndex || IsOverBudget))
            DropFirst();
    }

    /// <summary>Removes all entries from an index on.</summary>
    public void TruncateFrom(long index)
    {
        while (_count > 0 && At(_count - 1).Index >= index)
        {
            ref LogEntry last = ref At(--_count);
            _bytes -= last.Payload.Length;
            last = default;
        }
    }

    /// <summary>
    /// Fills <paramref name="into"/> with the entries of a message. False if they are not available: compacted, or still being written and
    /// no longer in memory.
    /// </summary>
    public bool TryRead(long from, int count, List<LogEntry> into)
    {
        into.Clear();
        // On disk, entries from the tail on may be truncated ones. Read only those before the tail.
        int onDisk = (int)Math.Clamp(FirstIndex - from, 0, count);
        if (!TryReadLog(from, onDisk, into))
            return false;
        for (int i = (int)(from + onDisk - FirstIndex); into.Count < count; i++)
        {
            if (i >= _count)
                return false;
            into.Add(At(i));
        }

        return true;
    }

    private bool TryReadLog(long from, int count, List<LogEntry> into)
    {
        while (into.Count < count)
        {
            long next = from + into.Count;
            if (next < log.FirstIndex || next > log.LastIndex)
                return false;
            IReadOnlyList<LogEntry> read = log.Read(next, ReadBytes);
            if (read.Count == 0)
                return false;
            for (int i = 0; i < read.Count && into.Count < count; i++)
                into.Add(read[i]);
        }

        return true;
    }

    private ref LogEntry At(int position) => ref _ring[(_head + position) % _ring.Length];

    private void DropFirst()
    {
        _bytes -= At(0).Payload.Length;
        At(0) = default;
        _head = (_head + 1) % _ring.Length;
        _count--;
    }

    private void Grow()
    {
        var larger = new LogEntry[_ring.Length * 2];
        for (int i = 0; i < _count; i++)
            larger[i] = At(i);
        _ring = larger;
        _head = 0;
    }
}
