using Praetor.Core.Chunks;
using Praetor.Core.Ports;
using Praetor.Core.State;

namespace Praetor.Runtime.Consensus;

/// <summary>A root whose values stay readable until this is disposed, as far as the server has room for them.</summary>
/// <param name="Root">The root.</param>
/// <param name="Release">Ends the hold; null for a root that has its values in itself.</param>
public readonly record struct HeldState(StateRoot Root, IDisposable? Release = null) : IDisposable
{
    /// <inheritdoc/>
    public void Dispose() => Release?.Dispose();
}

/// <summary>
/// Keeps the values of the roots that clients read at their own pace. Unlike a pin, it keeps no value that was written later, so a
/// reader costs at most its state, however much is written. Any thread may hold; the rest is for the apply loop.
/// </summary>
/// <param name="heap">Has the values.</param>
/// <param name="newest">Returns the newest root.</param>
/// <param name="lastVersion">Returns the highest id of a value so far.</param>
internal sealed class HeldStates(IRecordHeap heap, Func<StateRoot> newest, Func<long> lastVersion)
{
    /// <summary>What a record costs beside its bytes.</summary>
    private const int RecordBytes = 64;

    /// <summary>Guards the list of readers, and is never held for work that grows with the values.</summary>
    private readonly Lock _gate = new();

    /// <summary>Oldest first. A replaced value stays with the newest reader that may need it, and then passes to the one before.</summary>
    private readonly LinkedList<Reader> _readers = [];
    private long _keptBytes;
    private long _wholeFromIndex;
    private volatile bool _hasEnded;

    /// <summary>All readers together may keep as much as the oldest one's state, or this much. Then the oldest loses its own.</summary>
    public long LeastBytes { get; init; } = 64 << 20;

    /// <summary>True while some values wait for their readers.</summary>
    public bool KeepsValues => _keptBytes > 0;

    /// <summary>Holds a root, or the newest one if that has lost a value already.</summary>
    public HeldState Hold(StateRoot root)
    {
        lock (_gate)
        {
            StateRoot whole = root.Index >= _wholeFromIndex ? root : newest();
            var reader = new Reader(this, lastVersion(), heap.LiveBytes + (RecordBytes * heap.Count) - _keptBytes);
            _readers.AddLast(reader.Node);
            return new HeldState(whole, reader);
        }
    }

    /// <summary>Removes the versions that readers may need from those to free, and adds those that none needs any more.</summary>
    /// <param name="toFree">The versions.</param>
    /// <param name="wholeFromIndex">The oldest root that has none of them.</param>
    public void Filter(ChunkedList<long> toFree, long wholeFromIndex)
    {
        if (toFree.Count == 0 && !_hasEnded)
            return;
        Reader? last;
        lock (_gate)
        {
            _wholeFromIndex = wholeFromIndex;
            last = AsKeeper(_readers.Last);
        }

        if (last is null)
            return;
        Keep(toFree, last);
        if (_hasEnded)
            RemoveEnded(toFree);
        while (Oldest() is { } oldest && _keptBytes > Math.Max(LeastBytes, oldest.StateBytes))
            Remove(oldest, toFree);
    }

    /// <summary>Takes the values from all readers, because the server needs their room for another state.</summary>
    public void Clear(ChunkedList<long> toFree, long nextIndex)
    {
        lock (_gate)
            _wholeFromIndex = nextIndex;
        while (Oldest() is { } oldest)
            Remove(oldest, toFree);
    }

    /// <summary>From now on only the apply loop removes this reader, so it can fill its list without the lock.</summary>
    private static Reader? AsKeeper(LinkedListNode<Reader>? node)
    {
        node?.Value.IsKeeper = true;
        return node?.Value;
    }

    private Reader? Oldest()
    {
        lock (_gate)
            return AsKeeper(_readers.First);
    }

    private long BytesOf(long version) => RecordBytes + heap.LengthOf(version);

    private void Keep(ChunkedList<long> toFree, Reader reader)
    {
        foreach (long version in toFree.Where(reader.MayNeed))
        {
            reader.Kept.Add(version);
            _keptBytes += BytesOf(version);
        }

        toFree.RemoveAll(reader.MayNeed);
    }

    private void RemoveEnded(ChunkedList<long> toFree)
    {
        List<Reader> ended;
        lock (_gate)
        {
            _hasEnded = false;
            ended = [.. _readers.Where(static reader => reader.HasEnded)];
        }

        foreach (Reader reader in ended)
            Remove(reader, toFree);
    }

    private void Remove(Reader reader, ChunkedList<long> toFree)
    {
        Reader? before;
        lock (_gate)
        {
            before = AsKeeper(reader.Node.Previous);
            _readers.Remove(reader.Node);
        }

        foreach (long version in reader.Kept)
        {
            if (before?.MayNeed(version) == true)
            {
                before.Kept.Add(version);
                continue;
            }

            _keptBytes -= BytesOf(version);
            toFree.Add(version);
        }

        reader.Kept.Clear();
    }

    private void End(Reader reader)
    {
        lock (_gate)
        {
            if (reader.Node.List is null)
                return;
            if (reader.IsKeeper)
                reader.HasEnded = _hasEnded = true;
            else
                _readers.Remove(reader.Node);
        }
    }

    private sealed class Reader(HeldStates states, long lastVersion, long stateBytes) : IDisposable
    {
        public LinkedListNode<Reader> Node => field ??= new(this);

        public long StateBytes => stateBytes;

        public ChunkedList<long> Kept { get; } = [];

        public bool IsKeeper { get; set; }

        public bool HasEnded { get; set; }

        public bool MayNeed(long version) => version <= lastVersion;

        public void Dispose() => states.End(this);
    }
}
