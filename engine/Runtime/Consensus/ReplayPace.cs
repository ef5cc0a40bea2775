using Praetor.Core.State;
using Praetor.Runtime.Admission;

namespace Praetor.Runtime.Consensus;

/// <summary>
/// Keeps a replay of the log within the memory in which its entries were admitted. They came with pauses for the collector, which a
/// replay lacks. Apply thread only.
/// </summary>
/// <param name="state">The state.</param>
/// <param name="admission">Tells when memory is short. Optional.</param>
/// <param name="forgetOldRoots">Lets go of the roots that keep replaced rows.</param>
internal sealed class ReplayPace(StateMachine state, WriteAdmission? admission, Action forgetOldRoots)
{
    private long _liveBytes;

    /// <summary>True if entries must be applied one at a time, because a batch frees nothing before its end.</summary>
    public bool IsTight => admission?.FitsAnyBatch(state.Root) == false;

    /// <summary>Number of bytes to read back from the log at once.</summary>
    public int ReadBytes => IsTight ? 256 << 10 : 4 << 20;

    /// <summary>Waits for a collection and frees replaced rows, if the heap is filling up.</summary>
    public void MakeRoom()
    {
        if (admission?.HasGrownFrom(_liveBytes) != true)
            return;
        forgetOldRoots();
        // It blocks the apply thread, which is not of the pool and must apply nothing until there is room.
        _liveBytes = admission.CollectAsync().GetAwaiter().GetResult();
        while (state.RowGarbage?.Reclaim() == true)
        {
            // Each call frees a part.
        }
    }
}
