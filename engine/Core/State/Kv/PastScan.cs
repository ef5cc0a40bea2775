using Praetor.Core.Mvcc;

namespace Praetor.Core.State.Kv;

/// <summary>A walk through the past of the keys with a prefix, sorted by key. It copies nothing. Not thread-safe.</summary>
/// <typeparam name="TRow">What it tells about a key.</typeparam>
public abstract class PastScan<TRow> where TRow : struct
{
    /// <summary>The current key.</summary>
    public ReadOnlyMemory<byte> Key { get; protected set; }

    /// <summary>What is known about it.</summary>
    public TRow Row { get; protected set; }

    /// <summary>Moves to the next key; false at the end.</summary>
    public abstract bool MoveNext();

    /// <summary>Passes all keys before one that is above the current key, without visiting them. Null passes all.</summary>
    public abstract void SkipTo(byte[]? key);
}

/// <summary>Walks through a table of keys and an index of their changes side by side.</summary>
internal sealed class MergedScan<TChange, TRow> : PastScan<TRow> where TChange : class where TRow : struct
{
    private readonly byte[] _tag;
    private readonly Judge _judge;

    // Both stand on the first key that has not been judged yet.
    private OrderedIndexScan<KvEntry>.Enumerator _entries;
    private OrderedIndexScan<TChange>.Enumerator _changes;
    private bool _hasEntry;
    private bool _hasChange;

    /// <param name="entries">The keys of the table.</param>
    /// <param name="changes">The changes of the same range of keys.</param>
    /// <param name="tag">What stands before each key in <paramref name="changes"/>.</param>
    /// <param name="judge">Makes the rows.</param>
    public MergedScan(OrderedIndexScan<KvEntry> entries, OrderedIndexScan<TChange> changes, byte[] tag, Judge judge)
    {
        _tag = tag;
        _judge = judge;
        _entries = entries.GetEnumerator();
        _changes = changes.GetEnumerator();
        _hasEntry = _entries.MoveNext();
        _hasChange = _changes.MoveNext();
    }

    /// <summary>Returns the row of a key that is on at least one side; null leaves the key out.</summary>
    public delegate TRow? Judge(ReadOnlySpan<byte> key, KvEntry? entry, TChange? change);

    private ReadOnlyMemory<byte> ChangedKey => _changes.Current.Key[_tag.Length..];

    public override bool MoveNext()
    {
        while (_hasEntry || _hasChange)
        {
            int order = Order();
            Key = order <= 0 ? _entries.Current.Key : ChangedKey;
            TRow? row = _judge(Key.Span, order <= 0 ? _entries.Current.Value : null, order >= 0 ? _changes.Current.Value : null);
            if (order <= 0)
                _hasEntry = _entries.MoveNext();
            if (order >= 0)
                _hasChange = _changes.MoveNext();
            if (row is null)
                continue;
            Row = row.Value;
            return true;
        }

        return false;
    }

    public override void SkipTo(byte[]? key)
    {
        if (_hasEntry && IsBefore(_entries.Current.Key.Span, key))
        {
            _entries.SkipTo(key);
            _hasEntry = _entries.MoveNext();
        }

        if (_hasChange && IsBefore(ChangedKey.Span, key))
        {
            _changes.SkipTo(key is null ? null : [.. _tag, .. key]);
            _hasChange = _changes.MoveNext();
        }
    }

    private static bool IsBefore(ReadOnlySpan<byte> key, byte[]? end) => end is null || key.SequenceCompareTo(end) < 0;

    /// <summary>Negative if the table has the next key, positive if the changes have it, and 0 if both do.</summary>
    private int Order()
    {
        if (_hasEntry && _hasChange)
            return _entries.Current.Key.Span.SequenceCompareTo(ChangedKey.Span);
        return _hasEntry ? -1 : 1;
    }
}
