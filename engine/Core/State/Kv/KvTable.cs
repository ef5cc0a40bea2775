using System.Diagnostics.CodeAnalysis;
using Praetor.Core.Mvcc;
using Praetor.Core.State.Leases;
using Praetor.Core.State.Uploads;

namespace Praetor.Core.State.Kv;

/// <summary>
/// The index entry of a key; its value is in the record heap under <see cref="Version"/>. It is a separate object, so that a write copies
/// only references to its neighbours. Immutable.
/// </summary>
public record KvEntry
{
    /// <summary>Record heap id of the value; 0 for an empty value, which has no record.</summary>
    public long Version { get; init; }

    /// <summary>Raft index of creation.</summary>
    public long CreateIndex { get; init; }

    /// <summary>Raft index of the last change.</summary>
    public long ModifyIndex { get; init; }

    /// <summary>Number of acquisitions of the key.</summary>
    public long LockIndex { get; init; }

    /// <summary>Client flags.</summary>
    public ulong Flags { get; init; }

    /// <summary>Id of the session that holds the key, or null.</summary>
    public string? Session { get; init; }

    /// <summary>Length of the value in bytes; JSON shows an empty value as null.</summary>
    public int ValueLength { get; init; }

    /// <summary>True if readers should take the value in parts (<see cref="RecordParts"/>).</summary>
    public bool IsLarge => ValueLength > UploadLimits.SmallValueBytes;

    /// <summary>
    /// Checksum of the value. If it differs, the value differs, so most writes need not read the old value, which may be on disk.
    /// Each snapshot and archive verifies the value with it.
    /// </summary>
    public uint ValueSum { get; init; }

    /// <summary>Who wrote the value, and when. Unknown if no history was kept at that time.</summary>
    public Writer Writer { get; init; }

    /// <summary>The lease, or its default value. Only entries with a lease have memory for it.</summary>
    public Lease Lease => this is Leased leased ? leased.Current : default;

    /// <summary>The same entry with another lease, or with none.</summary>
    internal KvEntry WithLease(Lease lease) => lease.TtlMs > 0 ? new Leased(this, lease) : this is Leased ? new KvEntry(this) : this;

    /// <summary>The value if it is not in the record heap: an empty one, or the copy in a view. Otherwise null.</summary>
    public byte[]? HeldValue => ValueLength == 0 ? [] : (this as Copy)?.Value;

    /// <summary>The same entry as a view holds it.</summary>
    internal KvEntry WithCopy(Lease lease, byte[] value) => new Copy(this, lease, value) { ValueLength = value.Length };

    private sealed record Copy : Leased
    {
        public Copy(KvEntry entry, Lease lease, byte[] value) : base(entry, lease) => Value = value;

        public byte[] Value { get; }
    }

    private record Leased : KvEntry
    {
        public Leased(KvEntry entry, Lease lease) : base(entry) => Current = lease;

        public Lease Current { get; }
    }
}

/// <summary>The KV store of one root, sorted by key bytes. Immutable.</summary>
public sealed class KvTable
{
    /// <summary>An empty store.</summary>
    public static readonly KvTable Empty = new(OrderedIndex<KvEntry>.Empty, OrderedIndex<long>.Empty, OrderedIndex<long>.Empty, OrderedIndex<byte>.Empty, default);

    internal KvTable(OrderedIndex<KvEntry> entries, OrderedIndex<long> tombstones, OrderedIndex<long> treeTombstones, OrderedIndex<byte> held, KvIndexes indexes)
    {
        Held = held;
        Entries = entries;
        Tombstones = tombstones;
        TreeTombstones = treeTombstones;
        Indexes = indexes;
    }

    internal OrderedIndex<KvEntry> Entries { get; }

    /// <summary>Deleted keys, with the index of their deletion.</summary>
    internal OrderedIndex<long> Tombstones { get; }

    /// <summary>Prefixes of recursive deletes, with the index of the delete.</summary>
    internal OrderedIndex<long> TreeTombstones { get; }

    /// <summary>Key: (session, KV key), for every key that is held.</summary>
    internal OrderedIndex<byte> Held { get; }

    /// <summary>Total length of the keys that are held, for admission. It is 0 outside the state of a server.</summary>
    internal long HeldKeyBytes { get; init; }

    internal KvIndexes Indexes { get; }

    /// <summary>Number of keys.</summary>
    public int Count => Entries.Count;

    /// <summary>
    /// The higher index of the KV and the tombstones table. It is used for missing keys and the empty prefix (http-core 2.3).
    /// </summary>
    public long TableIndex => Math.Max(Indexes.Entries, Indexes.Tombstones);

    /// <summary>Finds a key.</summary>
    public bool TryGet(ReadOnlySpan<byte> key, [MaybeNullWhen(false)] out KvEntry entry) => Entries.TryGet(key, out entry);

    /// <summary>Returns the entries with a prefix, sorted by key.</summary>
    public OrderedIndexScan<KvEntry> Scan(byte[] prefix) => Entries.Scan(prefix);

    /// <summary>As above, beginning with a key.</summary>
    public OrderedIndexScan<KvEntry> ScanFrom(byte[] prefix, byte[] from) => Entries.ScanFrom(prefix, from);

    /// <summary>Counts the keys from one up to another, with their bytes and last change, without visiting them all.</summary>
    public RangeTotal TotalOf(ReadOnlySpan<byte> from, byte[]? until) =>
        OrderedIndexTotals.Of(Entries, from, until, static entry => new(1, entry.ValueLength, entry.ModifyIndex));

    /// <summary>Visits each key of two tables in order, with its entry here and in the other one. A missing entry is null.</summary>
    public void Pair(KvTable other, Action<ReadOnlyMemory<byte>, KvEntry?, KvEntry?> visit)
    {
        var here = Scan([]).GetEnumerator();
        var there = other.Scan([]).GetEnumerator();
        for (bool isHere = here.MoveNext(), isThere = there.MoveNext(); isHere || isThere;)
        {
            int order = !isHere ? 1 : !isThere ? -1 : here.Current.Key.Span.SequenceCompareTo(there.Current.Key.Span);
            visit(order > 0 ? there.Current.Key : here.Current.Key, order > 0 ? null : here.Current.Value, order < 0 ? null : there.Current.Value);
            if (order <= 0)
                isHere = here.MoveNext();
            if (order >= 0)
                isThere = there.MoveNext();
        }
    }

    /// <summary>Returns the keys that a session holds, sorted.</summary>
    public IEnumerable<byte[]> HeldBy(string session)
    {
        byte[] below = HeldKeys.Below(session);
        foreach (KeyValuePair<ReadOnlyMemory<byte>, byte> held in Held.Scan(below))
            yield return held.Key.Span[below.Length..].ToArray();
    }

    /// <summary>True if there are tombstones up to <paramref name="index"/>.</summary>
    public bool HasTombstonesThrough(long index)
    {
        foreach (KeyValuePair<ReadOnlyMemory<byte>, long> pair in Tombstones.Scan([]))
        {
            if (pair.Value <= index)
                return true;
        }

        foreach (KeyValuePair<ReadOnlyMemory<byte>, long> pair in TreeTombstones.Scan([]))
        {
            if (pair.Value <= index)
                return true;
        }

        return false;
    }

    /// <summary>
    /// Returns the index of a prefix read (http-core 2.3): that of the last change or deletion with this prefix, or that of the table
    /// for an unused prefix. Removed tombstones still count through their highest index. The index therefore never goes back, and a
    /// client that returns late cannot miss a deletion.
    /// </summary>
    public long PrefixIndex(byte[] prefix)
    {
        if (prefix.Length == 0)
            return TableIndex;
        long index = LastChangeBelow(prefix, out bool isUnused);
        return isUnused ? TableIndex : Math.Max(index, Indexes.Reaped);
    }

    /// <summary>Index of the last change or deletion with a prefix that the table still knows; 0 without one.</summary>
    /// <param name="prefix">The prefix.</param>
    /// <param name="isUnused">True if it has no keys, and no deletion since the last recursive delete of a shorter prefix.</param>
    internal long LastChangeBelow(byte[] prefix, out bool isUnused)
    {
        byte[]? end = OrderedIndexTotals.EndOf(prefix);
        long index = TotalOf(prefix, end).Index;
        bool hasKeys = index > 0;
        foreach (OrderedIndex<long> deletions in (ReadOnlySpan<OrderedIndex<long>>)[Tombstones, TreeTombstones])
            index = Math.Max(index, OrderedIndexTotals.Of(deletions, prefix, end, static deleted => new(1, 0, deleted)).Index);
        long above = DeletedAbove(prefix);
        isUnused = !hasKeys && index <= above;
        return Math.Max(index, above);
    }

    /// <summary>Index of the last recursive delete of a shorter prefix; 0 without one.</summary>
    internal long DeletedAbove(byte[] prefix)
    {
        long index = 0;
        if (TreeTombstones.Count > 0)
        {
            for (int length = 0; length < prefix.Length; length++)
            {
                if (TreeTombstones.TryGet(prefix.AsSpan(0, length), out long deleted))
                    index = Math.Max(index, deleted);
            }
        }

        return index;
    }
}

/// <summary>Table indexes of the KV store.</summary>
/// <param name="Entries">Index of the last write or delete.</param>
/// <param name="Tombstones">Index of the newest tombstone ever written.</param>
/// <param name="Reaped">Highest index of a removed tombstone.</param>
internal readonly record struct KvIndexes(long Entries, long Tombstones, long Reaped);
