using Praetor.Core.Gossip.Coordinates;
using Praetor.Core.Json;
using Praetor.Core.State.Coordinates;

namespace Praetor.Api.Shapes;

/// <summary>Network coordinates as clients see them (http-core 8.2).</summary>
internal static class CoordinateJson
{
    /// <summary>One coordinate.</summary>
    public static void Write(GoJsonWriter json, Coordinate coordinate)
    {
        json.BeginObject();
        json.Name("Vec"u8);
        json.BeginArray();
        foreach (double part in coordinate.Vec)
            json.Number(part);
        json.EndArray();
        json.Member("Error"u8, coordinate.Error);
        json.Member("Adjustment"u8, coordinate.Adjustment);
        json.Member("Height"u8, coordinate.Height);
        json.EndObject();
    }

    /// <summary>A node's name with its coordinate.</summary>
    public static void OfNode(GoJsonWriter json, NodeCoordinate node)
    {
        json.BeginObject();
        json.Member("Node"u8, node.Node);
        json.Member("Segment"u8, "");
        json.Name("Coord"u8);
        Write(json, node.Coordinate);
        json.EndObject();
    }
}
