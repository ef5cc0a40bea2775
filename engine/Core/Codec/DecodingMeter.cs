namespace Praetor.Core.Codec;

/// <summary>
/// Tells the owner of a thread what decoding has allocated, while it runs. A text of many small values takes up to fifty times its size,
/// and only a measurement knows how much. Apply has no meter, so its results never depend on one.
/// </summary>
public readonly ref struct DecodingMeter : IDisposable
{
    /// <summary>A decoder calls <see cref="Report"/> after so many values.</summary>
    public const int StepValues = 1024;

    [ThreadStatic]
    private static Action<long>? t_allocated;

    [ThreadStatic]
    private static long t_startBytes;

    /// <summary>Measures this thread until the result is disposed.</summary>
    /// <param name="allocated">Takes all bytes so far, and throws to end the decoding. Null measures nothing.</param>
    public static DecodingMeter Begin(Action<long>? allocated)
    {
        t_allocated = allocated;
        t_startBytes = allocated is null ? 0 : GC.GetAllocatedBytesForCurrentThread();
        return default;
    }

    /// <summary>Tells the owner, if there is one.</summary>
    public static void Report() => t_allocated?.Invoke(GC.GetAllocatedBytesForCurrentThread() - t_startBytes);

    /// <inheritdoc/>
    public void Dispose() => t_allocated = null;
}
