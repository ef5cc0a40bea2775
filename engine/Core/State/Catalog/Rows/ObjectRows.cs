using System.Buffers.Binary;
using Praetor.Core.Mvcc;
using Praetor.Core.Ports;

namespace Praetor.Core.State.Catalog.Rows;

/// <summary>
/// Rows as decoded records: the views of a client agent, which has them decoded anyway, the imports from a peer, and archives in tools.
/// </summary>
/// <param name="records">The records by version id. These ids are negative.</param>
/// <param name="below">Has all other rows, for a trial on a server's catalog.</param>
internal sealed class ObjectRows(OrderedIndex<object> records, HeapRows? below) : CatalogRows
{
    public static readonly ObjectRows Empty = new(OrderedIndex<object>.Empty, null);

    private static long s_lastVersion;

    public override object Read(long version, bool keep) =>
        records.TryGet(KeyOf(version, stackalloc byte[sizeof(long)]), out object? record) ? record : below!.Read(version, keep);

    public override RowBatch Begin(RowSettings? settings) =>
        settings is not null && records.Count == 0 ? RowStore.Open(settings).Begin(settings) : new Batch(records.Begin(), below);

    private static Span<byte> KeyOf(long version, Span<byte> key)
    {
        BinaryPrimitives.WriteInt64BigEndian(key, -version);
        return key;
    }

    private sealed class Batch(OrderedIndexBatch<object> records, HeapRows? below) : RowBatch
    {
        public override object Read(long version) =>
            records.TryGet(KeyOf(version, stackalloc byte[sizeof(long)]), out object? record) ? record : below!.Read(version, keep: false);

        public override long Add(object record)
        {
            long version = Interlocked.Decrement(ref s_lastVersion);
            records.Set(KeyOf(version, stackalloc byte[sizeof(long)]), record);
            return version;
        }

        public override void Drop(long version)
        {
            if (version < 0)
                records.Remove(KeyOf(version, stackalloc byte[sizeof(long)]));
        }

        public override CatalogRows Commit() => new ObjectRows(records.Commit(), below);
    }
}
