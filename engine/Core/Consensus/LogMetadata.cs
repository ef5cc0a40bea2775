namespace Praetor.Core.Consensus;

/// <summary>
/// Terms and sizes of the log entries, without their payloads. Raft needs no more to compare logs and cut batches. Terms are stored as
/// runs, because they change only with the leader; sizes in a ring. Not thread-safe.
/// </summary>
public sealed class LogMetadata
{
    /// <summary>What an entry takes on disk beside its payload.</summary>
    public const int EntryHeaderBytes = 13;

    private readonly List<(long First, long Term)> _runs = [];
    private int[] _sizes = new int[256];
    private int _head;

    /// <summary>Creates the metadata of a log that continues after an entry (0, 0 for an empty log).</summary>
    public LogMetadata(long baseIndex = 0, long baseTerm = 0)
    {
        BaseIndex = LastIndex = baseIndex;
        BaseTerm = baseTerm;
    }

    /// <summary>Index of the entry before the first one in the log.</summary>
    public long BaseIndex { get; private set; }

    /// <summary>Term of the entry at <see cref="BaseIndex"/>.</summary>
    public long BaseTerm { get; private set; }

    /// <summary>Index of the last entry.</summary>
    public long LastIndex { get; private set; }

    /// <summary>Term of the last entry.</summary>
    public long LastTerm => _runs.Count > 0 ? _runs[^1].Term : BaseTerm;

    /// <summary>Term of an entry; -1 if the log does not contain it.</summary>
    public long TermAt(long index)
    {
        if (index == BaseIndex)
            return BaseTerm;
        if (index < BaseIndex || index > LastIndex)
            return -1;
        int run = _runs.Count - 1;
        while (_runs[run].First > index)
            run--;
        return _runs[run].Term;
    }

    /// <summary>First index in the log with the same term as <paramref name="index"/>, which must be in the log.</summary>
    public long FirstOfTermAt(long index)
    {
        int run = _runs.Count - 1;
        while (run >= 0 && _runs[run].First > index)
            run--;
        return run < 0 ? BaseIndex : Math.Max(_runs[run].First, BaseIndex + 1);
    }

    /// <summary>Last index whose term is not above <paramref name="term"/>; at least <see cref="BaseIndex"/>.</summary>
    public long LastOfTermUpTo(long term)
    {
        long last = LastIndex;
        for (int run = _runs.Count - 1; run >= 0 && _runs[run].Term > term; run--)
            last = _runs[run].First - 1;
        return Math.Max(last, BaseIndex);
    }

    /// <summary>Appends an entry.</summary>
    public void Append(long term, int sizeBytes)
    {
        int count = (int)(LastIndex - BaseIndex);
        if (count == _sizes.Length)
            Grow();
        LastIndex++;
        _sizes[(_head + count) % _sizes.Length] = sizeBytes;
        if (_runs.Count == 0 || _runs[^1].Term != term)
            _runs.Add((LastIndex, term));
    }

    /// <summary>Removes all entries from an index on.</summary>
    public void TruncateFrom(long index)
    {
        LastIndex = Math.Min(LastIndex, index - 1);
        while (_runs.Count > 0 && _runs[^1].First > LastIndex)
            _runs.RemoveAt(_runs.Count - 1);
    }

    /// <summary>Removes all entries up to and including an index, which must be in the log.</summary>
    public void CompactThrough(long index)
    {
        if (index <= BaseIndex || index > LastIndex)
            return;
        long term = TermAt(index);
        _head = (int)((_head + (index - BaseIndex)) % _sizes.Length);
        BaseIndex = index;
        BaseTerm = term;
        while (_runs.Count > 1 && _runs[1].First <= index + 1)
            _runs.RemoveAt(0);
        if (LastIndex == BaseIndex)
            _runs.Clear();
    }

    /// <summary>Removes all entries and continues after the given one.</summary>
    public void Reset(long index, long term)
    {
        _runs.Clear();
        _head = 0;
        BaseIndex = LastIndex = index;
        BaseTerm = term;
    }

    /// <summary>
    /// Last index of a batch that starts at <paramref name="from"/> and has at most <paramref name="maxBytes"/> of payload and
    /// <paramref name="maxEntries"/> entries. Contains at least one entry if the log has one.
    /// </summary>
    public long LastWithin(long from, long maxBytes, int maxEntries)
    {
        long last = from - 1;
        long bytes = 0;
        while (last < LastIndex && last - from + 1 < maxEntries)
        {
            bytes += SizeAt(last + 1);
            if (bytes > maxBytes && last >= from)
                break;
            last++;
        }

        return last;
    }

    /// <summary>
    /// The lowest index, at least <paramref name="floor"/>, after which the entries through <paramref name="last"/> take at most
    /// <paramref name="maxBytes"/> on disk.
    /// </summary>
    public long BaseWithin(long floor, long last, long maxBytes)
    {
        floor = Math.Max(floor, BaseIndex);
        while (last > floor && (maxBytes -= EntryHeaderBytes + SizeAt(last)) >= 0)
            last--;
        return last;
    }

    private int SizeAt(long index) => _sizes[(int)((_head + (index - BaseIndex - 1)) % _sizes.Length)];

    private void Grow()
    {
        int[] larger = new int[_sizes.Length * 2];
        for (int i = 0; i < _sizes.Length; i++)
            larger[i] = _sizes[(_head + i) % _sizes.Length];
        _sizes = larger;
        _head = 0;
    }
}
