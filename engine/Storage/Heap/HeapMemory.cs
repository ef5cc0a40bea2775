using FASTER.core;

namespace Praetor.Storage.Heap;

/// <summary>
/// Determines how many pages of the log stay in memory: all live and uncompacted records, within the configured limits. Writing thread
/// only. With a fixed amount of memory, most reads of a large store would wait for the file.
/// </summary>
internal sealed class HeapMemory
{
    /// <summary>Spare pages for compaction, which copies live records to the tail before it drops the old part.</summary>
    private const int SparePages = 4 * HeapCompaction.StepPages;

    private readonly FasterKV<long, SpanByte> _store;
    private readonly RecordHeapOptions _options;
    private int _pages;

    public HeapMemory(FasterKV<long, SpanByte> store, RecordHeapOptions options)
    {
        _store = store;
        _options = options;
        Set(PagesFor(0));
    }

    /// <summary>Makes room for this many live bytes. Releases memory only in large steps, because this evicts pages.</summary>
    public void Fit(long liveBytes)
    {
        int pages = PagesFor(liveBytes);
        if (pages > _pages || pages < _pages - (_pages / 4))
            Set(pages);
    }

    private int PagesFor(long liveBytes) =>
        (int)Math.Min((_options.LogBytesFor(liveBytes) / _options.PageBytes) + SparePages, _options.MostMemoryBytes / _options.PageBytes);

    private void Set(int pages)
    {
        _pages = pages;
        _store.Log.EmptyPageCount = _store.Log.BufferSize - pages;
    }
}
