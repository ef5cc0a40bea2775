using Branch = Praetor.Core.Mvcc.TreeNode<Praetor.Core.Mvcc.TreeNode>;

namespace Praetor.Core.Mvcc;

/// <summary>What the entries of a range add up to.</summary>
/// <param name="Count">Number of entries.</param>
/// <param name="Bytes">Sum of their sizes.</param>
/// <param name="Index">The highest of their indexes; 0 without entries.</param>
public readonly record struct RangeTotal(int Count, long Bytes, long Index)
{
    /// <summary>Returns the total of this range and another.</summary>
    public RangeTotal Plus(RangeTotal other) => new(Count + other.Count, Bytes + other.Bytes, Math.Max(Index, other.Index));
}

/// <summary>
/// Adds up ranges of an index. A node keeps its total once a reader has needed it, and versions share their nodes. So a reader visits the
/// two ends of its range and the nodes that were written since the last reader, and a write costs nothing more. Thread-safe.
/// </summary>
public static class OrderedIndexTotals
{
    /// <summary>Returns the first key behind all keys with a prefix; null if there is none.</summary>
    public static byte[]? EndOf(ReadOnlySpan<byte> prefix)
    {
        if (prefix.TrimEnd(byte.MaxValue).ToArray() is not { Length: > 0 } end)
            return null;
        end[^1]++;
        return end;
    }

    /// <summary>Returns the lower of two ends. Null is behind all keys.</summary>
    public static byte[]? FirstOf(byte[]? one, byte[]? other) =>
        one is null || (other is not null && other.AsSpan().SequenceCompareTo(one) < 0) ? other : one;

    /// <summary>Returns the total of a range.</summary>
    /// <param name="index">The index.</param>
    /// <param name="from">The first key of the range.</param>
    /// <param name="until">The first key behind it, which is above <paramref name="from"/>; null for none.</param>
    /// <param name="measure">The total of one entry. All versions of an index must be measured alike.</param>
    internal static RangeTotal Of<T>(OrderedIndex<T> index, ReadOnlySpan<byte> from, byte[]? until, Func<T, RangeTotal> measure) =>
        Of(index.Root, from, until, measure);

    private static RangeTotal Of<T>(TreeNode node, ReadOnlySpan<byte> from, byte[]? until, Func<T, RangeTotal> measure)
    {
        bool isWhole = from.IsEmpty && until is null;
        if (isWhole && node.Owner is RangeTotal kept)
            return kept;
        RangeTotal total = default;
        if (node is Branch branch)
        {
            (int first, int last) = (from.IsEmpty ? 0 : branch.ChildFor(from), until is null ? branch.Count - 1 : branch.ChildFor(until));
            for (int at = first; at <= last; at++)
                total = total.Plus(Of(branch.Items[at], at == first ? from : default, at == last ? until : null, measure));
        }
        else
        {
            T[] items = ((TreeNode<T>)node).Items;
            for (int at = node.Keys.LowerBound(from), end = until is null ? node.Count : node.Keys.LowerBound(until); at < end; at++)
                total = total.Plus(measure(items[at]));
        }

        if (isWhole)
            node.Owner = total;
        return total;
    }
}
