using Praetor.Api.Http.Catalog;
using Praetor.Api.Http.Pipeline;
using Praetor.Api.Http.Reads;
using Praetor.Api.Http.Ui.Live;
using Praetor.Core.Codec;
using Praetor.Core.Filtering;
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
        MapRead(routes, "/v1/internal/ui/nodes", MakeNodes);
        // GET /v1/internal/ui/node/: Reads a node with its services and checks.
        MapRead(routes, "/v1/internal/ui/node/", MakeNode);
        // GET /v1/internal/ui/services: Lists a summary of each service.
        MapRead(routes, "/v1/internal/ui/services", MakeServices);
        // GET /v1/internal/ui/catalog-overview: Counts nodes, services and checks by their health.
        routes.Map("GET", "/v1/internal/ui/catalog-overview", static request => new UiOverviewQuery().AnswerAsync(request), RouteRules.Read);
        // GET /v1/internal/ui/gateway-services-nodes/: Lists a summary of each service to which a gateway leads.
        MapRead(routes, "/v1/internal/ui/gateway-services-nodes/", OfGateway((gateway, request) => new UiGatewayServicesQuery(gateway, request.Options.Datacenter, domains) { Guard = CatalogEndpoints.ReaderOf(gateway) }));
        // GET /v1/internal/ui/gateway-intentions/: Lists the intentions of the services to which a gateway leads.
        MapRead(routes, "/v1/internal/ui/gateway-intentions/", OfGateway(static (gateway, _) => new UiGatewayIntentionsQuery(gateway) { Guard = CatalogEndpoints.ReaderOf(gateway) }));
        // GET /v1/internal/ui/exported-services: Lists the services that are exported to one peer.
        MapRead(routes, "/v1/internal/ui/exported-services", MakeExported);
        // GET /v1/internal/ui/service-topology/: Lists the upstreams and downstreams of a service.
        MapRead(routes, "/v1/internal/ui/service-topology/",
            (ApiRequest request, out Refusal refusal) => MakeTopology(request, otherwise, out refusal));
        new LiveEndpoint().Map(routes);
        KvLevelEndpoint.Map(routes);
        SearchEndpoint.Map(routes);
        ChangesEndpoint.Map(routes);
        CheckEndpoint.Map(routes);
    }

    private static void MapRead(RouteTable routes, string path, QueryMaker make) =>
        routes.Map("GET", path, request =>
            make(request, out Refusal refusal) is { } query ? query.AnswerAsync(request) : request.RefuseAsync(refusal), RouteRules.Read);

    private static BlockingQuery? MakeNodes(ApiRequest request, out Refusal refusal) =>
        RowFilters.TryRead(request.Query, CatalogSelectors.NodeInfo, out Filter<NodeView>? filter, out refusal)
            ? new UiNodesQuery(filter) { Peer = request.Query.Get("peer") }
            : null;

    private static BlockingQuery? MakeNode(ApiRequest request, out Refusal refusal) =>
        CatalogEndpoints.TryReadName(request, "Missing node name", out string node, out refusal)
            ? new UiNodeQuery(node) { Peer = request.Query.Get("peer") }
            : null;

    private static BlockingQuery? MakeServices(ApiRequest request, out Refusal refusal) =>
        RowFilters.TryRead(request.Query, CatalogSelectors.CheckServiceNode, out Filter<ServiceInstance>? filter, out refusal)
            ? new UiServicesQuery(filter) { Peer = request.Query.Get("peer") }
            : null;

    private static QueryMaker OfGateway(Func<string, ApiRequest, UiMeshRead> make) => (ApiRequest request, out Refusal refusal) =>
        CatalogEndpoints.TryReadName(request, "Missing gateway name", out string gateway, out refusal) ? make(gateway, request) : null;

    private static UiTopologyQuery? MakeTopology(ApiRequest request, IntentionDecision otherwise, out Refusal refusal)
    {
        if (!CatalogEndpoints.TryReadName(request, "Missing service name", out string service, out refusal))
            return null;
        string kind = request.Query.Get("kind");
        refusal = !request.Query.Has("kind") ? new Refusal(400, "Missing service kind")
            : kind is not ("" or ServiceKinds.IngressGateway or ServiceKinds.ApiGateway) ? new Refusal(400, $"Unsupported service kind {GoQuote.Quote(kind)}")
            : default;
        return refusal.Text is null ? new UiTopologyQuery(service, kind, otherwise) { Guard = CatalogEndpoints.ReaderOf(service) } : null;
    }

    private static BlockingQuery? MakeExported(ApiRequest request, out Refusal refusal)
    {
        bool hasPeer = request.Query.HasValue("peer");
        refusal = hasPeer ? default : new Refusal(500, "must provide PeerName");
        return hasPeer ? new UiExportedQuery(request.Options.Datacenter) { Peer = request.Query.Get("peer") } : null;
    }
}
