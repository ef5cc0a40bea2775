using Branch = Praetor.Core.Mvcc.TreeNode<Praetor.Core.Mvcc.TreeNode>;

namespace Praetor.Core.Mvcc;

/// <summary>A key whose value differs between two versions of an index.</summary>
/// <param name="Key">The key.</param>
/// <param name="Before">The old value; the default if there was none.</param>
/// <param name="After">The new value; the default if there is none.</param>
public readonly record struct IndexDifference<T>(ReadOnlyMemory<byte> Key, T? Before, T? After);

/// <summary>Compares two versions of an index. Nodes that both share are skipped, so it costs as much as the writes between them.</summary>
public static class OrderedIndexDifference
{
    /// <summary>Returns all keys whose values are different objects or numbers, in byte order.</summary>
    public static IEnumerable<IndexDifference<T>> Between<T>(OrderedIndex<T> before, OrderedIndex<T> after) =>
        ReferenceEquals(before, after) || ReferenceEquals(before.Root, after.Root) ? [] : Walk<T>(new(before.Root), new(after.Root));

    /// <summary>Of two places with different first keys, the lower cannot be a shared node; with equal keys, the taller cannot.</summary>
    private static IEnumerable<IndexDifference<T>> Walk<T>(Place old, Place next)
    {
        while (!old.IsAtEnd || !next.IsAtEnd)
        {
            if (old.Child is { } child && ReferenceEquals(child, next.Child))
            {
                old.Skip();
                next.Skip();
                continue;
            }

            int order = old.IsAtEnd ? 1 : next.IsAtEnd ? -1 : old.CompareTo(next);
            int height = Math.Max(order <= 0 ? old.Height : 0, order >= 0 ? next.Height : 0);
            if (height > 0)
            {
                if (order <= 0 && old.Height == height)
                    old.Descend();
                if (order >= 0 && next.Height == height)
                    next.Descend();
                continue;
            }

            (T? was, T? now) = (order <= 0 ? old.Value<T>() : default, order >= 0 ? next.Value<T>() : default);
            if (order != 0 || !IsSame(was, now))
                yield return new IndexDifference<T>((order < 0 ? old : next).FirstKey, was, now);
            if (order <= 0)
                old.Skip();
            if (order >= 0)
                next.Skip();
        }
    }

    private static bool IsSame<T>(T one, T other) =>
        typeof(T).IsValueType ? EqualityComparer<T>.Default.Equals(one, other) : ReferenceEquals(one, other);

    /// <summary>A position in a tree: at an entry of a leaf, or at a child of a branch.</summary>
    private sealed class Place
    {
        /// <summary>The node and the position in it at each height.</summary>
        private readonly (TreeNode Node, int At)[] _path;

        public Place(TreeNode root)
        {
            for (TreeNode node = root; node is Branch branch; node = branch.Items[0])
                Height++;
            _path = new (TreeNode, int)[Height + 1];
            _path[Height] = (root, -1);
            Skip();
        }

        /// <summary>0 in a leaf.</summary>
        public int Height { get; private set; }

        public bool IsAtEnd => Height == _path.Length;

        public TreeNode? Child => Height == 0 || IsAtEnd ? null : ((Branch)_path[Height].Node).Items[_path[Height].At];

        public ReadOnlyMemory<byte> FirstKey
        {
            get
            {
                (TreeNode node, int at) = _path[Height];
                for (int height = Height; height > 0; height--)
                    (node, at) = (((Branch)node).Items[at], 0);
                return node.Keys.Memory(at);
            }
        }

        public T Value<T>() => ((TreeNode<T>)_path[0].Node).Items[_path[0].At];

        public int CompareTo(Place other) => FirstKey.Span.SequenceCompareTo(other.FirstKey.Span);

        public void Descend()
        {
            _path[Height - 1] = (Child!, 0);
            Height--;
        }

        /// <summary>Passes the entry, or all of the child.</summary>
        public void Skip()
        {
            while (!IsAtEnd && ++_path[Height].At == _path[Height].Node.Count)
                Height++;
        }
    }
}
