using System.Buffers;
using Praetor.Core.Chunks;

namespace Praetor.Core.Mvcc;

/// <summary>Builds an <see cref="OrderedIndex{T}"/> from keys in ascending order. Each node is written once, and is full.</summary>
public sealed class OrderedIndexLoader<T>
{
    private readonly Level<T> _leaves = new();
    private int _count;

    /// <summary>Adds an entry; false, without adding it, if its key does not follow the last one.</summary>
    public bool TryAdd(ReadOnlySpan<byte> key, T value)
    {
        if (_count > 0 && key.SequenceCompareTo(_leaves.LastKey) <= 0)
            return false;
        _leaves.Add(key, value);
        _count++;
        return true;
    }

    /// <summary>Returns the index. The loader must not be used afterwards.</summary>
    public OrderedIndex<T> Finish()
    {
        if (_count == 0)
            return OrderedIndex<T>.Empty;
        ChunkedList<TreeNode> nodes = _leaves.Finish();
        while (nodes.Count > 1)
        {
            var parents = new Level<TreeNode>();
            foreach (TreeNode node in nodes)
                parents.Add(node.Keys[0], node);
            nodes = parents.Finish();
        }

        return new OrderedIndex<T>(nodes[0], _count);
    }

    /// <summary>The nodes of one height, from left to right.</summary>
    private sealed class Level<TItem>
    {
        private readonly ChunkedList<TreeNode> _nodes = [];
        private readonly ArrayBufferWriter<byte> _keys = new();
        private readonly int[] _ends = new int[TreeNode.Capacity];
        private readonly TItem[] _items = new TItem[TreeNode.Capacity];
        private int _count;

        /// <summary>All keys of the open node, once it has a long one.</summary>
        private KeyBlock? _withLongKey;

        public ReadOnlySpan<byte> LastKey =>
            _withLongKey is { } block ? block[_count - 1] : _keys.WrittenSpan[(_count > 1 ? _ends[_count - 2] : 0)..];

        private KeyBlock Keys => _withLongKey ?? KeyBlock.Of(_keys.WrittenSpan, _ends.AsSpan(0, _count));

        public void Add(ReadOnlySpan<byte> key, TItem item)
        {
            if (TreeNode.IsFull(_count, _keys.WrittenCount, 1, KeyBlock.BytesOf(key)))
                EndNode();
            if (_withLongKey is not null || key.Length > KeyBlock.LongBytes)
                _withLongKey = Keys.Insert(_count, key);
            else
                _keys.Write(key);
            _ends[_count] = _keys.WrittenCount;
            _items[_count++] = item;
        }

        public ChunkedList<TreeNode> Finish()
        {
            EndNode();
            return _nodes;
        }

        private void EndNode()
        {
            _nodes.Add(new TreeNode<TItem>(null, Keys, _items[.._count]));
            _withLongKey = null;
            _keys.ResetWrittenCount();
            _count = 0;
        }
    }
}
