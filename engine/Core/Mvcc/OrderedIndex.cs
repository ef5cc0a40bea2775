using System.Diagnostics.CodeAnalysis;
using Branch = Praetor.Core.Mvcc.TreeNode<Praetor.Core.Mvcc.TreeNode>;

namespace Praetor.Core.Mvcc;

/// <summary>
/// An immutable sorted map from key bytes to small values: a B+tree whose versions share nodes. Readers may keep a version for as long as
/// they like. A writer creates the next one with <see cref="Begin"/>.
/// </summary>
/// <typeparam name="T">Type of the values: a small struct for scans, or a reference to an immutable record.</typeparam>
public sealed class OrderedIndex<T>
{
    /// <summary>An empty index.</summary>
    public static readonly OrderedIndex<T> Empty = new(TreeNode<T>.Empty(null), 0);

    internal OrderedIndex(TreeNode root, int count)
    {
        Root = root;
        Count = count;
    }

    internal TreeNode Root { get; }

    /// <summary>Number of keys.</summary>
    public int Count { get; }

    /// <summary>Starts the next version. Readers and other batches are not affected.</summary>
    public OrderedIndexBatch<T> Begin() => new(this);

    /// <summary>Finds a key. O(log n), no allocation.</summary>
    public bool TryGet(ReadOnlySpan<byte> key, [MaybeNullWhen(false)] out T value)
    {
        TreeNode<T>? leaf = Find(Root, key, out int at);
        value = leaf is null ? default : leaf.Items[at];
        return leaf is not null;
    }

    /// <summary>
    /// Returns the entries whose key starts with <paramref name="prefix"/>, in byte order. An empty prefix returns all entries.
    /// </summary>
    public OrderedIndexScan<T> Scan(byte[] prefix) => new(Root, prefix, prefix);

    /// <summary>Returns the entries with <paramref name="prefix"/> whose key is at or after <paramref name="from"/>.</summary>
    public OrderedIndexScan<T> ScanFrom(byte[] prefix, byte[] from) =>
        new(Root, prefix, from.AsSpan().SequenceCompareTo(prefix) > 0 ? from : prefix);

    /// <summary>Returns the leaf that has a key, and the position in it; null if there is none.</summary>
    internal static TreeNode<T>? Find(TreeNode node, ReadOnlySpan<byte> key, out int at)
    {
        while (node is Branch branch)
            node = branch.Items[branch.ChildFor(key)];
        var leaf = (TreeNode<T>)node;
        at = leaf.Keys.LowerBound(key);
        return at < leaf.Count && leaf.Keys[at].SequenceEqual(key) ? leaf : null;
    }
}
