using System.Diagnostics.CodeAnalysis;
using System.Runtime.CompilerServices;
using Praetor.Core.Mvcc;
using Praetor.Core.State.History;

namespace Praetor.Core.State.Kv;

/// <summary>One write to a key.</summary>
/// <param name="Key">The key.</param>
/// <param name="Entry">The new entry; null for a deletion.</param>
/// <param name="Index">Index of the write.</param>
public readonly record struct KvChange(byte[] Key, KvEntry? Entry, long Index);

/// <summary>A key, or all with a prefix, whose past before an index must not be read any more, although older roots contain it.</summary>
public readonly record struct KvPurge(byte[] Key, bool IsPrefix, long Index)
{
    internal bool Hides(ReadOnlySpan<byte> key, long index) => index < Index && (IsPrefix ? key.StartsWith(Key) : key.SequenceEqual(Key));
}

/// <summary>The keys of a root, and the writes since the previous one. It keeps no other table, so their deletes free memory.</summary>
/// <param name="root">The root.</param>
/// <param name="changes">The writes, in order; null if unknown, in which case older roots cannot be used.</param>
public sealed class KvEpoch(StateRoot root, IReadOnlyList<KvChange>? changes)
{
    internal long Index { get; } = root.ClientIndex;

    internal KvTable Kv { get; } = root.Kv;

    internal IReadOnlyList<KvChange>? Changes => changes;

    /// <summary>The purges among the writes.</summary>
    public IReadOnlyList<KvPurge> Purges { get; init; } = [];
}

/// <summary>
/// The KV store at any index since the oldest kept root. An extension that Consul does not have. Immutable, but old values may already be
/// removed from the heap when they are read.
/// </summary>
public sealed class KvHistory
{
    private readonly IReadOnlyList<KvEpoch> _epochs;
    private readonly KvPurge[] _purges;

    /// <summary>Creates a history from at least one root.</summary>
    /// <param name="epochs">Consecutive roots, oldest first. The history begins with the last root whose changes are unknown, or with the
    /// first root.</param>
    public KvHistory(IReadOnlyList<KvEpoch> epochs)
    {
        int begin = epochs.Count - 1;
        while (begin > 0 && epochs[begin].Changes is not null)
            begin--;
        _epochs = [.. epochs.Skip(begin)];
        _purges = [.. _epochs.SelectMany(static epoch => epoch.Purges)];
    }

    /// <summary>The oldest available index.</summary>
    public long Oldest => _epochs[0].Index;

    /// <summary>The newest available index.</summary>
    public long Newest => _epochs[^1].Index;

    /// <summary>True if an index is available.</summary>
    public bool Holds(long index) => index >= Oldest && index <= Newest;

    /// <summary>Finds a key at an available index; false if it did not exist.</summary>
    public bool TryGet(ReadOnlySpan<byte> key, long index, [NotNullWhen(true)] out KvEntry? entry)
    {
        (KvTable keys, IReadOnlyList<KvChange> after) = At(index);
        keys.TryGet(key, out entry);
        foreach (KvChange change in after)
        {
            if (key.SequenceEqual(change.Key))
                entry = change.Entry;
        }

        if (IsPurged(key, index))
            entry = null;
        return entry is not null;
    }

    /// <summary>Walks through the entries with a prefix at an available index, beginning with a key.</summary>
    public PastScan<KeyThen> Scan(byte[] prefix, byte[] from, long index)
    {
        (KvTable keys, IReadOnlyList<KvChange> after) = At(index);
        OrderedIndexBatch<StrongBox<KvEntry?>> changed = OrderedIndex<StrongBox<KvEntry?>>.Empty.Begin();
        foreach (KvChange change in after)
        {
            if (change.Key.AsSpan().StartsWith(prefix))
                changed.Set(change.Key, new StrongBox<KvEntry?>(change.Entry));
        }

        OrderedIndexScan<StrongBox<KvEntry?>> changes = changed.Commit().ScanFrom(prefix, from);
        return new MergedScan<StrongBox<KvEntry?>, KeyThen>(keys.ScanFrom(prefix, from), changes, tag: [], Judge);

        KeyThen? Judge(ReadOnlySpan<byte> key, KvEntry? kept, StrongBox<KvEntry?>? written)
        {
            KvEntry? entry = written is null ? kept : written.Value;
            return entry is null || IsPurged(key, index) ? null : new KeyThen(KeyPast.Kept, entry);
        }
    }

    /// <summary>Returns all writes after an available index, in order.</summary>
    public IEnumerable<KvChange> After(long index)
    {
        foreach (KvEpoch epoch in _epochs.Skip(1))
        {
            if (epoch.Index <= index)
                continue;
            foreach (KvChange change in epoch.Changes!)
            {
                if (change.Index > index && (change.Entry is null || !IsPurged(change.Key, change.Index)))
                    yield return change;
            }
        }
    }

    private bool IsPurged(ReadOnlySpan<byte> key, long index)
    {
        foreach (KvPurge purge in _purges)
        {
            if (purge.Hides(key, index))
                return true;
        }

        return false;
    }

    /// <summary>Returns the keys of the newest root up to an index, and the writes between that root and the index.</summary>
    private (KvTable Keys, IReadOnlyList<KvChange> After) At(long index)
    {
        int low = 0;
        int high = _epochs.Count - 1;
        while (low < high)
        {
            int middle = (low + high + 1) / 2;
            if (_epochs[middle].Index <= index)
                low = middle;
            else
                high = middle - 1;
        }

        var after = new List<KvChange>();
        for (int i = 0; low + 1 < _epochs.Count && i < _epochs[low + 1].Changes!.Count && _epochs[low + 1].Changes![i].Index <= index; i++)
            after.Add(_epochs[low + 1].Changes![i]);
        return (_epochs[low].Kv, after);
    }
}
