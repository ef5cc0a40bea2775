using System.Collections;
using Praetor.Core.Chunks;
using Branch = Praetor.Core.Mvcc.TreeNode<Praetor.Core.Mvcc.TreeNode>;

namespace Praetor.Core.Mvcc;

/// <summary>Sorted enumeration of the entries with a prefix. In a foreach it allocates only its path through the tree.</summary>
public readonly struct OrderedIndexScan<T> : IEnumerable<KeyValuePair<ReadOnlyMemory<byte>, T>>
{
    private readonly TreeNode _root;
    private readonly byte[] _prefix;
    private readonly byte[] _from;

    internal OrderedIndexScan(TreeNode root, byte[] prefix, byte[] from)
    {
        _root = root;
        _prefix = prefix;
        _from = from;
    }

    /// <summary>True if there is an entry.</summary>
    public bool Any() => GetEnumerator().MoveNext();

    /// <summary>The values without their keys.</summary>
    public IEnumerable<T> Values()
    {
        foreach ((_, T value) in this)
            yield return value;
    }

    /// <summary>Copies the values, so that the caller can change the index while it goes through them.</summary>
    public ChunkedList<T> CopyValues()
    {
        ChunkedList<T> values = [];
        foreach ((_, T value) in this)
            values.Add(value);
        return values;
    }

    /// <summary>Starts the enumeration.</summary>
    public Enumerator GetEnumerator() => new(_root, _prefix, _from);

    IEnumerator<KeyValuePair<ReadOnlyMemory<byte>, T>> IEnumerable<KeyValuePair<ReadOnlyMemory<byte>, T>>.GetEnumerator() => GetEnumerator();

    IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();

    /// <summary>The enumerator: a stack of positions, one per level.</summary>
    public struct Enumerator : IEnumerator<KeyValuePair<ReadOnlyMemory<byte>, T>>
    {
        // Memory cannot hold 32^12 keys, and a half-full tree with 12 levels still has 16^12.
        private const int MaxDepth = 16;

        private readonly byte[] _prefix;
        private readonly (Branch Node, int At)[] _path;
        private int _depth;
        private TreeNode<T>? _leaf;
        private int _at;

        internal Enumerator(TreeNode root, byte[] prefix, byte[] from)
        {
            _prefix = prefix;
            _path = root is Branch ? new (Branch, int)[MaxDepth] : [];
            Descend(root, from);
        }

        /// <summary>The current entry. Its key stays valid, but keeps all keys of its node in memory.</summary>
        public readonly KeyValuePair<ReadOnlyMemory<byte>, T> Current => new(_leaf!.Keys.Memory(_at), _leaf.Items[_at]);

        readonly object IEnumerator.Current => Current;

        /// <summary>Moves to the next entry; false at the end.</summary>
        public bool MoveNext()
        {
            while (_leaf is not null)
            {
                if (++_at < _leaf.Count)
                {
                    if (_leaf.Keys[_at].StartsWith(_prefix))
                        return true;
                    _leaf = null;
                    return false;
                }

                _leaf = NextLeaf();
                _at = -1;
            }

            return false;
        }

        /// <summary>Passes all entries before a key above the current one, without visiting them. Null passes all.</summary>
        public void SkipTo(byte[]? key)
        {
            if (key is null || _leaf is null)
                _leaf = null;
            else if (_depth > 0 && _leaf.Keys[_leaf.Count - 1].SequenceCompareTo(key) < 0)
                Descend(_path[0].Node, key);
            else
                _at = _leaf.Keys.LowerBound(key) - 1;
        }

        /// <summary>Not supported; start a new scan.</summary>
        public void Reset() => throw new NotSupportedException();

        /// <summary>Does nothing.</summary>
        public readonly void Dispose()
        {
        }

        private void Descend(TreeNode node, byte[] key)
        {
            for (_depth = 0; node is Branch branch; _depth++)
            {
                int child = branch.ChildFor(key);
                _path[_depth] = (branch, child);
                node = branch.Items[child];
            }

            _leaf = (TreeNode<T>)node;
            _at = _leaf.Keys.LowerBound(key) - 1;
        }

        private TreeNode<T>? NextLeaf()
        {
            while (_depth > 0)
            {
                ref (Branch Node, int At) top = ref _path[_depth - 1];
                if (++top.At >= top.Node.Count)
                {
                    _depth--;
                    continue;
                }

                TreeNode node = top.Node.Items[top.At];
                while (node is Branch branch)
                {
                    _path[_depth++] = (branch, 0);
                    node = branch.Items[0];
                }

                return (TreeNode<T>)node;
            }

            return null;
        }
    }
}
