using Praetor.Core.Codec;
using Praetor.Core.Mvcc;
using Praetor.Core.State.Restore;

namespace Praetor.Core.State.Kv;

/// <summary>Keys, values and tombstones in snapshots.</summary>
internal sealed class KvSnapshot : ISnapshotTable
{
    public string Name => "kv";

    public IReadOnlyList<SnapshotRecord> Records { get; } =
    [
        new(SnapshotTag.KvEntry, static (ref from, state) => RestoreEntry(ref from, state, isSigned: false), SnapshotInspection.KvType),
        new(SnapshotTag.KvSignedEntry, static (ref from, state) => RestoreEntry(ref from, state, isSigned: true),
            SnapshotInspection.KvType),
        new(SnapshotTag.KvTombstone, static (ref from, state) => state.Kv.RestoreTombstone(from.Bytes().ToArray(), from.Index(), tree: false), "Tombstone"),
        new(SnapshotTag.KvTreeTombstone, static (ref from, state) => state.Kv.RestoreTombstone(from.Bytes().ToArray(), from.Index(), tree: true), "Tombstone"),
        new(SnapshotTag.KvIndexes, static (ref from, state) => state.Kv.RestoreIndexes(new KvIndexes(from.Index(), from.Index(), from.Index()))),
    ];

    public void Write(StateRoot root, SnapshotWriter to)
    {
        var values = new ValuePrefetcher(to.Heap);
        foreach ((ReadOnlyMemory<byte> key, KvEntry entry) in root.Kv.Entries.Scan([]))
        {
            if (values.IsFull)
                WriteNext(values, to);
            values.Add(key, entry);
        }

        while (!values.IsEmpty)
            WriteNext(values, to);
        WriteTombstones(root.Kv.Tombstones, SnapshotTag.KvTombstone, to);
        WriteTombstones(root.Kv.TreeTombstones, SnapshotTag.KvTreeTombstone, to);
        FieldWriter indexes = to.Begin(SnapshotTag.KvIndexes);
        indexes.Int(root.Kv.Indexes.Entries);
        indexes.Int(root.Kv.Indexes.Tombstones);
        indexes.Int(root.Kv.Indexes.Reaped);
    }

    private static void WriteNext(ValuePrefetcher values, SnapshotWriter to)
    {
        (ReadOnlyMemory<byte> key, KvEntry entry, ReadOnlyMemory<byte> value) = values.Take();
        FieldWriter record = to.Begin(entry.Writer.IsKnown ? SnapshotTag.KvSignedEntry : SnapshotTag.KvEntry);
        record.Bytes(key.Span);
        WriteFields(record, entry);
        to.EndWith(entry.Version, entry.ValueLength, entry.ValueSum, value.Span);
    }

    /// <summary>Writes all fields except key and value.</summary>
    internal static void WriteFields(FieldWriter to, KvEntry entry)
    {
        to.Int(entry.CreateIndex);
        to.Int(entry.ModifyIndex);
        to.Int(entry.LockIndex);
        to.UInt(entry.Flags);
        to.OptionalText(entry.Session);
        if (entry.Writer.IsKnown)
            entry.Writer.Write(to);
    }

    /// <summary>Reads what <see cref="WriteFields"/> wrote.</summary>
    /// <exception cref="InvalidDataException">The fields are malformed.</exception>
    internal static KvEntry ReadFields(ref FieldReader from, StateBatch state, bool isSigned) => new()
    {
        CreateIndex = from.Index(),
        ModifyIndex = from.Index(),
        LockIndex = from.Index(),
        Flags = from.UInt(),
        Session = from.OptionalText(),
        Writer = isSigned ? Writer.Read(ref from, state) : default,
    };

    /// <summary>The length of a key's record up to its writer and value; null if these first bytes of a record do not tell.</summary>
    internal static int? HeadLengthOf(ReadOnlySpan<byte> start)
    {
        var from = new FieldReader(start);
        if ((SnapshotTag)from.Byte() is not (SnapshotTag.KvEntry or SnapshotTag.KvSignedEntry))
            return null;
        try
        {
            from.Bytes();
            ReadFields(ref from, null!, isSigned: false);
            return start.Length - from.TakeRest().Length;
        }
        catch (InvalidDataException)
        {
            return null;
        }
    }

    private static void RestoreEntry(ref FieldReader from, StateBatch state, bool isSigned)
    {
        byte[] key = from.Bytes().ToArray();
        state.Kv.Restore(key, ReadFields(ref from, state, isSigned), from.TakeRest());
    }

    private static void WriteTombstones(OrderedIndex<long> tombstones, SnapshotTag tag, SnapshotWriter to)
    {
        foreach ((ReadOnlyMemory<byte> key, long index) in tombstones.Scan([]))
        {
            FieldWriter record = to.Begin(tag);
            record.Bytes(key.Span);
            record.Int(index);
        }
    }
}
