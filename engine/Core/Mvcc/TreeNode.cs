namespace Praetor.Core.Mvcc;

/// <summary>
/// A B+tree node. Only the batch that created it (<see cref="Owner"/>) may change it. After the commit, no code holds that token, so the
/// node's keys and items never change again.
/// </summary>
internal abstract class TreeNode(object? owner, KeyBlock keys)
{
    /// <summary>
    /// Maximum number of keys in a leaf, and of children in a branch. A write copies this many references, about 300 bytes per level.
    /// </summary>
    public const int Capacity = 32;

    /// <summary>A smaller node is merged with a neighbour if both fit into one.</summary>
    public const int MergeBelow = Capacity / 4;

    /// <summary>
    /// The token of the batch. After the commit, <see cref="OrderedIndexTotals"/> may put the node's total here, which needs no room in all
    /// other trees.
    /// </summary>
    public object? Owner = owner;

    /// <summary>Leaf: the keys. Branch: Keys[i] is a lower bound of all keys below Items[i]. Keys[0] is never compared.</summary>
    public KeyBlock Keys = keys;

    public int Count => Keys.Count;

    /// <summary>True if this many keys with this total size must not be added. At least four keys always fit.</summary>
    public bool IsFullFor(int keys, int bytes) => IsFull(Count, Keys.KeyBytes, keys, bytes);

    /// <summary>The same for a node that is not made yet.</summary>
    public static bool IsFull(int count, int keyBytes, int keys, int bytes) =>
        count + keys > Capacity || keyBytes + bytes > KeyBlock.MaxBytes;

    /// <summary>In a branch: position of the child that may contain <paramref name="key"/>.</summary>
    public int ChildFor(ReadOnlySpan<byte> key) => Keys.UpperBound(key, 1) - 1;
}

/// <summary>A node with its items: values in a leaf, children in a branch.</summary>
internal sealed class TreeNode<TItem>(object? owner, KeyBlock keys, TItem[] items) : TreeNode(owner, keys)
{
    /// <summary>Hardly longer than the keys, because a client agent has thousands of tiny trees.</summary>
    public TItem[] Items = items;

    public static TreeNode<TItem> Empty(object? owner) => new(owner, KeyBlock.Empty, []);

    public TreeNode<TItem> OwnedBy(object owner)
    {
        if (ReferenceEquals(Owner, owner))
            return this;
        var copy = new TreeNode<TItem>(owner, Keys, new TItem[Math.Min(Count + 1, Capacity)]);
        Items.AsSpan(0, Count).CopyTo(copy.Items);
        return copy;
    }

    public void Insert(int at, ReadOnlySpan<byte> key, TItem item)
    {
        if (Count == Items.Length)
            Array.Resize(ref Items, Math.Min((2 * Count) + 1, Capacity));
        Array.Copy(Items, at, Items, at + 1, Count - at);
        Items[at] = item;
        Keys = Keys.Insert(at, key);
    }

    /// <summary>Removes the items from one position up to another.</summary>
    public void Remove(int from, int to)
    {
        int count = Count;
        Array.Copy(Items, to, Items, from, count - to);
        Array.Clear(Items, count - (to - from), to - from);
        Keys = Keys.Remove(from, to);
    }

    /// <summary>Moves all items from <paramref name="from"/> on into a new node with the same owner.</summary>
    public TreeNode<TItem> SplitOff(int from)
    {
        int count = Count;
        var right = new TreeNode<TItem>(Owner, Keys.Slice(from, count), Items[from..count]);
        Array.Clear(Items, from, count - from);
        Keys = Keys.Slice(0, from);
        return right;
    }

    /// <summary>
    /// Appends a right neighbour with the keys <paramref name="rightKeys"/>. They are passed separately, because a branch does not maintain
    /// its own Keys[0].
    /// </summary>
    public void AppendAll(TreeNode<TItem> right, KeyBlock rightKeys)
    {
        Items = [.. Items.AsSpan(0, Count), .. right.Items.AsSpan(0, right.Count)];
        Keys = Keys.Append(rightKeys);
    }
}
