using Praetor.Api.Http.Forwarding;
using Praetor.Api.Http.Pipeline;
using Praetor.Api.Http.Reads;
using Praetor.Api.Shapes;
using Praetor.Core.Acl;
using Praetor.Core.Filtering;
using Praetor.Core.Json;
using Praetor.Core.State.Catalog;
using Praetor.Core.State.Catalog.Selecting;

namespace Praetor.Api.Http.Catalog;

/// <summary>The endpoints under <c>/v1/catalog</c> (http-agent 5). Thread-safe.</summary>
public static class CatalogEndpoints
{
    /// <summary>The rules of the lists whose answers are shared.</summary>
    private static readonly RouteRules s_quick = RouteRules.Read with { HasRowsOfAll = true, IsQuick = ReadEndpoint.HasNoFilter };

    /// <summary>Adds the routes of this room.</summary>
    public static void Map(RouteTable routes)
    {
        // The body names the datacenter.
        RouteRules write = RouteRules.State with { HasDatacenter = false };
        // PUT /v1/catalog/register: Adds or updates a node, with a service and checks, directly in the catalog.
        routes.Map("PUT", "/v1/catalog/register", CatalogWrites.RegisterAsync, write.Leasing());
        // PUT /v1/catalog/deregister: Removes a node, a service instance or a check from the catalog.
        routes.Map("PUT", "/v1/catalog/deregister", CatalogWrites.DeregisterAsync, write);
        // PUT /v1/internal/service-virtual-ip: Sets the virtual addresses that an operator has chosen for a service.
        routes.Map("PUT", "/v1/internal/service-virtual-ip", VirtualIpWrites.SetAsync, write);
        // GET /v1/catalog/datacenters: Lists the known datacenters, the nearest first.
        routes.Map("GET", "/v1/catalog/datacenters", DatacentersAsync, new RouteRules { IsPublic = true, HasReadParameters = true, IsLimited = true });
        // GET /v1/catalog/nodes: Lists the nodes.
        MapRead(routes, "/v1/catalog/nodes", MakeNodes, s_quick);
        // GET /v1/catalog/services: Lists the names of the services, each with the tags of its instances.
        MapRead(routes, "/v1/catalog/services", MakeServices, s_quick);
        // GET /v1/catalog/service/: Lists the instances of a service.
        MapRead(routes, "/v1/catalog/service/", MakeService, s_quick, "catalog.service");
        // GET /v1/catalog/connect/: Lists the proxies and native instances that accept calls to a service in the mesh.
        MapRead(routes, "/v1/catalog/connect/", MakeConnect, s_quick, "catalog.connect");
        // GET /v1/catalog/node/: Reads a node by name or ID, with its services; the answer is null for an unknown node.
        MapRead(routes, "/v1/catalog/node/", MakeNode);
        // GET /v1/catalog/node-services/: Reads a node with its services as a list.
        MapRead(routes, "/v1/catalog/node-services/", MakeNodeServices);
        // GET /v1/catalog/gateway-services/: Lists the services to which a gateway leads.
        MapRead(routes, "/v1/catalog/gateway-services/", MakeGatewayServices);
    }

    private static void MapRead(RouteTable routes, string path, QueryMaker make, RouteRules? rules = null, string meters = "") =>
        routes.Map("GET", path, new ReadEndpoint(make, meters).HandleAsync, rules ?? RouteRules.Read);

    /// <summary>Names of all datacenters by round-trip time, the own one first; no metadata headers.</summary>
    private static ValueTask DatacentersAsync(ApiRequest request)
    {
        if (request.ReadOptions.Cached)
            request.SetHeader(HeaderNames.Cache, "MISS");
        return request.RespondJsonAsync(json => json.StringList(request.Services.Federation?.ByDistance() ?? [request.Options.Datacenter]));
    }

    private static BlockingQuery? MakeNodes(ApiRequest request, out Refusal refusal)
    {
        if (!RowFilters.TryRead(request.Query, CatalogSelectors.Node, out Filter<NodeRecord>? filter, out refusal))
            return null;
        return new NodeListQuery(NodeMetaFilter.Read(request.Query), filter, ShareKeys.Of("catalog/nodes", request.Query))
        {
            Near = NearOrder.Read(request),
            IsForWan = WanAddresses.AreWanted(request),
        };
    }

    private static BlockingQuery? MakeServices(ApiRequest request, out Refusal refusal)
    {
        if (!RowFilters.TryRead(request.Query, CatalogSelectors.ServiceNode, out Filter<ServiceNodeRow>? filter, out refusal))
            return null;
        return new ServiceNamesQuery(request.Query, filter, ShareKeys.Of("catalog/services", request.Query));
    }

    private static BlockingQuery? MakeService(ApiRequest request, out Refusal refusal) =>
        MakeInstances(request, "catalog/service", InstanceSource.Service, out refusal);

    private static BlockingQuery? MakeConnect(ApiRequest request, out Refusal refusal) =>
        MakeInstances(request, "catalog/connect", InstanceSource.Endpoints, out refusal);

    private static InstancesQuery? MakeInstances(ApiRequest request, string endpoint, InstanceSource source, out Refusal refusal)
    {
        if (!TryReadName(request, "Missing service name", out string service, out refusal)
            || !RowFilters.TryRead(request.Query, CatalogSelectors.ServiceNode, out Filter<ServiceNodeRow>? filter, out refusal))
            return null;
        IReadOnlyList<string> tags = source == InstanceSource.Service ? request.Query.All("tag") : [];
        var selection = new InstanceSelection(tags, NodeMetaFilter.Read(request.Query), RowSelection.Of(filter), onlyPassing: false);
        return new InstancesQuery(service, Form, selection, endpoint, request) { Source = source, WithChecks = false };
    }

    private static BlockingQuery? MakeNode(ApiRequest request, out Refusal refusal) =>
        MakeNodeServices(request, asList: false, out refusal);

    private static BlockingQuery? MakeNodeServices(ApiRequest request, out Refusal refusal) =>
        MakeNodeServices(request, asList: true, out refusal);

    private static NodeServicesQuery? MakeNodeServices(ApiRequest request, bool asList, out Refusal refusal)
    {
        if (!TryReadName(request, "Missing node name", out string node, out refusal)
            || !RowFilters.TryRead(request.Query, CatalogSelectors.NodeService, out Filter<ServiceRecord>? filter, out refusal))
            return null;
        return new NodeServicesQuery(node, asList, filter)
        {
            IsMerged = asList && CentralConfigRead.IsWanted(request.Query),
            IsForWan = WanAddresses.AreWanted(request),
        };
    }

    private static BlockingQuery? MakeGatewayServices(ApiRequest request, out Refusal refusal) =>
        TryReadName(request, "Missing gateway name", out string gateway, out refusal)
            ? new GatewayServicesQuery(gateway, request.Caller.Authorizer) { Guard = ReaderOf(gateway) }
            : null;

    /// <summary>Refuses callers who may not read a service, and names the right.</summary>
    internal static Action<ApiRequest> ReaderOf(string service) => request => request.Require(new AclRight(AclResource.Service, AclLevel.Read, service));

    /// <summary>The rest of the path; refused if there is none.</summary>
    internal static bool TryReadName(ApiRequest request, string missing, out string name, out Refusal refusal)
    {
        name = request.Tail;
        refusal = name.Length == 0 ? new Refusal(400, missing) : default;
        return name.Length > 0;
    }

    private static void Form(GoJsonWriter json, ServiceInstance instance) =>
        CatalogJson.ServiceNode(json, instance.Node, instance.Service);
}
