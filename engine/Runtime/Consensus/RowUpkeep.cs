using Praetor.Core;
using Praetor.Core.State;
using Praetor.Runtime.Admission;

namespace Praetor.Runtime.Consensus;

/// <summary>
/// Gives back the memory that changes of the catalog leave: replaced rows, and replaced nodes of its trees. The collector would let such
/// old garbage grow as large as the state. Apply thread only.
/// </summary>
/// <param name="state">The state.</param>
/// <param name="heap">The memory. Its collections run in the background.</param>
/// <param name="time">The clock.</param>
internal sealed class RowUpkeep(StateMachine state, IManagedHeap heap, TimeProvider time)
{
    private const long LeastGrowthBytes = 96 << 20;

    private static readonly TimeSpan s_betweenSteps = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan s_firstPatience = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan s_mostPatience = TimeSpan.FromMinutes(10);

    private long _lastStep;
    private long _lastCollection;
    private TimeSpan _patience = s_firstPatience;
    private long _leastUsedBytes = long.MaxValue;
    private Task _collection = Task.CompletedTask;

    /// <summary>From so many instances on, the heap is collected when it has grown by a fifth, and by 96 MiB.</summary>
    public int ManyInstances { get; init; } = 250_000;

    /// <summary>True while the rows are being compacted. The next step should follow soon.</summary>
    public bool IsCompacting { get; private set; }

    /// <summary>False if a loop without work need not wake up for <see cref="Step"/>.</summary>
    public bool IsDue => IsCompacting || !_collection.IsCompleted || state.RowGarbage is { IsMuch: true };

    /// <summary>Frees what can be freed, and compacts a little.</summary>
    public void Step()
    {
        (_lastStep, IsCompacting) = (time.GetTimestamp(), false);
        if (state.RowGarbage is not { } garbage || (IsCompacting = garbage.Reclaim()) || !_collection.IsCompleted)
            return;
        bool isNew = garbage.TakeNeedOfCollection();
        // A reader may have held an old root during the last collection.
        if (isNew || (garbage.IsMuch && time.GetElapsedTime(_lastCollection) >= _patience))
            _patience = isNew ? s_firstPatience : 2 * _patience < s_mostPatience ? 2 * _patience : s_mostPatience;
        else if (!HasGrown())
            return;
        (_lastCollection, _leastUsedBytes, _collection) = (_lastStep, long.MaxValue, heap.CollectAsync());
        _collection.Detach("collection of rows");
    }

    /// <summary>For a loop that is never idle.</summary>
    public void AfterBatch()
    {
        if (time.GetElapsedTime(_lastStep) >= s_betweenSteps)
            Step();
    }

    private bool HasGrown()
    {
        if (state.Root.Catalog.ServiceCount < ManyInstances)
            return false;
        long used = heap.UsedBytes;
        _leastUsedBytes = Math.Min(_leastUsedBytes, used);
        return used - _leastUsedBytes > Math.Max(LeastGrowthBytes, _leastUsedBytes / 5)
            && time.GetElapsedTime(_lastCollection) >= s_firstPatience;
    }
}
