namespace Praetor.Core.Codec;

/// <summary>The 64-bit FNV-1 hash. Not for secrets.</summary>
public static class Fnv64
{
    private const ulong Basis = 14695981039346656037;
    private const ulong Prime = 1099511628211;

    /// <summary>Hashes bytes.</summary>
    public static ulong Of(ReadOnlySpan<byte> bytes) => Continue(Basis, bytes);

    /// <summary>Hashes bytes that follow those of an earlier hash.</summary>
    public static ulong Continue(ulong hash, ReadOnlySpan<byte> bytes)
    {
        foreach (byte each in bytes)
            hash = (hash * Prime) ^ each;
        return hash;
    }
}
