using System.Numerics;
using System.Runtime.InteropServices;
using Praetor.Core.Codec;

namespace Praetor.Core.Views;

/// <summary>
/// A digest is the sum of the hashes of a view's rows, for each of some buckets. An agent that resumes sends its digest, and gets the rows
/// of the buckets that differ. Wire format: the functions never change.
/// </summary>
internal static class Digest
{
    public const int MaxBuckets = 256;

    private const int RowsPerBucket = 16;

    /// <summary>Returns the number of buckets for so many rows.</summary>
    public static int BucketsFor(int rows) => (int)BitOperations.RoundUpToPowerOf2((uint)Math.Clamp(rows / RowsPerBucket, 1, MaxBuckets));

    public static int BucketOf(ulong keyHash, int buckets) => (int)(keyHash % (uint)buckets);

    public static ulong HashOf(string key) => HashOf(MemoryMarshal.AsBytes(key.AsSpan()));

    /// <summary>The hash of a row, which counts for the sum of its bucket.</summary>
    public static ulong HashOf(ulong keyHash, ReadOnlySpan<byte> value) => Mix(keyHash + Fnv64.Of(value));

    public static ulong HashOf(ReadOnlySpan<byte> bytes) => Mix(Fnv64.Of(bytes));

    /// <summary>Two rows whose last bytes change in opposite directions would cancel each other in a sum of plain FNV hashes.</summary>
    private static ulong Mix(ulong hash)
    {
        hash = (hash ^ (hash >> 30)) * 0xBF58476D1CE4E5B9;
        hash = (hash ^ (hash >> 27)) * 0x94D049BB133111EB;
        return hash ^ (hash >> 31);
    }
}
