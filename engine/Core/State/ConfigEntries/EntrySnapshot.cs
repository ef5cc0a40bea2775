using Praetor.Core.Codec;
using Praetor.Core.Mesh.Entries;
using Praetor.Core.Mvcc;

namespace Praetor.Core.State.ConfigEntries;

/// <summary>Config entries in snapshots. Without entries there are no such records.</summary>
internal sealed class EntrySnapshot : ISnapshotTable
{
    public string Name => "config-entries";

    public IReadOnlyList<SnapshotRecord> Records { get; } =
    [
        new(SnapshotTag.ConfigEntry, Restore, "ConfigEntry"),
        new(SnapshotTag.ConfigEntriesIndex, static (ref from, state) => state.ConfigEntries.RestoreIndex(from.Text(), from.Index())),
    ];

    private static void Restore(ref FieldReader from, StateBatch state)
    {
        var record = EntryRecord.Read(ref from);
        state.ConfigEntries.Restore(record);
        if (record.LinkedServices.Count > 0)
            state.Catalog.VirtualIps.RestoreLinks(record.Name, record.LinkedServices);
    }

    public void Write(StateRoot root, SnapshotWriter to)
    {
        foreach (EntryRecord record in root.ConfigEntries.All())
            record.Write(to.Begin(SnapshotTag.ConfigEntry));
        foreach (KeyValuePair<ReadOnlyMemory<byte>, long> kind in root.ConfigEntries.KindIndexes.Scan([]))
        {
            FieldWriter index = to.Begin(SnapshotTag.ConfigEntriesIndex);
            index.Text(System.Text.Encoding.UTF8.GetString(kind.Key.Span));
            index.Int(kind.Value);
        }
    }
}
