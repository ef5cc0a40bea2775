using Praetor.Core.Background;
using Praetor.Core.State;
using Praetor.Runtime.Admission;

namespace Praetor.Runtime.Consensus;

/// <summary>Gives back the memory of the catalog's replaced rows when no further change of the catalog does. Apply thread only.</summary>
/// <param name="state">The state.</param>
/// <param name="heap">The memory. Its collections run in the background.</param>
/// <param name="time">The clock.</param>
internal sealed class RowUpkeep(StateMachine state, IManagedHeap heap, TimeProvider time)
{
    private static readonly TimeSpan s_betweenSteps = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan s_firstPatience = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan s_mostPatience = TimeSpan.FromMinutes(10);

    private long _lastStep;
    private long _lastCollection;
    private TimeSpan _patience = s_firstPatience;
    private Task _collection = Task.CompletedTask;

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
        if (!isNew && !(garbage.IsMuch && time.GetElapsedTime(_lastCollection) >= _patience))
            return;
        _patience = isNew ? s_firstPatience : 2 * _patience < s_mostPatience ? 2 * _patience : s_mostPatience;
        (_lastCollection, _collection) = (_lastStep, heap.CollectAsync());
        Duties.OfProcess.Track("collection of rows", _collection);
    }

    /// <summary>For a loop that is never idle.</summary>
    public void AfterBatch()
    {
        if (time.GetElapsedTime(_lastStep) >= s_betweenSteps)
            Step();
    }
}
