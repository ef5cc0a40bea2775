using FASTER.core;

namespace Praetor.Storage.Heap;

/// <summary>
/// Determines how many pages of the log stay in memory: all live and uncompacted records, within the configured limits. With a fixed amount
/// of memory, most reads of a large store would wait for the file. While the process is short of memory, the log gets no further page.
/// </summary>
internal sealed class HeapMemory
{
    /// <summary>Spare pages for compaction, which copies live records to the tail before it drops the old part.</summary>
    private const int SparePages = 4 * HeapCompaction.StepPages;

    /// <summary>The log may always have so many pages, because it cannot work without any.</summary>
    internal const int LeastPages = 2 * HeapCompaction.StepPages;

    private readonly FasterKV<long, SpanByte> _store;
    private readonly RetryingDevice _device;
    private readonly RecordHeapOptions _options;
    private volatile int _pages;
    private int _allowedPages = int.MaxValue;
    private long _nextLookAddress;

    public HeapMemory(FasterKV<long, SpanByte> store, RetryingDevice device, RecordHeapOptions options)
    {
        _store = store;
        _device = device;
        _options = options;
        Set(PagesFor(0));
    }

    private bool IsMemoryShort => _options.Memory?.IsShort() == true;

    private long PagesInMemory => (_store.Log.TailAddress / _options.PageBytes) - (_store.Log.HeadAddress / _options.PageBytes) + 1;

    /// <summary>
    /// Makes room for this many live bytes. Releases memory only in large steps, because this evicts pages. Writing thread only.
    /// </summary>
    public void Fit(long liveBytes)
    {
        long tail = _store.Log.TailAddress;
        bool isNewPage = tail >= _nextLookAddress;
        if (isNewPage)
        {
            _nextLookAddress = ((tail / _options.PageBytes) + 1) * _options.PageBytes;
            _allowedPages = IsMemoryShort ? (int)Math.Min(Math.Max(PagesInMemory, LeastPages), _pages) : int.MaxValue;
        }

        int pages = Math.Min(PagesFor(liveBytes), _allowedPages);
        if (pages > _pages || pages < _pages - (_pages / 4) || _pages > _allowedPages)
            Set(pages);
        if (isNewPage)
            AwaitFile();
    }

    /// <summary>
    /// Waits for the file if it is behind and memory is short. FASTER keeps each page until it is written, whatever its limit is.
    /// </summary>
    public void AwaitFile()
    {
        if (PagesInMemory > _pages && IsMemoryShort)
            _device.AwaitWrites();
    }

    private int PagesFor(long liveBytes) =>
        (int)Math.Min((_options.LogBytesFor(liveBytes) / _options.PageBytes) + SparePages, _options.MostMemoryBytes / _options.PageBytes);

    private void Set(int pages)
    {
        _pages = pages;
        _store.Log.EmptyPageCount = _store.Log.BufferSize - pages;
    }
}
