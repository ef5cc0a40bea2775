using Praetor.Api.Http.Pipeline;
using Praetor.Api.Shapes;
using Praetor.Core.Acl;
using Praetor.Core.Gossip.Coordinates;
using Praetor.Core.Json;
using Praetor.Core.State.Coordinates;

namespace Praetor.Api.Http.Coordinates;

/// <summary>Coordinates of the servers of a datacenter.</summary>
/// <param name="Datacenter">The datacenter.</param>
/// <param name="Servers">Its servers, sorted by name.</param>
public sealed record DatacenterCoordinates(string Datacenter, IReadOnlyList<NodeCoordinate> Servers);

/// <summary>Network coordinates: <c>/v1/coordinate/</c> (http-core 8.2). Thread-safe.</summary>
/// <param name="isEnabled">disable_coordinates is not set.</param>
/// <param name="wan">Servers of the WAN pool whose coordinates this server knows.</param>
public sealed class CoordinateEndpoints(bool isEnabled, Func<IReadOnlyList<DatacenterCoordinates>> wan)
{
    private const int MaxBodyBytes = 64 * 1024;

    /// <summary>Maps the routes.</summary>
    public void Map(RouteTable routes)
    {
        RouteRules state = RouteRules.State with { Scopes = ScopeRefusals.Partition };
        // GET /v1/coordinate/datacenters: Lists the WAN coordinates of the servers of each datacenter.
        routes.Map("GET", "/v1/coordinate/datacenters", request => Enabled(request, DatacentersAsync), new RouteRules { IsPublic = true, IsLimited = true });
        // GET /v1/coordinate/nodes: Lists the network coordinates of the nodes.
        routes.Map("GET", "/v1/coordinate/nodes", request => Enabled(request, static asked => new CoordinatesQuery(null, asked.Query.Get("segment")).AnswerAsync(asked)), state with { HasErrorMetadata = true });
        // GET /v1/coordinate/node/: Reads the network coordinate of a node.
        routes.Map("GET", "/v1/coordinate/node/", request => Enabled(request, OfNodeAsync), state);
        // PUT /v1/coordinate/update: Stores the network coordinate of a node.
        routes.Map("PUT", "/v1/coordinate/update", request => Enabled(request, UpdateAsync), state);
    }

    private ValueTask Enabled(ApiRequest request, ApiHandler handler) =>
        isEnabled ? handler(request) : request.RespondErrorAsync(401, "Coordinate support disabled");

    private ValueTask DatacentersAsync(ApiRequest request)
    {
        GoJsonWriter json = request.BeginJson();
        json.ObjectList(wan(), datacenter =>
        {
            json.Member("Datacenter"u8, datacenter.Datacenter);
            json.Member("AreaID"u8, "wan");
            json.Name("Coordinates"u8);
            json.List(datacenter.Servers, CoordinateJson.OfNode);
        });
        return request.RespondJsonAsync();
    }

    private static ValueTask OfNodeAsync(ApiRequest request)
    {
        request.Require(new AclRight(AclResource.Node, AclLevel.Read, request.Tail));
        return new CoordinatesQuery(request.Tail, request.Query.Get("segment")).AnswerAsync(request);
    }

    private static async ValueTask UpdateAsync(ApiRequest request)
    {
        (bool isRead, (string node, double[] vec, double error, double adjustment, double height)) =
            await JsonBody.DecodeAsync(request, JsonBody.DecodeFailed, Read, MaxBodyBytes).ConfigureAwait(false);
        if (!isRead)
            return;
        if (vec.Length != Coordinate.Dimensions || new Coordinate(vec, error, adjustment, height) is not { IsValid: true } place)
        {
            bool isCompatible = vec.Length is 0 or Coordinate.Dimensions;
            await request.RespondErrorAsync(500, isCompatible ? "invalid coordinate" : "incompatible coordinate").ConfigureAwait(false);
            return;
        }

        request.Require(new AclRight(AclResource.Node, AclLevel.Write, node));
        request.Services.Coordinates.Add(new NodeCoordinate(node, place));
        await request.RespondEmptyAsync().ConfigureAwait(false);
    }

    private static (string Node, double[] Vec, double Error, double Adjustment, double Height) Read(ReadOnlySpan<byte> body)
    {
        var json = new GoJsonReader(body);
        string node = "";
        double[] vec = [];
        double error = 0, adjustment = 0, height = 0;
        if (!json.BeginObject())
            return (node, vec, error, adjustment, height);
        while (json.NextField(out string name))
        {
            if (name == "node")
                node = json.ReadString();
            else if (name == "coord" && json.BeginObject())
                ReadPlace(ref json, ref vec, ref error, ref adjustment, ref height);
            else if (name != "coord")
                json.SkipValue();
        }

        return (node, vec, error, adjustment, height);
    }

    private static void ReadPlace(ref GoJsonReader json, ref double[] vec, ref double error, ref double adjustment, ref double height)
    {
        while (json.NextField(out string name))
        {
            switch (name)
            {
                case "vec":
                    var parts = new List<double>();
                    if (json.BeginArray("[]float64"))
                    {
                        while (json.NextElement())
                            parts.Add(json.ReadDouble());
                    }

                    vec = [.. parts];
                    break;
                case "error":
                    error = json.ReadDouble();
                    break;
                case "adjustment":
                    adjustment = json.ReadDouble();
                    break;
                case "height":
                    height = json.ReadDouble();
                    break;
                default:
                    json.SkipValue();
                    break;
            }
        }
    }
}
