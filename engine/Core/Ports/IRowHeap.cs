using Praetor.Core.Caching;

namespace Praetor.Core.Ports;

/// <summary>
/// The bytes of one catalog's rows, always in memory. The caller numbers the slots from 0, and fills a freed one again. One thread writes
/// and frees; any number of threads read filled slots at the same time. All its memory goes with the last reference to it.
/// </summary>
public interface IRowHeap
{
    /// <summary>The memory that holds the rows, with the room of freed rows that is not reclaimed yet.</summary>
    long MemoryBytes { get; }

    /// <summary>Fills an empty slot with a row of at least one byte.</summary>
    void Put(int slot, ReadOnlySpan<byte> row);

    /// <summary>Empties a slot.</summary>
    void Free(int slot);

    /// <summary>Returns a row. It is valid until this thread reads another.</summary>
    ReadOnlySpan<byte> Read(int slot);

    /// <summary>Reclaims room for a few milliseconds, as writes also do. False if there was too little to reclaim.</summary>
    bool Compact();
}

/// <summary>How a server keeps its catalog.</summary>
/// <param name="OpenHeap">Opens an empty heap. A restored catalog gets a new one.</param>
/// <param name="Budget">Counts what readers keep of it.</param>
/// <param name="RunAll">Runs jobs side by side, and returns when all have ended.</param>
public sealed record RowSettings(Func<IRowHeap> OpenHeap, ReadBudget Budget, Action<Action[]> RunAll)
{
    /// <summary>Replaced rows are freed in groups of about this size.</summary>
    public int EpochBytes { get; init; } = 32 * 1024;

    /// <summary>Called for each row that is decoded, so that tests can count them. Any thread. Optional.</summary>
    public Action? Decoding { get; init; }

    /// <summary>Receives the failure of a row that is missing or undecodable, before its reader does. Any thread. Optional.</summary>
    public Action<UnreadableStateException>? Unreadable { get; init; }
}
