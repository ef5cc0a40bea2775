using Praetor.Core.Codec;
using Praetor.Core.State.Catalog;
using Praetor.Core.State.Kv;

namespace Praetor.Core.State.Leases;

/// <summary>Leases in snapshots. They follow the records of their objects.</summary>
internal sealed class LeaseSnapshot : ISnapshotTable
{
    public string Name => "leases";

    public IReadOnlyList<SnapshotRecord> Records { get; } = [new(SnapshotTag.Lease, Restore, "Lease")];

    public void Write(StateRoot root, SnapshotWriter to)
    {
        Lease InCatalog(ReadOnlySpan<byte> name, int ttlMs) => new(ttlMs, ttlMs > 0 && root.Leases.Renewals.TryGet(name, out long renewed) ? renewed : 0);

        foreach ((ReadOnlyMemory<byte> name, NodeEntry entry) in root.Catalog.NodesByName.Scan([]))
            Write(to, LeaseKind.Node, name.Span, InCatalog(name.Span, root.Catalog.Rows.LeaseOf(entry.Version)));
        if (root.Leases.Count == 0)
            return;
        foreach ((ReadOnlyMemory<byte> name, long version) in root.Catalog.ServiceTable.ByNode.Scan([]))
            Write(to, LeaseKind.Service, name.Span, InCatalog(name.Span, root.Catalog.Rows.LeaseOf(version)));
        foreach ((ReadOnlyMemory<byte> key, KvEntry entry) in root.Kv.Scan([]))
            Write(to, LeaseKind.Key, key.Span, entry.Lease);
    }

    private static void Write(SnapshotWriter to, LeaseKind kind, ReadOnlySpan<byte> name, Lease lease)
    {
        if (lease.TtlMs == 0)
            return;
        FieldWriter record = to.Begin(SnapshotTag.Lease);
        record.Byte((byte)kind);
        record.Bytes(name);
        if (lease.TtlMs == Lease.WithServices)
            return;
        record.Int(lease.TtlMs);
        record.Int(lease.Renewed);
    }

    private static void Restore(ref FieldReader from, StateBatch state)
    {
        var kind = (LeaseKind)from.Byte();
        ReadOnlySpan<byte> name = from.Bytes();
        Lease lease = kind == LeaseKind.Node && from.AtEnd ? new(Lease.WithServices, 0) : new(Lease.ReadTtl(ref from), from.Index());
        // A missing object is no error, because each part of an archive is verified on an empty state.
        if (kind == LeaseKind.Key)
            state.Kv.Renew(name, lease);
        else
            state.Catalog.RestoreLease(kind, name, lease);
    }
}
