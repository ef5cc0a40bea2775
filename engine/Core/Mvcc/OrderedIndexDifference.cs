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
    public static IEnumerable<IndexDifference<T>> Between<T>(OrderedIndex<T> before, OrderedIndex<T> after)
    {
        if (ReferenceEquals(before, after))
            return [];
        List<TreeNode> olds = [before.Root], news = [after.Root];
        while (true)
        {
            int depth = DepthOf(olds), newDepth = DepthOf(news);
            if (depth == newDepth)
            {
                var shared = new HashSet<TreeNode>(olds, ReferenceEqualityComparer.Instance);
                shared.IntersectWith(news);
                olds.RemoveAll(shared.Contains);
                news.RemoveAll(shared.Contains);
                if (depth == 0 || (olds.Count == 0 && news.Count == 0))
                    return Merge<T>(olds, news);
            }

            if (depth >= newDepth)
                olds = ChildrenOf(olds);
            if (newDepth >= depth)
                news = ChildrenOf(news);
        }
    }

    /// <summary>Levels below these nodes; all of them are on one level.</summary>
    private static int DepthOf(List<TreeNode> nodes)
    {
        int depth = 0;
        for (TreeNode? node = nodes.Count > 0 ? nodes[0] : null; node is Branch branch; node = branch.Items[0])
            depth++;
        return depth;
    }

    private static List<TreeNode> ChildrenOf(List<TreeNode> nodes)
    {
        var children = new List<TreeNode>();
        foreach (TreeNode node in nodes)
            children.AddRange(((Branch)node).Items.AsSpan(0, node.Count));
        return children;
    }

    private static IEnumerable<IndexDifference<T>> Merge<T>(List<TreeNode> olds, List<TreeNode> news)
    {
        using IEnumerator<(ReadOnlyMemory<byte> Key, T Value)> old = Entries<T>(olds).GetEnumerator();
        using IEnumerator<(ReadOnlyMemory<byte> Key, T Value)> next = Entries<T>(news).GetEnumerator();
        bool hasOld = old.MoveNext(), hasNext = next.MoveNext();
        while (hasOld || hasNext)
        {
            int order = !hasOld ? 1 : !hasNext ? -1 : old.Current.Key.Span.SequenceCompareTo(next.Current.Key.Span);
            if (order < 0)
                yield return new IndexDifference<T>(old.Current.Key, old.Current.Value, default);
            else if (order > 0)
                yield return new IndexDifference<T>(next.Current.Key, default, next.Current.Value);
            else if (!IsSame(old.Current.Value, next.Current.Value))
                yield return new IndexDifference<T>(next.Current.Key, old.Current.Value, next.Current.Value);
            if (order <= 0)
                hasOld = old.MoveNext();
            if (order >= 0)
                hasNext = next.MoveNext();
        }
    }

    private static bool IsSame<T>(T one, T other) =>
        typeof(T).IsValueType ? EqualityComparer<T>.Default.Equals(one, other) : ReferenceEquals(one, other);

    private static IEnumerable<(ReadOnlyMemory<byte> Key, T Value)> Entries<T>(List<TreeNode> leaves)
    {
        foreach (TreeNode node in leaves)
        {
            var leaf = (TreeNode<T>)node;
            for (int i = 0; i < leaf.Count; i++)
                yield return (leaf.Keys.Memory(i), leaf.Items[i]);
        }
    }
}
