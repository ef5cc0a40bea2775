using System.Buffers.Binary;
using System.Diagnostics.CodeAnalysis;
using System.Numerics;
using Praetor.Core.Chunks;
using Praetor.Core.Mvcc;
using Praetor.Core.Ports;
using Praetor.Core.State.History;
using Praetor.Core.State.Leases;
using Praetor.Core.State.Replication;

namespace Praetor.Core.State.Kv;

/// <summary>
/// The KV changes of one apply batch (http-core 5). Values go to the record heap, and replaced ones into the history.
/// </summary>
internal sealed class KvBatch(StateBatch state)
{
    private readonly KvTable _table = state.Root.Kv;
    private readonly OrderedIndexBatch<KvEntry> _entries = state.Root.Kv.Entries.Begin();
    // Created on demand, because most batches only set keys.
    private OrderedIndexBatch<long>? _tombstones;
    private OrderedIndexBatch<long>? _treeTombstones;
    private OrderedIndexBatch<byte>? _held;
    private long _heldKeyBytes = state.Root.Kv.HeldKeyBytes;
    private bool _isPurging;
    private KvIndexes _indexes = state.Root.Kv.Indexes;

    private OrderedIndexBatch<long> Tombstones => _tombstones ??= _table.Tombstones.Begin();

    private OrderedIndexBatch<long> TreeTombstones => _treeTombstones ??= _table.TreeTombstones.Begin();

    private OrderedIndexBatch<byte> Held => _held ??= _table.Held.Begin();

    /// <summary>The client whose command is applied, if a history is kept.</summary>
    private Writer Writer => state.History.IsOn ? state.Writer ?? default : default;

    public KvTable Commit() => new(
        _entries.Commit(),
        _tombstones?.Commit() ?? _table.Tombstones,
        _treeTombstones?.Commit() ?? _table.TreeTombstones,
        _held?.Commit() ?? _table.Held,
        _indexes)
    {
        HeldKeyBytes = _heldKeyBytes,
    };

    /// <summary>Returns the current entries with a prefix. A write invalidates the scan.</summary>
    public OrderedIndexScan<KvEntry> Scan(byte[] prefix) => _entries.Scan(prefix);

    /// <summary>Finds a key, including writes of this batch.</summary>
    public bool TryGet(ReadOnlySpan<byte> key, [MaybeNullWhen(false)] out KvEntry entry) => _entries.TryGet(key, out entry);

    /// <summary>
    /// Set or check-and-set (5.2). Keeps CreateIndex and Session, and sets LockIndex to 0. An identical write only renews the lease.
    /// </summary>
    public CommandResult Set(long index, ReadOnlySpan<byte> key, ReadOnlySpan<byte> value, ulong flags, long? casIndex, Lease lease = default) =>
        ReplicaOf(key) is { } replica ? replica.Refuse(index) : Write(index, key, value, flags, casIndex, lease);

    /// <summary>Makes a range of a copied prefix equal to that of its source (datacenters 11.1).</summary>
    public void Copy(long index, byte[] prefix, KeyRange range)
    {
        byte[] first = [.. prefix, .. range.From];
        ChunkedList<KeyValuePair<ReadOnlyMemory<byte>, KvEntry>> gone = [];
        foreach (KeyValuePair<ReadOnlyMemory<byte>, KvEntry> pair in _entries.ScanFrom(prefix, first))
        {
            if (!KeyRange.IsBefore(pair.Key.Span[prefix.Length..], range.Until))
                break;
            // A lock from before the rule must go: the end of its session could delete the copy.
            if (range.Value is null || pair.Value.Session is not null || !pair.Key.Span.SequenceEqual(first))
                gone.Add(pair);
        }

        foreach ((ReadOnlyMemory<byte> key, KvEntry entry) in gone)
            RemoveWithTombstone(index, key.ToArray(), entry);
        if (range.Value is not null)
            Write(index, first, range.Value, range.Flags, casIndex: null);
    }

    private CommandResult Write(long index, ReadOnlySpan<byte> key, ReadOnlySpan<byte> value, ulong flags, long? casIndex, Lease lease = default)
    {
        _entries.TryGet(key, out KvEntry? old);
        if (casIndex is { } expected && (old?.ModifyIndex ?? 0) != expected)
            return new CommandResult(index, CommandOutcome.NotApplied);
        bool isSame = IsSame(old, value, flags);
        // A holder that writes the key of its lock must not break its fence (leases 2).
        long lockIndex = state.IsFenced ? old?.LockIndex ?? 0 : 0;
        if (isSame && old!.LockIndex == lockIndex && old.Lease.TtlMs == lease.TtlMs)
        {
            if (lease.TtlMs > 0)
                Renew(key, lease);
            return new CommandResult(index, CommandOutcome.Applied);
        }

        Put(key, NewEntry(index, old, value, flags, lockIndex, old?.Session), old, isSame, lease);
        return new CommandResult(index, CommandOutcome.Applied);
    }

    /// <summary>Replaces the lease of a key without a new index, and wakes no watch. Ignores a missing key.</summary>
    public void Renew(ReadOnlySpan<byte> key, Lease lease)
    {
        if (!_entries.TryGet(key, out KvEntry? entry))
            return;
        _entries.Set(key, entry.WithLease(lease));
        ReplaceLease(key, entry, lease);
    }

    /// <summary>Deletes a key whose lease is over.</summary>
    public void Expire(long index, ReadOnlySpan<byte> key)
    {
        if (_entries.TryGet(key, out KvEntry? entry))
            RemoveWithTombstone(index, key.ToArray(), entry);
    }

    /// <summary>True if a deletion of the key, or of a prefix of it, is still remembered.</summary>
    public bool HasTombstone(ReadOnlySpan<byte> key)
    {
        for (int length = 0; length <= key.Length && TreeTombstones.Count > 0; length++)
        {
            using var below = TreeTombstones.Scan(key[..length].ToArray()).GetEnumerator();
            if (!below.MoveNext())
                break;
            // A shorter prefix would have come first. Trying every length takes seconds for a long key.
            length = key.CommonPrefixLength(below.Current.Key.Span);
            if (length == below.Current.Key.Length)
                return true;
        }

        return Tombstones.TryGet(key, out _);
    }

    /// <summary>Delete (5.3). Deleting a missing key succeeds, with or without a condition.</summary>
    public CommandResult Delete(long index, ReadOnlySpan<byte> key, long? casIndex)
    {
        if (!_entries.TryGet(key, out KvEntry? old))
            return new CommandResult(index, CommandOutcome.Applied);
        if (casIndex is { } expected && old.ModifyIndex != expected)
            return new CommandResult(index, CommandOutcome.NotApplied);
        if (ReplicaOf(key) is { } replica)
            return replica.Refuse(index);
        RemoveWithTombstone(index, key.ToArray(), old);
        return new CommandResult(index, CommandOutcome.Applied);
    }

    /// <summary>Recursive delete (5.3). Writes one tombstone for the prefix. Changes nothing if no key has the prefix.</summary>
    public CommandResult DeleteTree(long index, byte[] prefix)
    {
        if (!_entries.Scan(prefix).Any())
            return new CommandResult(index, CommandOutcome.Applied);
        // The committed version stays as it is, so the scan needs no copy.
        OrderedIndexScan<KvEntry> below = _entries.Commit().Scan(prefix);
        foreach ((ReadOnlyMemory<byte> key, _) in below)
        {
            if (ReplicaOf(key.Span) is { } replica)
                return replica.Refuse(index);
        }

        foreach ((ReadOnlyMemory<byte> key, KvEntry entry) in below)
            Remove(index, key.ToArray(), entry);
        TreeTombstones.Set(prefix, index);
        _indexes = _indexes with { Entries = index, Tombstones = index };
        return new CommandResult(index, CommandOutcome.Applied);
    }

    /// <summary>Deletes one key, or all with a prefix, together with their history.</summary>
    public CommandResult Purge(long index, ReadOnlySpan<byte> key, bool isPrefix)
    {
        _isPurging = true;
        CommandResult result = isPrefix ? DeleteTree(index, key.ToArray()) : Delete(index, key, casIndex: null);
        _isPurging = false;
        if (!result.IsApplied)
            return result;
        state.History.Forget(HistoryKey.OfKey(key), isPrefix);
        state.Changes.KvPurged(new KvPurge(key.ToArray(), isPrefix, index));
        return result;
    }

    /// <summary>
    /// Acquires a key for an existing session (7.4). Writes the value and counts the acquisition, unless another session holds the key. The
    /// holder may write repeatedly.
    /// </summary>
    public CommandResult Acquire(long index, ReadOnlySpan<byte> key, ReadOnlySpan<byte> value, ulong flags, string session)
    {
        if (ReplicaOf(key) is { } replica)
            return replica.Refuse(index);
        _entries.TryGet(key, out KvEntry? old);
        bool isHolder = old?.Session == session;
        if (old?.Session is not null && !isHolder)
            return new CommandResult(index, CommandOutcome.NotApplied);
        bool isSame = IsSame(old, value, flags);
        if (isSame && isHolder && old!.Lease.TtlMs == 0)
            return new CommandResult(index, CommandOutcome.Applied);
        Put(key, NewEntry(index, old, value, flags, (old?.LockIndex ?? 0) + (isHolder ? 0 : 1), session), old, isSame);
        if (!isHolder)
            AddHeld(session, key);
        return new CommandResult(index, CommandOutcome.Applied);
    }

    /// <summary>Releases a key (7.4). Only the holder can; it also writes value and flags.</summary>
    public CommandResult Release(long index, ReadOnlySpan<byte> key, ReadOnlySpan<byte> value, ulong flags, string session)
    {
        if (ReplicaOf(key) is { } replica)
            return replica.Refuse(index);
        if (!_entries.TryGet(key, out KvEntry? old) || old.Session != session)
            return new CommandResult(index, CommandOutcome.NotApplied);
        Put(key, old with { Version = Keep(value), ModifyIndex = index, Flags = flags, Session = null, ValueLength = value.Length, ValueSum = SumOf(value), Writer = Writer }, old, IsSame(old, value, flags));
        RemoveHeld(session, key);
        return new CommandResult(index, CommandOutcome.Applied);
    }

    /// <summary>Releases or deletes the keys of an ended session (7.3) and returns them.</summary>
    public ChunkedList<byte[]> LoseLocks(long index, string session, bool delete)
    {
        byte[] below = HeldKeys.Below(session);
        ChunkedList<byte[]> keys = [];
        foreach (KeyValuePair<ReadOnlyMemory<byte>, byte> held in Held.Scan(below))
            keys.Add(held.Key[below.Length..].ToArray());
        foreach (byte[] key in keys)
        {
            if (!_entries.TryGet(key, out KvEntry? entry))
                continue;
            if (delete)
            {
                RemoveWithTombstone(index, key, entry);
                continue;
            }

            RemoveHeld(session, key);
            KvEntry released = entry with { Session = null, ModifyIndex = index };
            _entries.Set(key, released);
            _indexes = _indexes with { Entries = index };
            state.Changes.KvChanged(new KvChange(key, released, index), 0);
        }

        return keys;
    }

    /// <summary>Removes tombstones up to an index. The leader proposes this after 15 minutes (http-core 2.3).</summary>
    public CommandResult ReapTombstones(long index, long throughIndex)
    {
        Reap(Tombstones, throughIndex);
        Reap(TreeTombstones, throughIndex);
        return new CommandResult(index, CommandOutcome.Applied);
    }

    /// <summary>Stores the value of an entry from a snapshot.</summary>
    public KvEntry WithValue(KvEntry entry, ReadOnlySpan<byte> value) => entry with { Version = Keep(value), ValueLength = value.Length, ValueSum = SumOf(value) };

    /// <summary>Restores an entry from a snapshot.</summary>
    public void Restore(byte[] key, KvEntry entry, ReadOnlySpan<byte> value)
    {
        _entries.Set(key, WithValue(entry, value));
        if (entry.Session is { } holder)
            AddHeld(holder, key);
    }

    public void RestoreTombstone(byte[] key, long index, bool tree) => (tree ? TreeTombstones : Tombstones).Set(key, index);

    public void RestoreIndexes(KvIndexes indexes) => _indexes = indexes;

    /// <summary>True if the entry already has this value and these flags.</summary>
    private bool IsSame(KvEntry? old, ReadOnlySpan<byte> value, ulong flags) =>
        old is not null && old.Flags == flags && (state.UploadedValue?.IsValueOf(old, state)
            ?? (old.ValueLength == value.Length && (value.IsEmpty || (old.ValueSum == SumOf(value) && state.Heap.Holds(old.Version, value)))));

    /// <summary>CRC-32C over words of eight bytes, which is fast and equal on all machines.</summary>
    internal static uint SumOf(ReadOnlySpan<byte> value, uint ofBytesBefore = 0)
    {
        uint sum = ~ofBytesBefore;
        for (; value.Length >= sizeof(ulong); value = value[sizeof(ulong)..])
            sum = BitOperations.Crc32C(sum, BinaryPrimitives.ReadUInt64LittleEndian(value));
        foreach (byte one in value)
            sum = BitOperations.Crc32C(sum, one);
        return ~sum;
    }

    /// <summary>Stores a value in the heap and returns its version; 0 for an empty value.</summary>
    private long Keep(ReadOnlySpan<byte> value)
    {
        if (value.IsEmpty)
            return 0;
        long version = state.NewVersion();
        state.Heap.Put(version, value);
        return version;
    }

    private KvEntry NewEntry(long index, KvEntry? old, ReadOnlySpan<byte> value, ulong flags, long lockIndex, string? session) => new()
    {
        Version = Keep(value),
        CreateIndex = old?.CreateIndex ?? index,
        ModifyIndex = index,
        LockIndex = lockIndex,
        Flags = flags,
        Session = session,
        ValueLength = value.Length,
        ValueSum = SumOf(value),
        Writer = Writer,
    };

    private void ReplaceLease(ReadOnlySpan<byte> key, KvEntry? replaced, Lease lease)
    {
        if (lease.TtlMs > 0 || replaced?.Lease.TtlMs > 0)
            state.Leases.Replace(LeaseKind.Key, key, replaced?.Lease ?? default, lease);
    }

    private void Put(ReadOnlySpan<byte> key, KvEntry entry, KvEntry? replaced, bool isSame, Lease lease = default)
    {
        entry = entry.WithLease(lease);
        ReplaceLease(key, replaced, lease);
        entry = state.UploadedValue?.MoveInto(entry, state) ?? entry;
        // Locks change more often than values, and would drive them out of the history.
        if (isSame && entry.Writer != replaced!.Writer)
            entry = entry with { Writer = replaced.Writer };
        _entries.Set(key, entry);
        _indexes = _indexes with { Entries = entry.ModifyIndex };
        long dropped = replaced is null ? 0 : isSame ? replaced.Version : Retire(key, replaced, entry.ModifyIndex);
        state.Changes.KvChanged(new KvChange(key.ToArray(), entry, entry.ModifyIndex), dropped);
    }

    /// <summary>Moves a replaced or deleted entry into the history. If none is kept, returns the version to free; otherwise 0.</summary>
    private long Retire(ReadOnlySpan<byte> key, KvEntry entry, long index)
    {
        if (!state.History.IsOn || _isPurging)
            return entry.Version;
        // Such a value would drive all other keys out of the history. Its older versions go too, because a gap would look like a deletion.
        if (entry.IsLarge && entry.ValueLength > state.History.MaxValueBytes && state.Root.FeatureLevel >= FeatureLevel.LargeValues)
        {
            state.History.Forget(HistoryKey.OfKey(key), isPrefix: false);
            return entry.Version;
        }

        state.History.Add(HistoryKey.OfKey(key), new PastValue(entry.WithLease(default), index, Writer));
        return 0;
    }

    /// <summary>The copied prefix that contains a key; null if clients may write it.</summary>
    private KeyReplica? ReplicaOf(ReadOnlySpan<byte> key)
    {
        foreach (KeyReplica replica in state.Root.KeyReplicas)
        {
            if (key.StartsWith(replica.Destination))
                return replica;
        }

        return null;
    }

    private void RemoveWithTombstone(long index, byte[] key, KvEntry entry)
    {
        Remove(index, key, entry);
        Tombstones.Set(key, index);
        _indexes = _indexes with { Entries = index, Tombstones = index };
    }

    private void Remove(long index, byte[] key, KvEntry entry)
    {
        _entries.Remove(key);
        ReplaceLease(key, entry, default);
        if (entry.Session is { } holder)
            RemoveHeld(holder, key);
        state.Changes.KvChanged(new KvChange(key, null, index), Retire(key, entry, index));
    }

    private void Reap(OrderedIndexBatch<long> tombstones, long throughIndex)
    {
        // The committed version stays as it is, so the scan needs no copy.
        foreach ((ReadOnlyMemory<byte> key, long deleted) in tombstones.Commit().Scan([]))
        {
            if (deleted > throughIndex)
                continue;
            tombstones.Remove(key.Span);
            _indexes = _indexes with { Reaped = Math.Max(_indexes.Reaped, deleted) };
        }
    }

    private void AddHeld(string session, ReadOnlySpan<byte> key)
    {
        byte[] held = HeldKeys.Of(session, key);
        if (!Held.TryGet(held, out _))
            _heldKeyBytes += key.Length;
        Held.Set(held, 0);
    }

    private void RemoveHeld(string session, ReadOnlySpan<byte> key)
    {
        if (Held.Remove(HeldKeys.Of(session, key)))
            _heldKeyBytes -= key.Length;
    }
}
