using System.Collections;

namespace Praetor.Core.Chunks;

/// <summary>
/// A list in small arrays, for whatever follows the size of the state. A <see cref="List{T}"/> doubles in one allocation, which the
/// collector can refuse although the heap has room. One thread writes. Others may read the items that were published to them.
/// </summary>
public sealed class ChunkedList<T> : IReadOnlyList<T>
{
    /// <summary>
    /// With items of up to 80 bytes, a chunk is no large object. Neither is the list of chunks, up to eight million items.
    /// </summary>
    private const int ChunkItems = 1024;

    // It grows like a list, because most lists are short.
    private volatile T[] _first = [];
    private volatile T[]?[] _further = [];

    /// <inheritdoc/>
    public int Count { get; private set; }

    /// <summary>An item. The index is not compared with <see cref="Count"/>, which readers on other threads may see too early.</summary>
    public ref T this[int index] =>
        ref index < ChunkItems ? ref _first[index] : ref _further[(index / ChunkItems) - 1]![index % ChunkItems];

    T IReadOnlyList<T>.this[int index] => (uint)index < (uint)Count ? this[index] : throw new ArgumentOutOfRangeException(nameof(index));

    /// <summary>Appends an item.</summary>
    public void Add(T item)
    {
        if (Count >= _first.Length)
            MakeRoom();
        this[Count] = item;
        Count++;
    }

    /// <summary>Appends the items of another list.</summary>
    public void AddRange(ChunkedList<T> items)
    {
        for (int i = 0; i < items.Count; i++)
            Add(items[i]);
    }

    /// <summary>Removes the last item and returns it; false if there is none.</summary>
    public bool TryPop(out T item)
    {
        item = Count > 0 ? this[Count - 1] : default!;
        if (Count == 0)
            return false;
        this[--Count] = default!;
        if (Count == 0)
            _further = [];
        return true;
    }

    /// <summary>Removes the items that match, and keeps the order of the others.</summary>
    public void RemoveAll(Predicate<T> match)
    {
        int kept = 0;
        for (int i = 0; i < Count; i++)
        {
            if (!match(this[i]))
                this[kept++] = this[i];
        }

        while (Count > kept)
            TryPop(out _);
    }

    /// <summary>Removes all items, and releases all chunks but the first.</summary>
    public void Clear()
    {
        if (Count == 0)
            return;
        _first.AsSpan(0, Math.Min(Count, ChunkItems)).Clear();
        _further = [];
        Count = 0;
    }

    /// <summary>Returns the items as a list that later changes do not reach. A short one is an array of the exact size.</summary>
    public IReadOnlyList<T> Copy()
    {
        if (Count <= ChunkItems)
            return _first.AsSpan(0, Count).ToArray();
        ChunkedList<T> copy = [];
        copy.AddRange(this);
        return copy;
    }

    /// <summary>Starts an enumeration without an allocation.</summary>
    public Enumerator GetEnumerator() => new(this);

    IEnumerator<T> IEnumerable<T>.GetEnumerator() => GetEnumerator();

    IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();

    private void MakeRoom()
    {
        if (Count < ChunkItems)
        {
            T[] first = _first;
            Array.Resize(ref first, Math.Max(2 * Count, 4));
            _first = first;
            return;
        }

        int at = (Count / ChunkItems) - 1;
        T[]?[] further = _further;
        if (at == further.Length)
            Array.Resize(ref further, Math.Max(2 * at, 4));
        further[at] ??= new T[ChunkItems];
        _further = further;
    }

    /// <summary>It also sees the items that are added meanwhile.</summary>
    public struct Enumerator(ChunkedList<T> list) : IEnumerator<T>
    {
        private int _at = -1;

        /// <inheritdoc/>
        public readonly T Current => list[_at];

        readonly object? IEnumerator.Current => Current;

        /// <inheritdoc/>
        public bool MoveNext() => ++_at < list.Count;

        /// <inheritdoc/>
        public void Reset() => _at = -1;

        /// <inheritdoc/>
        public readonly void Dispose()
        {
        }
    }
}
