namespace Praetor.Core.Background;

/// <summary>
/// Marks the start of a thread that its owner can do without. While an agent starts, any other thread that the system refuses ends it.
/// </summary>
public readonly ref struct SpareThread : IDisposable
{
    /// <summary>True on a thread that is starting such a one.</summary>
    [field: ThreadStatic]
    public static bool IsStarting { get; private set; }

    /// <summary>Sets the mark until the result is disposed.</summary>
    public static SpareThread Starting()
    {
        IsStarting = true;
        return default;
    }

    /// <inheritdoc/>
    public void Dispose() => IsStarting = false;
}
