using Praetor.Core;
using Praetor.Storage.Heap;
using Praetor.Tests.Support;

namespace Praetor.Tests.Storage;

/// <summary>
/// Both heaps against a dictionary, with the sizes of every host. Most records are freed at once, so that compaction meets long stretches
/// of records that FASTER's scan skips.
/// </summary>
public sealed class HeapModelTests
{
    private static readonly byte[] s_noise = RandomBytes.Of(64 << 10, seed: 1);

    [Slow]
    [Theory]
    [ClassData(typeof(EveryMemory))]
    public void Rows_outlast_the_churn_of_a_few_slots(long memoryBytes)
    {
        const int BusySlots = 3;
        var heap = new FasterRowHeap(memoryBytes, plainBytes: 0);
        var random = new Random((int)long.Log2(memoryBytes));
        var model = new Dictionary<int, ReadOnlyMemory<byte>>();
        // Compaction begins when the first page is full.
        long churnBytes = new HostShape(memoryBytes).RowPageBytes + (16 << 20);
        for (long written = 0; written < churnBytes;)
        {
            int slot = random.Next(100) == 0 ? BusySlots + random.Next(200) : random.Next(BusySlots);
            if (model.Remove(slot))
                heap.Free(slot);
            model[slot] = Draw(random, maxBytes: 8300);
            heap.Put(slot, model[slot].Span);
            written += model[slot].Length;
            if (random.Next(2000) == 0)
                heap.Compact();
        }

        for (int steps = 0; heap.Compact(); steps++)
            Assert.InRange(steps, 0, 1000);

        Assert.All(model, row => Assert.True(heap.Read(row.Key).SequenceEqual(row.Value.Span)));
    }

    [Slow]
    [Theory]
    [ClassData(typeof(EveryMemory))]
    public Task Values_outlast_the_churn_of_short_lived_ones(long memoryBytes) =>
        ChurnValuesAsync(RecordHeapOptions.For(memoryBytes), new Random((int)long.Log2(memoryBytes)), keptPercent: 1);

    [Slow]
    [Fact]
    public Task Values_that_compaction_reads_from_disk_stay_whole() =>
        ChurnValuesAsync(new RecordHeapOptions(1 << 20, MostMemoryBytes: 1 << 20, PageBytes: 64 << 10), new Random(1), keptPercent: 30);

    private static async Task ChurnValuesAsync(RecordHeapOptions options, Random random, int keptPercent)
    {
        using var directory = new TemporaryDirectory();
        using var heap = FasterRecordHeap.Open(Path.Combine(directory.Path, "heap"), options);
        var model = new Dictionary<long, ReadOnlyMemory<byte>>();
        for (long version = 1; version <= 1200; version++)
        {
            ReadOnlyMemory<byte> value = Draw(random, maxBytes: 32 << 10);
            heap.Put(version, value.Span);
            if (random.Next(100) < keptPercent)
                model[version] = value;
            else
                heap.Free(version);
        }

        using var limit = new CancellationTokenSource(TimeSpan.FromMinutes(1));
        while (heap.LogBytes > options.LogBytesFor(heap.LiveBytes) + options.PageBytes)
            await Task.Delay(5, limit.Token);

        foreach ((long version, ReadOnlyMemory<byte> value) in model)
            Assert.Equal(value.ToArray(), await RecordHeapConformance.ReadAsync(heap, version));
    }

    private static ReadOnlyMemory<byte> Draw(Random random, int maxBytes) =>
        s_noise.AsMemory(random.Next(s_noise.Length - maxBytes), random.Next(1, maxBytes));
}
