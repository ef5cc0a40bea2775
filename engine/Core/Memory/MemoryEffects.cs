namespace Praetor.Core.Memory;

/// <summary>A look at a heap.</summary>
/// <param name="Marks">Its marks.</param>
/// <param name="UsedBytes">What it holds, garbage included.</param>
/// <param name="CacheBytes">The ledger's estimate of its caches.</param>
/// <param name="LifelineBytes">The ledger's estimate of its lifelines.</param>
public readonly record struct MemorySample(MemoryMarks Marks, long UsedBytes, long CacheBytes, long LifelineBytes);

/// <summary>Why a heap is looked at.</summary>
public enum LookCause
{
    /// <summary>Writes have come, or the collector has run.</summary>
    Routine,

    /// <summary>The state decides how much of a check's output stays, so it must be recent.</summary>
    Output,

    /// <summary>Deletes were applied, or the apply loop rests. Old roots may then be all that keeps their garbage.</summary>
    Deletes,

    /// <summary>An entry was replayed. A replay lacks the pauses in which its entries were admitted.</summary>
    Replay,
}

/// <summary>A collection that measures nothing. Others offer the moment for it.</summary>
public enum Upkeep
{
    /// <summary>Collects new objects while few of them live, so that no later pause must copy many.</summary>
    Young,

    /// <summary>Collects the garbage of an agent at rest in the background, to see whether its heap is small enough to compact.</summary>
    Sweep,

    /// <summary>Compacts the heap of an agent at rest, and releases its free pages.</summary>
    Compaction,
}

/// <summary>What a claim remembers of its arrival. Collections are numbered from 1.</summary>
/// <param name="Ended">The last collection that had ended.</param>
/// <param name="FirstCurrent">The first collection that knows of all deletes before it.</param>
/// <param name="FirstLater">The first collection that begins after it, and so knows of all growth before it.</param>
public readonly record struct ClaimArrival(long Ended, long FirstCurrent, long FirstLater);

/// <summary>What the shell of <see cref="MemoryPressure"/> must do. After each step or result it also tells the ledger its rooms.</summary>
[Flags]
public enum MemoryEffects
{
    /// <summary>Nothing.</summary>
    None = 0,

    /// <summary>Wait for the running collection before going on.</summary>
    Pause = 1,

    /// <summary>Make all holders fit their room.</summary>
    Trim = 2,

    /// <summary>Empty all caches before the collection.</summary>
    EvictCaches = 4,

    /// <summary>Let go of the roots of the history window, and free the rows that no root reaches.</summary>
    ForgetOldRoots = 8,

    /// <summary>Disconnect stalled readers: all of them if the state is exhausted, otherwise the older half.</summary>
    CutOffReaders = 16,

    /// <summary>Collect all garbage, and report what is left to <see cref="MemoryPressure.Collected"/>.</summary>
    Collect = 32,
}
