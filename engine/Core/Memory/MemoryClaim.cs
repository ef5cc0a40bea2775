namespace Praetor.Core.Memory;

/// <summary>The memory that a write needs for good. Wire format: existing values never change.</summary>
public enum MemoryNeed : byte
{
    /// <summary>It adds nothing that matters.</summary>
    None = 0,

    /// <summary>It adds state, but an operator may need it to free memory.</summary>
    Reserve = 1,

    /// <summary>It adds state.</summary>
    Ordinary = 2,
}

/// <summary>A question whether a heap has room, for growth or for work.</summary>
/// <param name="Need">The kind of growth; none for work.</param>
/// <param name="WorkBytes">What the work takes until it ends.</param>
public readonly record struct MemoryClaim(MemoryNeed Need, long WorkBytes = 0)
{
    /// <summary>The claim of a new object.</summary>
    public static MemoryClaim Ordinary => new(MemoryNeed.Ordinary);

    /// <summary>True if an earlier collection must not settle it. Otherwise growth gets the doubt while much room is left.</summary>
    public bool IsExact { get; init; }

    /// <summary>The claim of work that ends a server if it does not fit.</summary>
    public static MemoryClaim OfWork(long bytes) => new(MemoryNeed.None, bytes) { IsExact = true };
}

/// <summary>The answer to a claim.</summary>
public enum MemoryVerdict
{
    /// <summary>There is room.</summary>
    Fits,

    /// <summary>Ask again after the next collection, or the next report.</summary>
    Waits,

    /// <summary>There is no room, and nothing can make any.</summary>
    Lacks,
}
