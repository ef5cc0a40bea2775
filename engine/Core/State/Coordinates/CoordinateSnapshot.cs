namespace Praetor.Core.State.Coordinates;

/// <summary>Coordinates of nodes in snapshots.</summary>
internal sealed class CoordinateSnapshot : ISnapshotTable
{
    public string Name => "coordinates";

    public IReadOnlyList<SnapshotRecord> Records { get; } =
    [
        new(SnapshotTag.NodeCoordinate, static (ref from, state) => state.Coordinates.Restore(NodeCoordinate.Read(ref from)), "CoordinateBatchUpdate"),
        new(SnapshotTag.CoordinatesIndex, static (ref from, state) => state.Coordinates.RestoreIndex(from.Index())),
    ];

    public void Write(StateRoot root, SnapshotWriter to)
    {
        foreach ((_, NodeCoordinate coordinate) in root.Coordinates.ByNode.Scan([]))
            coordinate.Write(to.Begin(SnapshotTag.NodeCoordinate));
        to.Begin(SnapshotTag.CoordinatesIndex).Int(root.Coordinates.Index);
    }
}
