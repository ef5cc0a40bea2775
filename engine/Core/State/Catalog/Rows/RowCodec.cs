using Praetor.Core.Codec;

namespace Praetor.Core.State.Catalog.Rows;

/// <summary>A row is [tag | time to live | the record with its indexes]. Tag and record are those of a snapshot.</summary>
internal static class RowCodec
{
    /// <summary>Writes what precedes the record.</summary>
    public static void WriteHead(FieldWriter to, SnapshotTag tag, int leaseMs)
    {
        to.Byte((byte)tag);
        to.Int(leaseMs);
    }

    public static void Write(FieldWriter to, object record)
    {
        SnapshotTag tag = record switch { NodeRecord => SnapshotTag.Node, ServiceRecord => SnapshotTag.Service, _ => SnapshotTag.Check };
        WriteHead(to, tag, LeaseOf(record));
        WriteRecord(to, record);
    }

    public static void WriteRecord(FieldWriter to, object record)
    {
        if (record is NodeRecord node)
            CatalogCodec.Write(to, node, withIndexes: true);
        else if (record is ServiceRecord service)
            CatalogCodec.Write(to, service, withIndexes: true);
        else
            CatalogCodec.Write(to, (CheckRecord)record, withIndexes: true);
    }

    public static object Read(ReadOnlySpan<byte> row)
    {
        var from = new FieldReader(RecordOf(row, out int leaseMs));
        switch ((SnapshotTag)row[0])
        {
            case SnapshotTag.Node:
                NodeRecord node = CatalogCodec.ReadNode(ref from, withIndexes: true);
                return leaseMs == 0 ? node : node with { LeaseMs = leaseMs };
            case SnapshotTag.Service:
                ServiceRecord service = CatalogCodec.ReadService(ref from, withIndexes: true);
                return leaseMs == 0 ? service : service with { LeaseMs = leaseMs };
            default:
                return CatalogCodec.ReadCheck(ref from, withIndexes: true);
        }
    }

    public static ReadOnlySpan<byte> RecordOf(ReadOnlySpan<byte> row, out int leaseMs)
    {
        var from = new FieldReader(row[1..]);
        leaseMs = from.Int32();
        return from.Rest;
    }

    public static int LeaseOf(object record) => (record as NodeRecord)?.LeaseMs ?? (record as ServiceRecord)?.LeaseMs ?? 0;
}
