using Praetor.Core.Codec;
using Praetor.Core.Gossip.Coordinates;

namespace Praetor.Core.State.Coordinates;

/// <summary>Sets coordinates of nodes. Nodes that are not in the catalog are ignored.</summary>
public sealed record UpdateCoordinates(IReadOnlyList<NodeCoordinate> Updates) : ICommand<UpdateCoordinates>
{
    public static CommandKind Kind => CommandKind.CoordinateUpdate;

    public static CommandTimers Timers => new(Applied: "fsm.coordinate.batch-update");

    public void Write(FieldWriter to) => to.List(Updates, static (to, update) => update.Write(to));

    public static UpdateCoordinates Read(ref FieldReader from) => new(from.List(Coordinate.EncodedBytes, NodeCoordinate.Read) ?? []);

    public CommandResult Apply(long index, StateBatch state)
    {
        foreach (NodeCoordinate update in Updates)
        {
            if (state.Catalog.HasNode(update.Node))
                state.Coordinates.Set(index, update);
        }

        return new CommandResult(index, CommandOutcome.Applied);
    }
}
