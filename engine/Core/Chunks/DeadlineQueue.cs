namespace Praetor.Core.Chunks;

/// <summary>A priority queue by time in small arrays, for the same reason as <see cref="ChunkedList{T}"/>. Not thread-safe.</summary>
public sealed class DeadlineQueue<T>
{
    // A binary heap: no item is due before its parent.
    private readonly ChunkedList<(T Item, TimeSpan Due)> _heap = [];

    /// <summary>The number of items.</summary>
    public int Count => _heap.Count;

    /// <summary>The earliest time; <see cref="TimeSpan.MaxValue"/> without items.</summary>
    public TimeSpan NextDue => Count == 0 ? TimeSpan.MaxValue : _heap[0].Due;

    /// <summary>Adds an item.</summary>
    public void Add(T item, TimeSpan due)
    {
        int at = Count;
        _heap.Add(default);
        for (; at > 0 && _heap[(at - 1) / 2].Due > due; at = (at - 1) / 2)
            _heap[at] = _heap[(at - 1) / 2];
        _heap[at] = (item, due);
    }

    /// <summary>Removes the earliest item and returns it. There must be one.</summary>
    public T Take()
    {
        T first = _heap[0].Item;
        _heap.TryPop(out (T Item, TimeSpan Due) last);
        if (Count == 0)
            return first;
        int at = 0;
        for (int child = 1; child < Count; child = (2 * at) + 1)
        {
            if (child + 1 < Count && _heap[child + 1].Due < _heap[child].Due)
                child++;
            if (_heap[child].Due >= last.Due)
                break;
            _heap[at] = _heap[child];
            at = child;
        }

        _heap[at] = last;
        return first;
    }

    /// <summary>Removes all items.</summary>
    public void Clear() => _heap.Clear();
}
