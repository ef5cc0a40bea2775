using System.Text;
using Praetor.Core.Caching;
using Praetor.Core.Chunks;
using Praetor.Core.Codec;
using Praetor.Core.Mvcc;
using Praetor.Core.Ports;

namespace Praetor.Core.State.Catalog.Rows;

/// <summary>
/// Rows as bytes. The catalogs of one epoch share this object, and <see cref="RowStore"/> watches whether it is still held.
/// </summary>
internal sealed class HeapRows(RowStore store) : CatalogRows
{
    public RowStore Store => store;

    public override ReadBudget Budget => store.Budget;

    public override object Read(long version, bool keep) => Held(store.Read(version, keep));

    public override object Peek(long version, bool keep) => Held(store.Peek(version, keep));

    public override bool CanKeepBytesOf(int rows) => store.CanKeepBytesOf(rows);

    /// <summary>Decodes a row that <see cref="Peek"/> has given.</summary>
    public object Decode(long version, byte[] row, bool keep) => Held(store.Read(version, keep, row));

    /// <summary>Returns a record as <see cref="NodeRow"/> and its like read it. It is valid until this thread reads another.</summary>
    public ReadOnlySpan<byte> BytesOf(long version)
    {
        ReadOnlySpan<byte> record = store.RecordOf(version, out _);
        GC.KeepAlive(this);
        return record;
    }

    public override (string Node, string Service) NamesOfInstance(long version)
    {
        var service = new ServiceRow(BytesOf(version));
        return (Encoding.UTF8.GetString(service.Node), Encoding.UTF8.GetString(service.Name));
    }

    public override void Write(long version, FieldWriter to) => to.Raw(BytesOf(version));

    public override int LeaseOf(long version)
    {
        store.RecordOf(version, out int leaseMs);
        return Held(leaseMs);
    }

    public override int DecodedBytesOf(long version) => Held(store.DecodedBytesOf(version));

    public override RowBatch Begin(RowSettings? settings) =>
        settings is null ? new ObjectRows(OrderedIndex<object>.Empty, this).Begin(null) : new HeapRowBatch(this);

    /// <summary>Without this, the collector could take the last reference to the epoch while its row is being read.</summary>
    private T Held<T>(T result)
    {
        GC.KeepAlive(this);
        return result;
    }
}

/// <summary>Writes rows to the heap at once. Dropped ones count only from the commit on, because a transaction may fail.</summary>
internal sealed class HeapRowBatch(HeapRows rows) : RowBatch
{
    private readonly ChunkedList<long> _added = [];
    private readonly ChunkedList<long> _dropped = [];

    // A command asks for its node, service and check several times.
    private (long Version, object? Record) _node, _service, _check;

    public RowStore Store => rows.Store;

    public override object Read(long version) =>
        version == _node.Version ? _node.Record!
        : version == _service.Version ? _service.Record!
        : version == _check.Version ? _check.Record!
        : Remember(version, rows.Read(version, keep: false));

    public override long Add(object record)
    {
        long version = Store.Add(record);
        _added.Add(version);
        Remember(version, record);
        return version;
    }

    public override void Drop(long version)
    {
        if (version != 0)
            _dropped.Add(version);
    }

    public override CatalogRows Commit()
    {
        rows = Store.Commit(rows, _dropped);
        _dropped.Clear();
        _added.Clear();
        return rows;
    }

    public override void Undo()
    {
        foreach (long version in _added)
            Store.Free(version);
    }

    private object Remember(long version, object record)
    {
        (record is NodeRecord ? ref _node : ref record is ServiceRecord ? ref _service : ref _check) = (version, record);
        return record;
    }
}
