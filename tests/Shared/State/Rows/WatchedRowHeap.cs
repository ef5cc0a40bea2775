using System.Collections.Concurrent;
using Praetor.Core.Ports;
using Praetor.Core.State;
using Praetor.Core.State.Catalog.Rows;
using Praetor.Storage.Heap;

namespace Praetor.Tests.State.Rows;

/// <summary>FASTER from the first row on. It counts reads, and fails at the use of a slot that is not filled.</summary>
internal sealed class WatchedRowHeap : IRowHeap
{
    private readonly FasterRowHeap _heap = new(64 << 20, plainBytes: 0);
    private readonly ConcurrentDictionary<int, bool> _filled = new();
    private int _reads;

    public int Reads => _reads;

    public Action? OnRead { get; set; }

    public long LiveBytes => _heap.LiveBytes;

    public long MemoryBytes => _heap.MemoryBytes;

    /// <summary>Settings under which each change begins an epoch.</summary>
    public static RowSettings Settings(long cacheBytes, Action<WatchedRowHeap>? onOpened = null) => FasterRowHeap.SettingsFor(64 << 20) with
    {
        Budget = new(cacheBytes),
        EpochBytes = 1,
        OpenHeap = () =>
        {
            var heap = new WatchedRowHeap();
            onOpened?.Invoke(heap);
            return heap;
        },
    };

    /// <summary>Frees all that no root reaches, and returns the store.</summary>
    public static RowStore Collect(StateMachine machine)
    {
        GC.Collect();
        while (machine.RowGarbage!.Reclaim())
        {
        }

        return (RowStore)machine.RowGarbage;
    }

    public void Put(int slot, ReadOnlySpan<byte> row)
    {
        Assert.True(_filled.TryAdd(slot, true), $"slot {slot} is filled twice");
        _heap.Put(slot, row);
    }

    public void Free(int slot)
    {
        Assert.True(_filled.TryRemove(slot, out _), $"slot {slot} is freed twice");
        _heap.Free(slot);
    }

    public ReadOnlySpan<byte> Read(int slot)
    {
        Assert.True(_filled.ContainsKey(slot), "a freed row is read");
        Interlocked.Increment(ref _reads);
        OnRead?.Invoke();
        return _heap.Read(slot);
    }

    public bool Compact() => _heap.Compact();
}
