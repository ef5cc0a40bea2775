using Praetor.Core.State;

namespace Praetor.Runtime.Consensus;

/// <summary>Gives back the memory of the catalog's replaced rows when no further change of the catalog does. Apply thread only.</summary>
/// <param name="state">The state.</param>
/// <param name="time">The clock.</param>
/// <param name="collect">Begins a full collection in the background.</param>
internal sealed class RowUpkeep(StateMachine state, TimeProvider time, Action collect)
{
    private static readonly TimeSpan s_betweenSteps = TimeSpan.FromMilliseconds(100);

    private static readonly TimeSpan s_firstPatience = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan s_mostPatience = TimeSpan.FromMinutes(10);

    private long _lastStep;
    private long _lastCollection;
    private TimeSpan _patience = s_firstPatience;

    /// <summary>True while the heap is being compacted. The next step should follow soon.</summary>
    public bool IsCompacting { get; private set; }

    /// <summary>False if a loop without work need not wake up for <see cref="Step"/>.</summary>
    public bool IsDue => IsCompacting || state.RowGarbage is { IsMuch: true };

    /// <summary>Frees what can be freed, and compacts a little.</summary>
    public void Step()
    {
        (_lastStep, IsCompacting) = (time.GetTimestamp(), false);
        if (state.RowGarbage is not { } garbage || (IsCompacting = garbage.Reclaim()))
            return;
        bool isNew = garbage.TakeNeedOfCollection();
        // A reader may have held an old root during the last collection.
        if (!isNew && !(garbage.IsMuch && time.GetElapsedTime(_lastCollection) >= _patience))
            return;
        (_lastCollection, _patience) = (_lastStep, isNew ? s_firstPatience : _patience < s_mostPatience ? 2 * _patience : _patience);
        collect();
    }

    /// <summary>For a loop that is never idle.</summary>
    public void AfterBatch()
    {
        if (time.GetElapsedTime(_lastStep) >= s_betweenSteps)
            Step();
    }
}
