using Praetor.Core.Codec;
using Praetor.Core.State.Catalog;

namespace Praetor.Core.State.Peering;

/// <summary>Peerings in snapshots. Each is followed by the records of its catalog, with the name of the peer in front of their tag.</summary>
internal sealed class PeeringSnapshot : ISnapshotTable
{
    public string Name => "peerings";

    public IReadOnlyList<SnapshotRecord> Records { get; } =
    [
        new(SnapshotTag.Peering, static (ref from, state) => state.Peerings.Add(PeeringRecord.Read(ref from)), "Peering"),
        new(SnapshotTag.PeeringsIndex, static (ref from, state) => state.Peerings.Index = from.Index()),
        new(SnapshotTag.Imported, RestoreImported, "Register"),
    ];

    public void Write(StateRoot root, SnapshotWriter to)
    {
        if (root.Peerings.Index > 0)
            to.Begin(SnapshotTag.PeeringsIndex).Int(root.Peerings.Index);
        foreach ((_, Peer peer) in root.Peerings.ByName.Scan([]))
        {
            peer.Record.Write(to.Begin(SnapshotTag.Peering));
            CatalogSnapshot.Write(peer.Catalog, SharedInstance.Write, tag =>
            {
                FieldWriter record = to.Begin(SnapshotTag.Imported);
                record.Text(peer.Record.Name);
                record.Byte((byte)tag);
                return record;
            });
        }
    }

    private static void RestoreImported(ref FieldReader from, StateBatch state)
    {
        PeerBatch peer = state.Peerings.Open(from.Text()) ?? throw new InvalidDataException("an imported record has no peering");
        switch ((SnapshotTag)from.Byte())
        {
            case SnapshotTag.Node:
                NodeRecord node = CatalogCodec.ReadNode(ref from, withIndexes: true) with { PeerName = peer.Record.Name };
                peer.Catalog.RestoreNode(node, from.Index());
                peer.SizeBytes += SharedInstance.SizeOf(node);
                break;
            case SnapshotTag.Service:
                ServiceRecord service = SharedInstance.ReadService(ref from, withIndexes: true) with { PeerName = peer.Record.Name };
                peer.Catalog.RestoreService(service);
                peer.SizeBytes += SharedInstance.SizeOf(service) + SharedInstance.RepeatedOf(SharedInstance.SizeOf(peer.Catalog.FindNode(service.Node)));
                break;
            case SnapshotTag.Check:
                peer.Catalog.RestoreCheck(CatalogCodec.ReadCheck(ref from, withIndexes: true) with { PeerName = peer.Record.Name });
                break;
            case SnapshotTag.ServiceGroup:
                peer.Catalog.RestoreGroup(from.Text(), from.Index());
                break;
            case SnapshotTag.CatalogIndexes:
                peer.Catalog.RestoreIndexes(CatalogSnapshot.ReadIndexes(ref from));
                break;
            default:
                throw new InvalidDataException("unknown imported record");
        }
    }
}
