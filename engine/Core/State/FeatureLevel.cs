using Praetor.Core.Codec;

namespace Praetor.Core.State;

/// <summary>
/// Lets servers of two releases run together. Each server publishes the highest level it supports in gossip. When all servers support a
/// level, the leader puts it in force with a log entry; it never falls. A command that older releases cannot read declares the level it
/// needs, and is refused until that level is in force.
/// </summary>
public static class FeatureLevel
{
    /// <summary>
    /// The highest level that this release supports. Raise it with the first command, record or field that the release before cannot read.
    /// </summary>
    public const int Supported = Move;

    /// <summary>The highest level that a leader puts in force by itself. Only <c>move start</c> needs a higher one.</summary>
    public const int Usual = Consul2;

    /// <summary>The level that access control needs.</summary>
    public const int AccessControl = 2;

    /// <summary>The level that config entries, certificates and intentions need.</summary>
    public const int Mesh = 3;

    /// <summary>The level that the history of keys and checks needs.</summary>
    public const int History = 4;

    /// <summary>The level that replication between datacenters needs.</summary>
    public const int Federation = 5;

    /// <summary>The level that leases, fenced writes, commands in pieces, rate limits and the JWTs of gateways need.</summary>
    public const int Leases = 6;

    /// <summary>
    /// The level that writing one intention without its entry needs. Servers that support it also read single instances of a node.
    /// </summary>
    public const int SingleIntentions = 7;

    /// <summary>The level for the additions of Consul 1.22 to 2.1: named ports, names of tokens, new fields of entries.</summary>
    public const int Consul2 = 8;

    /// <summary>The level that a move from Consul needs.</summary>
    public const int Move = 9;

    /// <summary>Gossip tag of a server with the level it supports. Releases before level 1 have no such tag.</summary>
    public const string Tag = "feature_level";

    /// <summary>Checks a level that the log or a snapshot puts in force.</summary>
    /// <exception cref="InvalidDataException">This release does not support it, so it could not read what follows.</exception>
    internal static int Accept(long level) => level is >= 0 and <= Supported
        ? (int)level
        : throw new InvalidDataException($"the servers of this datacenter use feature level {level}, and this release supports {Supported}: install the release of the other servers");

    /// <summary>Error text for a command that requires a higher feature level.</summary>
    public static string Refusal(int needed, int inForce) =>
        $"not all servers of this datacenter support this yet: it needs feature level {needed}, and {inForce} is in force. Install the newest release on all servers";
}

/// <summary>Raises the feature level. The level never falls.</summary>
public sealed record SetFeatureLevel(long Wanted) : ICommand<SetFeatureLevel>
{
    /// <summary>Names the index at which the servers compare their states. It changes nothing, also on an older release.</summary>
    public static SetFeatureLevel Marker { get; } = new(0);

    public static CommandKind Kind => CommandKind.FeatureLevelSet;

    public void Write(FieldWriter to) => to.Int(Wanted);

    /// <summary>
    /// Checks the level here, so that one from outside is refused before it enters the log, where it would stop every server.
    /// </summary>
    public static SetFeatureLevel Read(ref FieldReader from) => new(FeatureLevel.Accept(from.Int()));

    public CommandResult Apply(long index, StateBatch state)
    {
        state.Root = state.Root with { FeatureLevel = Math.Max(state.Root.FeatureLevel, (int)Wanted) };
        state.Changes.HasMarker |= this == Marker;
        return new CommandResult(index, CommandOutcome.Applied);
    }
}

/// <summary>The feature level in snapshots.</summary>
internal sealed class FeatureLevelSnapshot : ISnapshotTable
{
    public string Name => "feature-level";

    public IReadOnlyList<SnapshotRecord> Records { get; } =
    [
        new(SnapshotTag.FeatureLevel, static (ref from, state) => state.Root = state.Root with { FeatureLevel = FeatureLevel.Accept(from.Int()) }),
    ];

    public void Write(StateRoot root, SnapshotWriter to)
    {
        if (root.FeatureLevel > 0)
            to.Begin(SnapshotTag.FeatureLevel).Int(root.FeatureLevel);
    }
}
