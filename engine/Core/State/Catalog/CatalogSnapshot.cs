using System.Buffers.Binary;
using Praetor.Core.Codec;
using Praetor.Core.Mesh.Identities;

namespace Praetor.Core.State.Catalog;

/// <summary>Nodes, services, checks and virtual addresses in snapshots.</summary>
internal sealed class CatalogSnapshot : ISnapshotTable
{
    public string Name => "catalog";

    public IReadOnlyList<SnapshotRecord> Records { get; } =
    [
        new(SnapshotTag.Node, static (ref from, state) => state.Catalog.RestoreNode(CatalogCodec.ReadNode(ref from, withIndexes: true), from.Index()), "Register"),
        new(SnapshotTag.Service, static (ref from, state) => state.Catalog.RestoreService(CatalogCodec.ReadService(ref from, withIndexes: true)), "Register"),
        new(SnapshotTag.Check, static (ref from, state) => state.Catalog.RestoreCheck(CatalogCodec.ReadCheck(ref from, withIndexes: true)), "Register"),
        new(SnapshotTag.ServiceGroup, static (ref from, state) => state.Catalog.RestoreGroup(from.Text(), from.Index()), "KindServiceName"),
        new(SnapshotTag.CatalogIndexes, static (ref from, state) => state.Catalog.RestoreIndexes(ReadIndexes(ref from))),
        new(SnapshotTag.VirtualIp, static (ref from, state) => state.Catalog.VirtualIps.Restore(VirtualIp.Read(ref from)), "ServiceVirtualIP"),
        new(SnapshotTag.FreeVirtualIps, RestoreFreeVirtualIps, "FreeVirtualIP"),
        new(SnapshotTag.VirtualRanges, RestoreVirtualRanges),
    ];

    public void Write(StateRoot root, SnapshotWriter to)
    {
        Write(root.Catalog, writeService: null, to.Begin);
        WriteVirtualIps(root.Catalog.VirtualIps, to);
    }

    /// <summary>Writes the records of the local catalog or of a peer's, whose services have a form of their own.</summary>
    public static void Write(
        CatalogTables catalog, Action<FieldWriter, ServiceRecord, bool>? writeService, Func<SnapshotTag, FieldWriter> begin)
    {
        foreach ((_, NodeEntry entry) in catalog.NodesByName.Scan([]))
        {
            FieldWriter node = begin(SnapshotTag.Node);
            catalog.Rows.Write(entry.Version, node);
            node.Int(entry.Index);
        }

        foreach ((_, long version) in catalog.ServiceTable.ByNode.Scan([]))
        {
            if (writeService is null)
                catalog.Rows.Write(version, begin(SnapshotTag.Service));
            else
                writeService(begin(SnapshotTag.Service), (ServiceRecord)catalog.Rows.Read(version, keep: false), true);
        }

        foreach ((_, long version) in catalog.CheckTable.ByNode.Scan([]))
            catalog.Rows.Write(version, begin(SnapshotTag.Check));
        foreach ((_, ServiceGroup group) in catalog.ByName.Groups.Scan([]))
        {
            FieldWriter record = begin(SnapshotTag.ServiceGroup);
            record.Text(group.Name);
            record.Int(group.Index);
        }

        FieldWriter indexes = begin(SnapshotTag.CatalogIndexes);
        indexes.Int(catalog.Indexes.Nodes);
        indexes.Int(catalog.Indexes.Services);
        indexes.Int(catalog.Indexes.Checks);
        indexes.Int(catalog.Indexes.ServiceVanished);
        indexes.Int(catalog.Indexes.NodeRemoved);
    }

    public static CatalogIndexes ReadIndexes(ref FieldReader from) => new(from.Index(), from.Index(), from.Index(), from.Index(), from.Index());

    private static void WriteVirtualIps(VirtualIps ips, SnapshotWriter to)
    {
        if (ips.Ranges != VirtualRanges.Default)
            ips.Ranges.Write(to.Begin(SnapshotTag.VirtualRanges));
        foreach ((_, VirtualIp ip) in ips.ByService.Scan([]))
            ip.Write(to.Begin(SnapshotTag.VirtualIp));
        FieldWriter free = to.Begin(SnapshotTag.FreeVirtualIps);
        free.UInt(ips.Last);
        foreach ((ReadOnlyMemory<byte> number, _) in ips.Free.Scan([]))
            free.UInt(BinaryPrimitives.ReadUInt32BigEndian(number.Span));
    }

    private static void RestoreVirtualRanges(ref FieldReader from, StateBatch state) =>
        state.Catalog.VirtualIps.Move(state.Root.ClientIndex, VirtualRanges.Read(ref from));

    private static void RestoreFreeVirtualIps(ref FieldReader from, StateBatch state)
    {
        uint last = (uint)from.UInt();
        var free = new List<uint>();
        while (!from.AtEnd)
            free.Add((uint)from.UInt());
        state.Catalog.VirtualIps.RestoreFree(last, free, state.Root.ClientIndex);
    }
}
