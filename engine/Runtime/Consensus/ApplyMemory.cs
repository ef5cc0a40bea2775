using Praetor.Core.Memory;
using Praetor.Core.State;
using Praetor.Core.State.Limits;
using Praetor.Runtime.Admission;

namespace Praetor.Runtime.Consensus;

/// <summary>
/// What the apply loop does for the owner of memory: it lets go of old roots, and keeps a replay within the memory in which its entries
/// were admitted. They came with pauses for the collector, which a replay lacks. Apply thread only.
/// </summary>
/// <param name="state">The state.</param>
/// <param name="memory">The owner. Optional.</param>
/// <param name="rows">Frees replaced rows.</param>
/// <param name="forgetOldRoots">Lets go of the roots that keep deleted keys and replaced rows.</param>
internal sealed class ApplyMemory(StateMachine state, AgentMemory? memory, RowUpkeep rows, Action forgetOldRoots)
{
    /// <summary>Number of deleted keys and changed names of the catalog between two looks at the heap.</summary>
    private const int ChangesPerLook = 256;

    private long _changesSinceLook;
    private volatile bool _mustGiveWay;

    /// <summary>True if entries must be applied one at a time, because a batch of deletes frees nothing before its end.</summary>
    public bool IsTight => memory is { Marks: { Percent: > 0 } marks, UsedBytes: var usedBytes }
        && usedBytes >= marks.Before(Growth.MostDeletingBytes(state.Root, usedBytes));

    /// <summary>Number of bytes to read back from the log at once.</summary>
    public int ReadBytes => IsTight ? 256 << 10 : 4 << 20;

    /// <summary>Asks for <see cref="GiveWay"/>. Any thread.</summary>
    public void Demand() => _mustGiveWay = true;

    /// <summary>Counts the deleted keys and changed names of a batch.</summary>
    public void AfterChanges(long count)
    {
        if ((_changesSinceLook += count) >= ChangesPerLook)
            Look();
        else
            GiveWay();
    }

    /// <summary>Old roots keep deleted keys and rows, so without this a delete would take memory and free none.</summary>
    public void Look()
    {
        _changesSinceLook = 0;
        memory?.Look(LookCause.Deletes);
        GiveWay();
    }

    /// <summary>Lets go of old roots, if that was demanded.</summary>
    public void GiveWay()
    {
        bool isDemanded = _mustGiveWay && Interlocked.Exchange(ref _mustGiveWay, false);
        if (isDemanded || memory is { KeepsNoOldRoots: true })
            forgetOldRoots();
        if (isDemanded)
            rows.Step();
    }

    /// <summary>After an entry of a tight replay: waits for a collection that is due, and frees the rows that it has found.</summary>
    public void MakeRoom()
    {
        if (memory?.PauseFor(LookCause.Replay) is null)
            return;
        GiveWay();
        AwaitCollection();
        while (state.RowGarbage?.Reclaim() == true)
        {
            // Each call frees a part.
        }
    }

    /// <summary>It blocks the apply thread, which is not of the pool and must apply nothing until there is room.</summary>
    public void AwaitCollection() => memory?.Collection.GetAwaiter().GetResult();
}
