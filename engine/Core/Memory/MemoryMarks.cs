namespace Praetor.Core.Memory;

/// <summary>How full a heap is without its garbage. The metric <c>memory.state</c> has these numbers.</summary>
public enum MemoryState
{
    /// <summary>Nothing but caches gives way.</summary>
    Ample = 0,

    /// <summary>Old roots, stalled readers and long outputs give way, so that they do not take the room of new objects.</summary>
    Shedding = 1,

    /// <summary>Lifelines have given way, too, and growth is refused.</summary>
    Full = 2,

    /// <summary>The reserve for logins and restores is used up.</summary>
    Exhausted = 3,
}

/// <summary>The bytes at which the states of a heap begin (config 5.13). Pure.</summary>
/// <param name="LimitBytes">The most that the heap may hold.</param>
/// <param name="Percent">limits.state.memory_percent; 0 for an agent that refuses no write.</param>
/// <param name="LockBytes">What the end of all sessions and the loss of all peers would take. Neither can be refused.</param>
public readonly record struct MemoryMarks(long LimitBytes, int Percent, long LockBytes = 0)
{
    /// <summary>An agent that refuses no write needs no reserve, so it may fill more than a server does by default.</summary>
    private const int PercentWithoutWrites = 80;

    /// <summary>The collector needs this much, however small the heap is.</summary>
    private const int LeastFreeBytes = 16 << 20;

    /// <summary>What a replay of the log may take beyond the state that it builds.</summary>
    private const int ReplayBytes = 4 << 20;

    /// <summary>No state takes more memory for a byte of its snapshot.</summary>
    private const int MostBytesPerStoredByte = 24;

    /// <summary>Where <see cref="MemoryState.Shedding"/> begins.</summary>
    public long SheddingBytes => FullBytes / 8 * 7;

    /// <summary>Where <see cref="MemoryState.Full"/> begins. Locks lower it if they need over a third of the rest.</summary>
    public long FullBytes => SettingBytes - Math.Max(0, LockBytes - ThirdBytes);

    /// <summary>Where <see cref="MemoryState.Exhausted"/> begins. A small heap has no reserve that it could spare.</summary>
    public long ExhaustedBytes => Math.Max(Math.Min(FullBytes + ThirdBytes, Before(ReplayBytes)), SheddingBytes);

    /// <summary>Fewer bytes change no decision.</summary>
    public long SmallBytes => LimitBytes / 100;

    /// <summary>True if the end of all sessions would take more than the setting leaves free.</summary>
    public bool HasManyLocks => FullBytes < SettingBytes;

    private long SettingBytes => LimitBytes / 100 * (Percent > 0 ? Percent : PercentWithoutWrites);

    private long ThirdBytes => (LimitBytes - SettingBytes) / 3;

    /// <summary>True if a heap is so much smaller than another that its reserve does not cover the difference.</summary>
    public static bool IsSmaller(long bytes, long otherBytes) => bytes < otherBytes / 10 * 9;

    /// <summary>The state of a heap with these live bytes.</summary>
    public MemoryState StateOf(long liveBytes)
    {
        if (liveBytes >= ExhaustedBytes)
            return MemoryState.Exhausted;
        if (liveBytes >= FullBytes)
            return MemoryState.Full;
        return liveBytes >= SheddingBytes ? MemoryState.Shedding : MemoryState.Ample;
    }

    /// <summary>The live bytes from which a claim lacks room.</summary>
    public long Of(MemoryClaim claim) => claim.Need switch
    {
        MemoryNeed.Ordinary => FullBytes,
        MemoryNeed.Reserve => FullBytes + ThirdBytes,
        _ => Before(claim.WorkBytes),
    };

    /// <summary>The live bytes from which work does not fit. A tenth stays free for the collector and for other requests.</summary>
    public long Before(long workBytes) => LimitBytes - Math.Max(LimitBytes / 10, LeastFreeBytes) - workBytes;

    /// <summary>True if a heap has used a quarter of the room above a mark.</summary>
    public bool IsFarAbove(long usedBytes, long markBytes) => usedBytes >= markBytes + ((LimitBytes - markBytes) / 4);

    /// <summary>True if twice these bytes stay below the setting.</summary>
    public bool FitsTwice(long usedBytes) => 2 * usedBytes < (Percent > 0 ? FullBytes : LimitBytes);

    /// <summary>True if the state of a snapshot certainly fits beside all that the heap holds. A quarter stays free.</summary>
    /// <remarks>The record heap keeps the values of keys in at most a quarter of the memory. The load buffers one record.</remarks>
    public bool FitsSecondState(long snapshotBytes, long usedBytes, long valueBytes = 0, int longestRecord = 0) =>
        usedBytes + ((snapshotBytes - valueBytes) * MostBytesPerStoredByte) + Math.Min(2 * valueBytes, LimitBytes / 4)
            + (4L * longestRecord) < LimitBytes / 4 * 3;
}
