using Praetor.Storage.Heap;
using Praetor.Tests.Support;

namespace Praetor.Tests.Storage;

/// <summary>What is freed goes back to the process.</summary>
public sealed class RecordHeapMemoryTests
{
    [Fact]
    public void Freeing_all_records_releases_memory()
    {
        using var heap = new MemoryRecordHeap();
        long before = ReachableBytes.Of(heap);
        for (int i = 1; i <= 20_000; i++)
            heap.Put(i, new byte[1000]);
        long filled = ReachableBytes.Of(heap);
        for (int i = 1; i <= 20_000; i++)
            heap.Free(i);
        long after = ReachableBytes.Of(heap);
        Assert.InRange(filled - before, 20_000_000, 21_000_000);
        Assert.InRange(after - before, 0, 1000);
    }
}
