using Praetor.Storage.Heap;

namespace Praetor.Tests.Storage;

public class RowHeapTests
{
    private const int Available = 64 << 20;

    [Slow]
    [Theory]
    [InlineData(0)]
    [InlineData(100_000)]
    [InlineData(long.MaxValue)]
    public void Random_writes_and_frees_keep_every_row(long plainBytes)
    {
        var heap = new FasterRowHeap(Available, plainBytes);
        var random = new Random(1);
        byte[]?[] rows = new byte[]?[3000];
        for (int step = 0; step < 60_000; step++)
        {
            int slot = random.Next(rows.Length);
            if (rows[slot] is { } row)
            {
                Assert.True(heap.Read(slot).SequenceEqual(row));
                heap.Free(slot);
            }

            int length = random.Next(100) == 0 ? random.Next(8190, 8196) : random.Next(1, 300);
            if ((rows[slot] = random.Next(5) == 0 ? null : new byte[length]) is { } next)
            {
                random.NextBytes(next);
                heap.Put(slot, next);
            }
        }

        Assert.Equal(rows.Sum(row => row?.Length ?? 0), heap.LiveBytes);
    }

    [Slow]
    [Fact]
    public void Churn_keeps_the_pages_near_the_live_bytes()
    {
        FasterRowHeap heap = Filled(rows: 40_000);
        long filled = heap.MemoryBytes, most = 0;
        for (int step = 0; step < 200_000; step++)
        {
            // Most rows never change, so compaction meets long runs of live ones.
            Replace(heap, step % 1000);
            most = Math.Max(most, heap.MemoryBytes);
        }

        Assert.InRange(most, filled, (filled * 3 / 2) + (2 << 20));
    }

    [Slow]
    [Fact]
    public async Task Readers_find_their_rows_while_compaction_moves_them()
    {
        FasterRowHeap heap = Filled(rows: 200);
        Task writer = Task.Run(() =>
        {
            for (int step = 0; step < 300_000; step++)
                Replace(heap, 100 + (step % 100));
        });
        for (int slot = 0; !writer.IsCompleted; slot = (slot + 1) % 100)
            Assert.True(heap.Read(slot).SequenceEqual(RowOf(slot)));
        await writer;
    }

    [Fact]
    public void The_pages_are_in_the_managed_heap_which_admission_measures()
    {
        long before = GC.GetAllocatedBytesForCurrentThread();
        FasterRowHeap heap = Filled(rows: 200_000);
        Assert.InRange(heap.MemoryBytes, heap.LiveBytes, GC.GetAllocatedBytesForCurrentThread() - before);
    }

    [Fact]
    public void A_small_catalog_opens_no_log()
    {
        var heap = new FasterRowHeap(Available);
        heap.Put(0, RowOf(0));
        Assert.Equal(heap.LiveBytes, heap.MemoryBytes);
    }

    private static byte[] RowOf(int slot) => [.. BitConverter.GetBytes(slot), .. new byte[196]];

    private static void Replace(FasterRowHeap heap, int slot)
    {
        heap.Free(slot);
        heap.Put(slot, RowOf(slot));
    }

    private static FasterRowHeap Filled(int rows)
    {
        var heap = new FasterRowHeap(Available, plainBytes: 0);
        byte[] row = RowOf(0);
        for (int slot = 0; slot < rows; slot++)
        {
            BitConverter.TryWriteBytes(row, slot);
            heap.Put(slot, row);
        }

        return heap;
    }
}
