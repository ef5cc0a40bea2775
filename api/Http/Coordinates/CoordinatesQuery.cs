using Praetor.Api.Http.Reads;
using Praetor.Api.Shapes;
using Praetor.Core.Json;
using Praetor.Core.State;
using Praetor.Core.State.Coordinates;

namespace Praetor.Api.Http.Coordinates;

/// <summary>Coordinates of all nodes, or of one. There is no segment but the one without a name.</summary>
internal sealed class CoordinatesQuery(string? node, string segment) : BlockingQuery
{
    public override WatchTopic Topic => WatchTopic.Table(WatchTable.Coordinates);

    public override bool EffectiveConsistencyHeader => false;

    public override long IndexOf(StateRoot root) => root.Coordinates.Index;

    public override object? ContentOf(StateRoot root) => node is null ? null : HashOfBody(root);

    public override ReadOutcome Render(StateRoot root, GoJsonWriter json) => Rows(root)?.Render(json) ?? ReadOutcome.NotFoundEmpty;

    public override RowList? Rows(StateRoot root)
    {
        // The table finds hidden nodes, too, because distances are no secret.
        NodeCoordinate? one = node is null || root.Catalog.FindNode(node) is null ? null : root.Coordinates.Find(node);
        return node is not null && one is null
            ? null
            : RowList.Of(segment.Length > 0 ? [] : one is null ? root.Coordinates.All() : [one], CoordinateJson.OfNode);
    }
}
