using Praetor.Core.State;

namespace Praetor.Runtime.Consensus;

/// <summary>Gives back the memory of the catalog's replaced rows when no further change of the catalog does. Apply thread only.</summary>
/// <param name="state">The state.</param>
/// <param name="time">The clock.</param>
/// <param name="collect">Begins a full collection in the background.</param>
internal sealed class RowUpkeep(StateMachine state, TimeProvider time, Action collect)
{
    private static readonly TimeSpan s_betweenSteps = TimeSpan.FromMilliseconds(100);

    private long _lastStep;

    /// <summary>True while the heap is being compacted. The next step should follow soon.</summary>
    public bool IsCompacting { get; private set; }

    /// <summary>False if a loop without work need not wake up for <see cref="Step"/>.</summary>
    public bool IsDue => IsCompacting || state.RowGarbage is { IsMuch: true };

    /// <summary>Takes a few milliseconds at most.</summary>
    public void Step()
    {
        _lastStep = time.GetTimestamp();
        IsCompacting = state.RowGarbage?.Reclaim() == true;
        if (!IsCompacting && state.RowGarbage?.TakeNeedOfCollection() == true)
            collect();
    }

    /// <summary>For a loop that is never idle.</summary>
    public void AfterBatch()
    {
        if (time.GetElapsedTime(_lastStep) >= s_betweenSteps)
            Step();
    }
}
