namespace Praetor.Api.Http.Pipeline;

/// <summary>
/// Limits the copies of long answers that HTTP/2 and forwarded streams need. Without a limit, a thousand blocking queries that end
/// together would occupy the memory of a thousand answers. Thread-safe, lock-free.
/// </summary>
internal sealed class OutputBudget(long limitBytes)
{
    private long _reserved;

    /// <summary>Bytes reserved now.</summary>
    public long ReservedBytes => Interlocked.Read(ref _reserved);

    /// <summary>Reserves bytes. Returns the requested number, or 0 if they are not available.</summary>
    public int Reserve(int bytes)
    {
        if (Interlocked.Add(ref _reserved, bytes) <= limitBytes)
            return bytes;
        Interlocked.Add(ref _reserved, -bytes);
        return 0;
    }

    /// <summary>Releases the number that <see cref="Reserve"/> returned.</summary>
    public void Return(int reserved)
    {
        if (reserved > 0)
            Interlocked.Add(ref _reserved, -reserved);
    }
}
