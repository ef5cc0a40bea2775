using Praetor.Core;
using Praetor.Core.Background;
using Praetor.Core.Memory;

namespace Praetor.Runtime.Admission;

/// <summary>The memory that holds the state.</summary>
public interface IManagedHeap
{
    /// <summary>The most that it may hold.</summary>
    long LimitBytes { get; }

    /// <summary>What it holds now, garbage included. Cheap.</summary>
    long UsedBytes { get; }

    /// <summary>What counted towards the limit at the last collection, free memory included.</summary>
    long CommittedBytes => 0;

    /// <summary>Collects garbage and returns what is left. Expensive.</summary>
    Task<long> CollectAsync();

    /// <summary>Runs a collection that measures nothing.</summary>
    void Tend(Upkeep upkeep)
    {
    }
}

#pragma warning disable RS0030 // The one place that runs the collector.
/// <summary>The heap of this process. The runtime derives its limit from a setting, the cgroup or the machine.</summary>
public sealed class ProcessHeap : IManagedHeap
{
    private const int MaxPolls = 6000;

    private static readonly TimeSpan s_poll = TimeSpan.FromMilliseconds(10);

    private long _holeBytes;
    private int _holesSeenAt;

    static ProcessHeap() => SpareArrays.ReleaseFreed = Compact;

    /// <inheritdoc/>
    public long LimitBytes { get; } = HostShape.Current.MemoryBytes;

    /// <inheritdoc/>
    public long UsedBytes => GC.GetTotalMemory(forceFullCollection: false) + HoleBytes();

    /// <inheritdoc/>
    public long CommittedBytes => GC.GetGCMemoryInfo().TotalCommittedBytes;

    /// <summary>Collects in the background, because the pause for a large heap would cause an election.</summary>
    public async Task<long> CollectAsync()
    {
        long before = LastFullCollection();
        GC.Collect(GC.MaxGeneration, GCCollectionMode.Forced, blocking: false);
        // The collector runs in real time, whatever clock the agent has.
        for (int poll = 0; poll < MaxPolls && LastFullCollection() == before; poll++)
            await TimeProvider.System.Delay(s_poll).ConfigureAwait(false);
        // Requests have left new garbage meanwhile.
        GC.Collect(1);
        return UsedBytes;
    }

    /// <inheritdoc/>
    public void Tend(Upkeep upkeep)
    {
        if (upkeep == Upkeep.Young)
            GC.Collect(1);
        else if (upkeep == Upkeep.Sweep)
            GC.Collect(GC.MaxGeneration, GCCollectionMode.Forced, blocking: false);
        else
            Compact();
    }

    private static void Compact() => GC.Collect(GC.MaxGeneration, GCCollectionMode.Aggressive, blocking: true, compacting: true);

    /// <summary>
    /// The free memory between pinned arrays, above a small share. Pages of FASTER leave it. It counts towards the limit and serves no
    /// other object, but the collector reports it as free.
    /// </summary>
    private long HoleBytes()
    {
        const int PinnedHeap = 4, FreeShare = 32;
        int collections = GC.CollectionCount(0);
        if (collections != _holesSeenAt)
        {
            _holesSeenAt = collections;
            _holeBytes = Math.Max(GC.GetGCMemoryInfo().GenerationInfo[PinnedHeap].FragmentationAfterBytes - (LimitBytes / FreeShare), 0);
        }

        return _holeBytes;
    }

    private static long LastFullCollection() =>
        Math.Max(GC.GetGCMemoryInfo(GCKind.Background).Index, GC.GetGCMemoryInfo(GCKind.FullBlocking).Index);
}
