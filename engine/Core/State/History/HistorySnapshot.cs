using Praetor.Core.Codec;
using Praetor.Core.State.Kv;

namespace Praetor.Core.State.History;

/// <summary>The history in snapshots. The versions of one thing follow each other, the oldest first.</summary>
internal sealed class HistorySnapshot : ISnapshotTable
{
    public string Name => "history";

    public IReadOnlyList<SnapshotRecord> Records { get; } =
    [
        new(SnapshotTag.HistoryLimit, RestoreLimit),
        new(SnapshotTag.PastValue, RestoreValue, "KVSHistory"),
        new(SnapshotTag.PastStatus, RestoreStatus, "CheckHistory"),
    ];

    public void Write(StateRoot root, SnapshotWriter to)
    {
        if (!root.History.IsOn)
            return;
        to.Begin(SnapshotTag.HistoryLimit).Int(root.History.MaxBytes);
        var values = new ValuePrefetcher(to.Heap);
        var pending = new Queue<PastValue>();
        foreach ((ReadOnlyMemory<byte> key, KeptVersions versions) in root.History.Versions.Scan([]))
        {
            foreach (PastVersion version in versions.All)
            {
                if (version is PastStatus status)
                {
                    WriteStatus(to, key.Span, status);
                    continue;
                }

                if (values.IsFull)
                    WriteValue(to, values, pending.Dequeue());
                values.Add(key, ((PastValue)version).Entry);
                pending.Enqueue((PastValue)version);
            }
        }

        while (pending.TryDequeue(out PastValue? last))
            WriteValue(to, values, last);
    }

    private static FieldWriter Begin(SnapshotWriter to, SnapshotTag tag, ReadOnlySpan<byte> key, PastVersion version)
    {
        FieldWriter record = to.Begin(tag);
        record.Bytes(HistoryKey.NameOf(key));
        record.Int(version.Index);
        version.Writer.Write(record);
        return record;
    }

    private static void WriteStatus(SnapshotWriter to, ReadOnlySpan<byte> key, PastStatus status)
    {
        FieldWriter record = Begin(to, SnapshotTag.PastStatus, key, status);
        record.Text(status.Status);
        record.Text(status.Output);
    }

    private static void WriteValue(SnapshotWriter to, ValuePrefetcher values, PastValue past)
    {
        (ReadOnlyMemory<byte> key, KvEntry entry, ReadOnlyMemory<byte> value) = values.Take();
        FieldWriter record = Begin(to, SnapshotTag.PastValue, key.Span, past);
        record.Bool(entry.Writer.IsKnown);
        KvSnapshot.WriteFields(record, entry);
        to.EndWith(entry.Version, entry.ValueLength, entry.ValueSum, value.Span);
    }

    private static void RestoreLimit(ref FieldReader from, StateBatch state)
    {
        state.History.BeginAt(state.Root.ClientIndex);
        state.History.Limit(from.Int());
    }

    private static void RestoreValue(ref FieldReader from, StateBatch state)
    {
        byte[] key = HistoryKey.OfKey(from.Bytes());
        long index = from.Index();
        Writer writer = Writer.Read(ref from, state);
        KvEntry entry = KvSnapshot.ReadFields(ref from, state, isSigned: from.Bool());
        state.History.Add(key, new PastValue(state.Kv.WithValue(entry, from.TakeRest()), index, writer));
    }

    private static void RestoreStatus(ref FieldReader from, StateBatch state)
    {
        byte[] key = HistoryKey.OfCheck(from.Bytes());
        long index = from.Index();
        Writer writer = Writer.Read(ref from, state);
        state.History.Add(key, new PastStatus(from.Text(), from.Text(), index, writer));
    }
}
