using System.Text;
using Praetor.Core.Codec;

namespace Praetor.Core.State.Replication;

/// <summary>One <c>kv_replication</c> stanza (datacenters 11.1).</summary>
/// <param name="Source">The datacenter that owns the keys.</param>
/// <param name="Prefix">Their prefix there.</param>
/// <param name="Destination">Their prefix here.</param>
public sealed partial record KeyRule([Field(1)] string Source, [Field(2)] string Prefix, [Field(3)] string Destination)
{
    [Mapping]
    internal partial void Write(FieldWriter to);

    [Mapping]
    internal static partial KeyRule Read(ref FieldReader from);
}

/// <summary>How far a prefix has been copied. A pass goes over the keys in their order, in one or more pieces.</summary>
/// <param name="ClusterId">Cluster of the source; empty before the first piece.</param>
/// <param name="Restore">Its last restore. Indexes of another cluster, or from before a restore, mean nothing.</param>
/// <param name="Index">All changes of the source up to this index are here; null until the first pass has ended.</param>
/// <param name="PassIndex">Index of the source when the last pass began.</param>
/// <param name="Next">The key, without the prefix, at which the pass continues; empty between passes.</param>
public sealed partial record KeyPosition(
    [Field(1)] string ClusterId, [Field(2)] string Restore, [Field(3)] long? Index, [Field(4)] long PassIndex, [Field(5)] byte[] Next)
{
    /// <summary>Nothing has been copied.</summary>
    public static KeyPosition Start { get; } = new("", "", null, 0, []);

    /// <summary>True if more pieces follow.</summary>
    public bool IsInPass => Next.Length > 0;

    /// <summary>Compares by content.</summary>
    public bool IsSame(KeyPosition other) => this with { Next = other.Next } == other && Next.AsSpan().SequenceEqual(other.Next);

    /// <summary>Writes the fields.</summary>
    [Mapping]
    public partial void Write(FieldWriter to);

    /// <summary>Reads what <see cref="Write"/> wrote.</summary>
    [Mapping]
    public static partial KeyPosition Read(ref FieldReader from);
}

/// <summary>A prefix that is copied from another datacenter. Clients cannot write its keys here. Immutable.</summary>
public sealed class KeyReplica(KeyRule rule, KeyPosition position)
{
    /// <summary>What is copied.</summary>
    public KeyRule Rule => rule;

    /// <summary>How far it has been copied.</summary>
    public KeyPosition Position => position;

    /// <summary>The local prefix.</summary>
    public byte[] Destination { get; } = Encoding.UTF8.GetBytes(rule.Destination);

    /// <summary>Finds the replica of a rule, or returns null.</summary>
    public static KeyReplica? Of(StateRoot root, KeyRule rule) => Array.Find(root.KeyReplicas, replica => replica.Rule == rule);

    internal CommandResult Refuse(long index) => new(index, CommandOutcome.Refused,
        $"keys under {GoQuote.Quote(rule.Destination)} are read-only copies (kv_replication): write under {GoQuote.Quote(rule.Prefix)} in datacenter {rule.Source}");
}

/// <summary>The copied prefixes in snapshots.</summary>
internal sealed class KeyReplicaSnapshot : ISnapshotTable
{
    public string Name => "kv-replication";

    public IReadOnlyList<SnapshotRecord> Records { get; } =
    [
        new(SnapshotTag.KeyReplica, static (ref from, state) =>
            state.Root = state.Root with
            {
                KeyReplicas = [.. state.Root.KeyReplicas, new KeyReplica(KeyRule.Read(ref from), KeyPosition.Read(ref from))],
            }),
    ];

    public void Write(StateRoot root, SnapshotWriter to)
    {
        foreach (KeyReplica replica in root.KeyReplicas)
        {
            FieldWriter record = to.Begin(SnapshotTag.KeyReplica);
            replica.Rule.Write(record);
            replica.Position.Write(record);
        }
    }
}
