using Praetor.Core.Ports;
using Praetor.Storage.Heap;
using Praetor.Tests.Support;

namespace Praetor.Tests.Storage;

/// <summary>What the heap of values takes from its process: pages and file handles.</summary>
public sealed class ScratchFileTests : IProcessMemory, IDisposable
{
    private const int PageBytes = 64 << 10;
    private const int RecordBytes = 20_000;

    private readonly TemporaryDirectory _directory = new();
    private readonly FasterRecordHeap _heap;
    private volatile bool _isShort;

    public ScratchFileTests()
    {
        var options = new RecordHeapOptions(1 << 20, MostMemoryBytes: 16 << 20, PageBytes) { Memory = this };
        _heap = FasterRecordHeap.Open(Folder, options);
    }

    private string Folder => Path.Combine(_directory.Path, "heap");

    public void Dispose()
    {
        _heap.Dispose();
        _directory.Dispose();
    }

    bool IProcessMemory.IsShort() => _isShort;

    void IProcessMemory.ReleaseFreed() => Assert.Fail("no page was refused");

    [Fact]
    public async Task In_a_short_heap_further_values_go_to_the_file()
    {
        Put(1, 100);
        long before = _heap.MemoryBytes;
        _isShort = true;

        long most = Put(101, 600);

        Assert.InRange(most, 1, before + (3 * PageBytes));
        for (int i = 1; i <= 600; i++)
            Assert.Equal(RandomBytes.Of(RecordBytes, i), await _heap.ReadAsync(i, CancellationToken.None));
    }

    [Fact]
    public void With_memory_back_the_values_take_pages_again()
    {
        _isShort = true;
        long whileShort = Put(1, 200);
        _isShort = false;

        Assert.InRange(Put(201, 400), whileShort + (150 * RecordBytes), long.MaxValue);
    }

    [Fact]
    public async Task A_segment_has_one_handle_however_many_read_it()
    {
        _isShort = true;
        Put(1, 2000);

        await Task.WhenAll(Enumerable.Range(1, 2000).Select(i => _heap.ReadAsync(i, CancellationToken.None).AsTask()));

        string[] open = [.. Directory.GetFiles("/proc/self/fd").Select(TargetOf)
            .Where(path => path.StartsWith(Folder, StringComparison.Ordinal))];
        Assert.Equal([$"{Folder}/records.0", $"{Folder}/records.1"], open.Order(StringComparer.Ordinal));
    }

    private static string TargetOf(string handle) => new FileInfo(handle).LinkTarget ?? "";

    /// <summary>Returns the most memory that the heap has had meanwhile.</summary>
    private long Put(int first, int last) => Enumerable.Range(first, last - first + 1).Max(i =>
    {
        _heap.Put(i, RandomBytes.Of(RecordBytes, i));
        return _heap.MemoryBytes;
    });
}
