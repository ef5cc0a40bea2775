using System.Collections.Immutable;
using Praetor.Core.Codec;

namespace Praetor.Core.State.Replication;

/// <summary>
/// Tells from which cluster a table was copied, in a datacenter that is not the primary. A primary that has lost its data is a new cluster; its empty tables must not be copied over
/// the last good ones (datacenters 4.7).
/// </summary>
/// <param name="Table">Name of the table.</param>
/// <param name="ClusterId">Id of the primary's cluster.</param>
public sealed partial record SetReplicaSource([Field(1)] string Table, [Field(2)] string ClusterId) : ICommand<SetReplicaSource>
{
    /// <summary>Name of the table of policies.</summary>
    public const string Policies = "policies";

    public static CommandKind Kind => CommandKind.ReplicaSourceSet;

    [Mapping]
    public partial void Write(FieldWriter to);

    [Mapping]
    public static partial SetReplicaSource Read(ref FieldReader from);

    public CommandResult Apply(long index, StateBatch state)
    {
        state.Root = state.Root with { ReplicaSources = state.Root.ReplicaSources.SetItem(Table, ClusterId) };
        // If this datacenter becomes the primary, a caller without a token must not get a management token from it (datacenters 11.3).
        if (Table == Policies && state.Acl.BootstrapIndex == 0)
            state.Acl.BootstrapIndex = index;
        return new CommandResult(index, CommandOutcome.Applied);
    }
}

/// <summary>The origins of copied tables in snapshots.</summary>
internal sealed class ReplicaSourceSnapshot : ISnapshotTable
{
    /// <summary>The initial state.</summary>
    public static ImmutableSortedDictionary<string, string> Empty { get; } = ImmutableSortedDictionary.Create<string, string>(StringComparer.Ordinal);

    public string Name => "replica-sources";

    public IReadOnlyList<SnapshotRecord> Records { get; } =
    [
        new(SnapshotTag.ReplicaSource, static (ref from, state) =>
            state.Root = state.Root with { ReplicaSources = state.Root.ReplicaSources.SetItem(from.Text(), from.Text()) }),
    ];

    public void Write(StateRoot root, SnapshotWriter to)
    {
        foreach ((string table, string cluster) in root.ReplicaSources)
        {
            FieldWriter record = to.Begin(SnapshotTag.ReplicaSource);
            record.Text(table);
            record.Text(cluster);
        }
    }
}
