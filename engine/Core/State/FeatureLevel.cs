using Praetor.Core.Codec;

namespace Praetor.Core.State;

/// <summary>
/// Lets servers of two releases run together. Each server publishes the highest level it supports in gossip. When all servers support a
/// level, the leader puts it in force with a log entry; it never falls. A command or record that needs more than <see cref="Floor"/>
/// declares its level, and is refused until that is in force.
/// </summary>
public static class FeatureLevel
{
    /// <summary>The level that every admitted server supports. A leader puts it in force before its first write.</summary>
    public const int Floor = 9;

    /// <summary>The highest level that this release supports. Raise it with the first thing that the last release cannot read.</summary>
    public const int Supported = Floor;

    /// <summary>From this level on, an entry of the log may move the CA to another trust domain. Stored logs have lower levels.</summary>
    public const int Federation = 5;

    /// <summary>From this level on, the history and transactions limit large values. Stored logs have lower levels.</summary>
    public const int LargeValues = 6;

    /// <summary>Gossip tag of a server with the level it supports.</summary>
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
    /// <summary>Names the index at which the servers compare their states. It changes nothing.</summary>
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
