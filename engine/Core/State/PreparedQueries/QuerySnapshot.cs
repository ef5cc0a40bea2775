namespace Praetor.Core.State.PreparedQueries;

/// <summary>Prepared queries in snapshots.</summary>
internal sealed class QuerySnapshot : ISnapshotTable
{
    public string Name => "prepared-queries";

    public IReadOnlyList<SnapshotRecord> Records { get; } =
    [
        new(SnapshotTag.Query, static (ref from, state) => state.Queries.Restore(PreparedQuery.Read(ref from)), "PreparedQuery"),
        new(SnapshotTag.QueriesIndex, static (ref from, state) => state.Queries.RestoreIndex(from.Index())),
    ];

    public void Write(StateRoot root, SnapshotWriter to)
    {
        foreach (PreparedQuery query in root.Queries.All())
            query.Write(to.Begin(SnapshotTag.Query));
        to.Begin(SnapshotTag.QueriesIndex).Int(root.Queries.Index);
    }
}
