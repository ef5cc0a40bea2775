using Praetor.Api.Http.Catalog;
using Praetor.Api.Http.Pipeline;
using Praetor.Api.Http.Ui.Live;
using Praetor.Core.Codec;
using Praetor.Core.Mesh.Intentions;
using Praetor.Core.State.Catalog;

namespace Praetor.Api.Http.Ui;

/// <summary>
/// The endpoints under <c>/v1/internal/ui</c> (http-agent 8), as far as they look at the catalog and at config entries. Thread-safe.
/// </summary>
public static class UiEndpoints
{
    /// <summary>Adds the routes of this room.</summary>
    /// <param name="routes">Receives the routes.</param>
    /// <param name="otherwise">Whether a service may call another one if no intention decides.</param>
    /// <param name="domains">The domains that DNS answers, such as <c>consul</c>.</param>
    public static void Map(RouteTable routes, IntentionDecision otherwise, IReadOnlyList<string> domains)
    {
        // GET /v1/internal/ui/nodes: Lists the nodes with their services and checks.
        MapRead(routes, "/v1/internal/ui/nodes", NodesAsync);
        // GET /v1/internal/ui/node/: Reads a node with its services and checks.
        MapRead(routes, "/v1/internal/ui/node/", PathName.Required("Missing node name", NodeAsync));
        // GET /v1/internal/ui/services: Lists a summary of each service.
        MapRead(routes, "/v1/internal/ui/services", ServicesAsync);
        // GET /v1/internal/ui/catalog-overview: Counts nodes, services and checks by their health.
        MapRead(routes, "/v1/internal/ui/catalog-overview", static request => new UiOverviewQuery().AnswerAsync(request));
        // GET /v1/internal/ui/gateway-services-nodes/: Lists a summary of each service to which a gateway leads.
        MapRead(routes, "/v1/internal/ui/gateway-services-nodes/", OfGateway((gateway, request) => new UiGatewayServicesQuery(gateway, request.Options.Datacenter, domains) { Guard = CatalogEndpoints.ReaderOf(gateway) }));
        // GET /v1/internal/ui/gateway-intentions/: Lists the intentions of the services to which a gateway leads.
        MapRead(routes, "/v1/internal/ui/gateway-intentions/", OfGateway(static (gateway, _) => new UiGatewayIntentionsQuery(gateway) { Guard = CatalogEndpoints.ReaderOf(gateway) }));
        // GET /v1/internal/ui/exported-services: Lists the services that are exported to one peer.
        MapRead(routes, "/v1/internal/ui/exported-services", ExportedAsync);
        // GET /v1/internal/ui/service-topology/: Lists the upstreams and downstreams of a service.
        MapRead(routes, "/v1/internal/ui/service-topology/",
            PathName.Required("Missing service name", request => TopologyAsync(request, otherwise)));
        new LiveEndpoint(otherwise).Map(routes);
        KvLevelEndpoint.Map(routes);
        SearchEndpoint.Map(routes);
        ChangesEndpoint.Map(routes);
        CheckEndpoint.Map(routes);
    }

    private static void MapRead(RouteTable routes, string path, ApiHandler answer) => routes.Map("GET", path, answer, RouteRules.Read);

    private static ValueTask NodesAsync(ApiRequest request) =>
        RowFilters.AnswerAsync(request, CatalogSelectors.NodeInfo, filter => new UiNodesQuery(filter) { Peer = request.Query.Get("peer") });

    private static ValueTask NodeAsync(ApiRequest request) =>
        new UiNodeQuery(request.Tail) { Peer = request.Query.Get("peer") }.AnswerAsync(request);

    private static ValueTask ServicesAsync(ApiRequest request) => RowFilters.AnswerAsync(
        request, CatalogSelectors.CheckServiceNode, filter => new UiServicesQuery(filter) { Peer = request.Query.Get("peer") });

    private static ApiHandler OfGateway(Func<string, ApiRequest, UiMeshRead> make) =>
        PathName.Required("Missing gateway name", request => make(request.Tail, request).AnswerAsync(request));

    private static ValueTask TopologyAsync(ApiRequest request, IntentionDecision otherwise)
    {
        if (!request.Query.TryGet("kind", out string? kind))
            return request.RespondErrorAsync(400, "Missing service kind");
        if (kind is not ("" or ServiceKinds.IngressGateway or ServiceKinds.ApiGateway))
            return request.RespondErrorAsync(400, $"Unsupported service kind {GoQuote.Quote(kind)}");
        return new UiTopologyQuery(request.Tail, kind, otherwise) { Guard = CatalogEndpoints.ReaderOf(request.Tail) }.AnswerAsync(request);
    }

    private static ValueTask ExportedAsync(ApiRequest request) => request.Query.Get("peer") is { Length: > 0 } peer
        ? new UiExportedQuery(request.Options.Datacenter) { Peer = peer }.AnswerAsync(request)
        : request.RespondErrorAsync(500, "must provide PeerName");
}
