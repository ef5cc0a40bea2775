using System.Runtime.InteropServices;
using Praetor.Core.Background;
using Praetor.Core.Memory;
using Praetor.Runtime.Admission;

namespace Praetor.Api.Hosting;

/// <summary>
/// Releases memory after a burst. The garbage collector only releases unused memory in its next run, which an idle agent may not need for
/// days. After ten seconds without a collection, this class compacts the heap. If that leaves over 1 MiB of gaps, it is repeated once, five
/// seconds later. The pause grows with the live heap (about 1 ms per 3 MB), so a large heap is left alone. To measure the live heap, it
/// first collects garbage in the background, without a pause.
/// In a process at rest, timers and gossip would fill the collector's whole budget with garbage (tens of megabytes, by the size of the
/// processor's cache). Its heap is therefore also compacted when it has grown by half, and unused pages outside it are released
/// afterwards. Rest is judged by processor time, because requests may allocate nothing.
/// </summary>
/// <param name="collections">Returns the number of collections so far.</param>
/// <param name="heapBytes">Returns the size of the heap.</param>
/// <param name="gapBytes">Returns the unused bytes that the last collection has left between objects.</param>
/// <param name="sweep">Collects garbage in the background; counts as a collection.</param>
/// <param name="compact">Compacts the heap; counts as a collection.</param>
/// <param name="processorTime">Returns the processor time of the process so far.</param>
/// <param name="releasePages">Releases the free pages of malloc.</param>
internal sealed partial class IdleCompaction(
    Func<int> collections, Func<long> heapBytes, Func<long> gapBytes, Action sweep, Action compact, Func<TimeSpan> processorTime,
    Action releasePages)
{
    /// <summary>Larger heaps are never compacted here.</summary>
    public const long MaxHeapBytes = 128 << 20;

    /// <summary>Less growth is not worth a compaction.</summary>
    public const long MinGrowthBytes = 1 << 20;

    /// <summary>Interval of the checks.</summary>
    public static readonly TimeSpan LookEvery = TimeSpan.FromSeconds(5);

    /// <summary>A process is at rest if it takes less processor time than this between two checks: 3 % of a core.</summary>
    public static readonly TimeSpan MaxRestingTime = LookEvery * 0.03;

    private const int QuietLooks = 2;

    private int _seen = collections();
    private TimeSpan _worked = processorTime();
    private long _settledBytes;

    // The garbage of the start goes at the first check.
    private int _quiet = QuietLooks - 1;
    private bool _isReleaseDue;
    private bool _isDue = true;
    private bool _isSweeping;
    private bool _isSwept;
    private bool _isRepeating;

    /// <summary>Starts it for this process.</summary>
    public static void StartForProcess(Duties duties, AgentMemory memory)
    {
        var compaction = new IdleCompaction(
            static () => GC.CollectionCount(0),
            () => memory.UsedBytes,
            static () => GC.GetGCMemoryInfo().FragmentedBytes,
            () => memory.Offer(Upkeep.Sweep),
            () => memory.Offer(Upkeep.Compaction),
            static () => Environment.CpuUsage.TotalTime,
            TrimMalloc);
        compaction.Start(duties);
    }

    /// <summary>Starts the regular checks. Dispose the result to stop them.</summary>
    public ITimer Start(Duties duties) => duties.Timer("idle compaction", Look).Every(LookEvery);

    /// <summary>TLS connections leave free memory all over the arenas of glibc, which by itself returns only their ends.</summary>
    private static void TrimMalloc()
    {
        try
        {
            if (OperatingSystem.IsLinux())
                _ = MallocTrim(0);
        }
        catch (EntryPointNotFoundException)
        {
            // Another C library, such as musl.
        }
    }

    [LibraryImport("libc", EntryPoint = "malloc_trim")]
    private static partial int MallocTrim(nuint keptBytes);

    private void Look()
    {
        TimeSpan worked = processorTime();
        bool isResting = worked - _worked < MaxRestingTime;
        _worked = worked;
        if (isResting && heapBytes() - _settledBytes > Math.Max(_settledBytes / 2, MinGrowthBytes))
            _isDue = true;
        CompactIfQuiet();
        if (isResting && _isReleaseDue)
        {
            _isReleaseDue = false;
            releasePages();
        }
    }

    private void CompactIfQuiet()
    {
        if (collections() is var count && count != _seen)
        {
            _seen = count;
            _quiet = 0;
            _isDue = true;
            (_isSwept, _isSweeping) = (_isSweeping, false);
            return;
        }

        if (!_isDue || ++_quiet < QuietLooks)
            return;
        if (heapBytes() > MaxHeapBytes)
        {
            if (!_isSwept)
            {
                _isSweeping = true;
                sweep();
            }

            _isDue = false;
            _settledBytes = heapBytes();
            return;
        }

        compact();
        // A buffer that is pinned at this moment keeps all pages before it. One that stays pinned must not cause endless pauses.
        _isRepeating = !_isRepeating && gapBytes() > MinGrowthBytes;
        _isDue = _isRepeating;
        _isReleaseDue = true;
        _seen = collections();
        _settledBytes = heapBytes();
    }
}
