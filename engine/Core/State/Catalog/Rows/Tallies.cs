using Praetor.Core.Mvcc;

namespace Praetor.Core.State.Catalog.Rows;

/// <summary>An index that counts how often each key occurs.</summary>
internal static class Tallies
{
    /// <summary>Changes the count of a key. At 0 the key is removed.</summary>
    public static void Tally(this OrderedIndexBatch<long> counts, ReadOnlySpan<byte> key, int change)
    {
        counts.TryGet(key, out long count);
        if (count + change == 0)
            counts.Remove(key);
        else
            counts.Set(key, count + change);
    }
}
