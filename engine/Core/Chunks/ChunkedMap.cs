using System.Diagnostics.CodeAnalysis;
using System.Runtime.InteropServices;

namespace Praetor.Core.Chunks;

/// <summary>
/// A dictionary in small arrays, for the same reason as <see cref="ChunkedList{T}"/>. It is one table until that would become a large
/// object. The table is then split by the hashes of its keys, and so are its parts. Not thread-safe.
/// </summary>
public sealed class ChunkedMap<TKey, TValue>(IEqualityComparer<TKey>? comparer = null) where TKey : notnull
{
    /// <summary>
    /// A capacity of <see cref="Dictionary{TKey, TValue}"/>. With entries of up to 40 bytes, the table is no large object.
    /// </summary>
    private const int TableItems = 1931;

    private const int BitsOfSplit = 4;
    private const int HashBits = 32;

    private readonly IEqualityComparer<TKey> _comparer = comparer ?? EqualityComparer<TKey>.Default;
    private Node _root = new(new(comparer));

    /// <summary>The number of keys.</summary>
    public int Count { get; private set; }

    /// <summary>All pairs, in no order.</summary>
    public IEnumerable<KeyValuePair<TKey, TValue>> Pairs => _root.Table ?? _root.Tables().SelectMany(static table => table);

    /// <summary>All keys, in no order.</summary>
    public IEnumerable<TKey> Keys => _root.Table?.Keys ?? _root.Tables().SelectMany(static table => table.Keys);

    /// <summary>Returns the value of a key, which is added if it is missing. The reference is valid until the next change.</summary>
    public ref TValue? GetOrAdd(TKey key)
    {
        Dictionary<TKey, TValue> table = _root.Table is { Count: < TableItems } only ? only : WithRoom(_comparer.GetHashCode(key));
        ref TValue? value = ref CollectionsMarshal.GetValueRefOrAddDefault(table, key, out bool exists);
        Count += exists ? 0 : 1;
        return ref value;
    }

    /// <summary>Finds the value of a key.</summary>
    public bool TryGetValue(TKey key, [MaybeNullWhen(false)] out TValue value) => TableOf(key).TryGetValue(key, out value);

    /// <summary>Finds it by another form of the key, such as a span. The comparer must know that form.</summary>
    public bool TryGetByOther<TOther>(TOther key, [MaybeNullWhen(false)] out TValue value) where TOther : notnull, allows ref struct
    {
        Dictionary<TKey, TValue> table = _root.Table
            ?? Find(((IAlternateEqualityComparer<TOther, TKey>)_comparer).GetHashCode(key), out _).Table!;
        return table.GetAlternateLookup<TOther>().TryGetValue(key, out value);
    }

    /// <summary>Removes a key; false if it is missing.</summary>
    public bool Remove(TKey key, [MaybeNullWhen(false)] out TValue value)
    {
        if (!TableOf(key).Remove(key, out value))
            return false;
        if (--Count == 0)
            Clear();
        return true;
    }

    /// <summary>Removes all keys, and releases the parts of a table that was split.</summary>
    public void Clear()
    {
        if (_root.Table is { } only)
            only.Clear();
        else
            _root = new(new(comparer));
        Count = 0;
    }

    /// <summary>The hash of a number is that number, so its bits are mixed first.</summary>
    private static int PartOf(int hash, int usedBits) => (int)(((uint)hash * 0x9E3779B1u) << usedBits >> (HashBits - BitsOfSplit));

    private Dictionary<TKey, TValue> TableOf(TKey key) => _root.Table ?? Find(_comparer.GetHashCode(key), out _).Table!;

    private Node Find(int hash, out int usedBits)
    {
        Node node = _root;
        for (usedBits = 0; node.Parts is { } parts; usedBits += BitsOfSplit)
            node = parts[PartOf(hash, usedBits)];
        return node;
    }

    private Dictionary<TKey, TValue> WithRoom(int hash)
    {
        Node node = Find(hash, out int usedBits);
        if (node.Table!.Count < TableItems || usedBits == HashBits)
            return node.Table;
        var parts = new Node[1 << BitsOfSplit];
        for (int i = 0; i < parts.Length; i++)
            parts[i] = new(new(comparer));
        foreach ((TKey key, TValue value) in node.Table)
            parts[PartOf(_comparer.GetHashCode(key), usedBits)].Table!.Add(key, value);
        node.Parts = parts;
        node.Table = null;
        return WithRoom(hash);
    }

    /// <summary>It has either a table or parts.</summary>
    private sealed class Node(Dictionary<TKey, TValue> table)
    {
        public Dictionary<TKey, TValue>? Table { get; set; } = table;

        public Node[]? Parts { get; set; }

        public IEnumerable<Dictionary<TKey, TValue>> Tables() => Parts?.SelectMany(static part => part.Tables()) ?? [Table!];
    }
}
