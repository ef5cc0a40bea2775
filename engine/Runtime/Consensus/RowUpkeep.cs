using Praetor.Core.State;
using Praetor.Runtime.Admission;

namespace Praetor.Runtime.Consensus;

/// <summary>Gives back the memory of the catalog's replaced rows when no further change of the catalog does. Apply thread only.</summary>
/// <param name="state">The state.</param>
/// <param name="memory">Learns of rows that only a collection frees. Optional.</param>
/// <param name="time">The clock.</param>
internal sealed class RowUpkeep(StateMachine state, AgentMemory? memory, TimeProvider time)
{
    private static readonly TimeSpan s_betweenSteps = TimeSpan.FromMilliseconds(100);

    private long _lastStep;
    private Task _collection = Task.CompletedTask;

    /// <summary>True while the rows are being compacted. The next step should follow soon.</summary>
    public bool IsCompacting { get; private set; }

    /// <summary>False if a loop without work need not wake up for <see cref="Step"/>.</summary>
    public bool IsDue => IsCompacting || !_collection.IsCompleted || state.RowGarbage is { IsMuch: true };

    /// <summary>Frees what can be freed, and compacts a little.</summary>
    public void Step()
    {
        _lastStep = time.GetTimestamp();
        IsCompacting = state.RowGarbage?.Reclaim() == true;
        if (IsCompacting || memory is null || state.RowGarbage is not { } garbage)
            return;
        // A collection that runs may have begun too early for these rows.
        if (memory.Collection.IsCompleted && garbage.TakeNeedOfCollection() is var isNew && (isNew || garbage.IsMuch))
            memory.NoteGarbage(isNew);
        _collection = memory.Collection;
    }

    /// <summary>For a loop that is never idle.</summary>
    public void AfterBatch()
    {
        if (time.GetElapsedTime(_lastStep) >= s_betweenSteps)
            Step();
    }
}
