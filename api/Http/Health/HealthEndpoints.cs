using System.Diagnostics.CodeAnalysis;
using Praetor.Api.Http.Catalog;
using Praetor.Api.Http.Forwarding;
using Praetor.Api.Http.Pipeline;
using Praetor.Api.Http.Reads;
using Praetor.Api.Shapes;
using Praetor.Core.Acl;
using Praetor.Core.Filtering;
using Praetor.Core.State.Catalog;

namespace Praetor.Api.Http.Health;

/// <summary>The endpoints under <c>/v1/health</c> (http-agent 6). Thread-safe.</summary>
public static class HealthEndpoints
{
    private static readonly RouteRules s_instances = RouteRules.State with { HasRowsOfAll = true };

    /// <summary>Adds the routes of this room.</summary>
    public static void Map(RouteTable routes)
    {
        // GET /v1/health/node/: Lists the checks of a node and of its services.
        MapRead(routes, "/v1/health/node/", TryMakeNode);
        // GET /v1/health/checks/: Lists the checks of a service, or their recent changes of status.
        MapRead(routes, "/v1/health/checks/", TryMakeChecks);
        // GET /v1/health/state/: Lists the checks that have a status.
        MapRead(routes, "/v1/health/state/", TryMakeState);
        // GET /v1/health/services: Lists the instances of several services, or of all, with their nodes and checks.
        routes.Map("GET", "/v1/health/services", new ReadEndpoint(TryMakeServices).HandleAsync, s_instances);
        // GET /v1/health/service/: Lists the instances of a service with their nodes and checks.
        MapInstances(routes, "/v1/health/service/", TryMakeService, "health.service");
        // GET /v1/health/connect/: Lists the mesh endpoints of a service with their nodes and checks.
        MapInstances(routes, "/v1/health/connect/", TryMakeConnect, "health.connect");
        // GET /v1/health/ingress/: Lists the ingress gateways that lead to a service, with their nodes and checks.
        MapInstances(routes, "/v1/health/ingress/", TryMakeIngress, "health.ingress");
    }

    private static void MapRead(RouteTable routes, string path, QueryMaker make) =>
        routes.Map("GET", path, new ReadEndpoint(make).HandleAsync, RouteRules.Read);

    private static void MapInstances(RouteTable routes, string path, QueryMaker make, string meters) =>
        routes.Map("GET", path, new ReadEndpoint(make, meters).HandleAsync, s_instances with { IsQuick = ReadEndpoint.HasNoFilter });

    private static bool TryMakeNode(ApiRequest request, [NotNullWhen(true)] out BlockingQuery? query, out Refusal refusal)
    {
        query = null;
        if (!CatalogEndpoints.TryReadName(request, "Missing node name", out string node, out refusal)
            || !TryReadFilter(request, out Filter<CheckRecord>? filter, out refusal))
            return false;
        query = new NodeChecksQuery(node, filter);
        return true;
    }

    private static bool TryMakeChecks(ApiRequest request, [NotNullWhen(true)] out BlockingQuery? query, out Refusal refusal)
    {
        query = null;
        if (!CatalogEndpoints.TryReadName(request, "Missing service name", out string service, out refusal)
            || !TryReadFilter(request, out Filter<CheckRecord>? filter, out refusal))
            return false;
        var checks = new ServiceChecksQuery(service, NodeMetaFilter.Read(request.Query), filter, ShareKeys.Of("health/checks", request.Query)) { Near = NearOrder.Read(request) };
        query = request.Query.Has("history") ? new CheckHistoryQuery(checks) : checks;
        return true;
    }

    private static bool TryMakeState(ApiRequest request, [NotNullWhen(true)] out BlockingQuery? query, out Refusal refusal)
    {
        query = null;
        if (!CatalogEndpoints.TryReadName(request, "Missing check state", out string state, out refusal)
            || !TryReadFilter(request, out Filter<CheckRecord>? filter, out refusal))
            return false;
        query = new StateChecksQuery(state, NodeMetaFilter.Read(request.Query), filter, ShareKeys.Of("health/state", state, request.Query)) { Near = NearOrder.Read(request) };
        return true;
    }

    private static bool TryMakeService(ApiRequest request, [NotNullWhen(true)] out BlockingQuery? query, out Refusal refusal)
    {
        query = null;
        if (!TryReadSelection(request, useTags: true, out string service, out InstanceSelection? selection, out refusal))
            return false;
        query = new InstancesQuery(service, CatalogJson.CheckServiceNode, selection, "health/service", request) { Source = InstanceSource.Service, WithChecks = true };
        return true;
    }

    private static bool TryMakeServices(ApiRequest request, [NotNullWhen(true)] out BlockingQuery? query, out Refusal refusal)
    {
        query = null;
        if (!TryReadPassing(request.Query, out bool onlyPassing, out refusal) || !TryReadRows(request.Query, useTags: true, onlyPassing, out InstanceSelection? selection, out refusal))
            return false;
        IReadOnlyList<string> names = request.Query.All("service");
        string format = request.Query.Get("format");
        string? wrong = format is not ("" or "prometheus") ? "Invalid value for ?format: only prometheus is known"
            : names.Count > ManyServicesQuery.MaxNames ? $"At most {ManyServicesQuery.MaxNames} services can be named; use ?filter for more"
            : names.Contains("") ? "Missing service name"
            : null;
        if (wrong is not null)
        {
            refusal = new Refusal(400, wrong);
            return false;
        }

        InstanceForm form = format.Length == 0 ? CatalogJson.CheckServiceNode : new PrometheusTargets(request.Options.Datacenter).Write;
        query = new ManyServicesQuery(names, form, selection, ShareKeys.Of("health/services", format, request.Query)) { IsForWan = WanAddresses.AreWanted(request) };
        return true;
    }

    private static bool TryMakeConnect(ApiRequest request, [NotNullWhen(true)] out BlockingQuery? query, out Refusal refusal)
    {
        query = null;
        if (!TryReadSelection(request, useTags: false, out string service, out InstanceSelection? selection, out refusal))
            return false;
        query = new InstancesQuery(service, CatalogJson.CheckServiceNode, selection, "health/connect", request) { Source = InstanceSource.Endpoints, WithChecks = true, Guard = ReaderOf(service) };
        return true;
    }

    /// <summary>With a tag this is health/service (http-agent 6).</summary>
    private static bool TryMakeIngress(ApiRequest request, [NotNullWhen(true)] out BlockingQuery? query, out Refusal refusal)
    {
        if (request.Query.Has("tag"))
            return TryMakeService(request, out query, out refusal);
        query = null;
        if (!TryReadSelection(request, useTags: false, out string service, out InstanceSelection? selection, out refusal))
            return false;
        query = new InstancesQuery(service, CatalogJson.CheckServiceNode, selection, "health/ingress", request) { Source = InstanceSource.Ingress, WithChecks = true, Guard = ReaderOf(service) };
        return true;
    }

    /// <summary>Refuses callers who may not read a service, without naming the right (acl 7).</summary>
    private static Action<ApiRequest> ReaderOf(string service) => request =>
    {
        if (!request.Caller.Authorizer.ServiceRead(service))
            throw new PermissionDeniedException { Right = new AclRight(AclResource.Service, AclLevel.Read, service) };
    };

    private static bool TryReadFilter(ApiRequest request, [NotNullWhen(true)] out Filter<CheckRecord>? filter, out Refusal refusal) =>
        RowFilters.TryRead(request.Query, CatalogSelectors.HealthCheck, out filter, out refusal);

    /// <summary>Service name and parameters of the three endpoints that list instances, refused in the order that clients see (http-agent 6).</summary>
    private static bool TryReadSelection(ApiRequest request, bool useTags, out string service, [NotNullWhen(true)] out InstanceSelection? selection, out Refusal refusal)
    {
        service = "";
        selection = null;
        bool hasGroup = request.Query.HasValue("sg") || request.Query.HasValue("sameness-group");
        if (hasGroup && request.Query.HasValue("peer"))
        {
            refusal = new Refusal(400, "peer-name and sameness-group are mutually exclusive");
            return false;
        }

        if (!CatalogEndpoints.TryReadName(request, "Missing service name", out service, out refusal)
            || !TryReadPassing(request.Query, out bool onlyPassing, out refusal))
            return false;
        if (hasGroup)
        {
            refusal = new Refusal(500, "sameness groups are not supported in consul CE");
            return false;
        }

        return TryReadRows(request.Query, useTags, onlyPassing, out selection, out refusal);
    }

    private static bool TryReadRows(QueryParameters query, bool useTags, bool onlyPassing, [NotNullWhen(true)] out InstanceSelection? selection, out Refusal refusal)
    {
        selection = null;
        if (!RowFilters.TryRead(query, CatalogSelectors.CheckServiceNode, out Filter<ServiceInstance>? filter, out refusal))
            return false;
        selection = new InstanceSelection(useTags ? query.All("tag") : [], NodeMetaFilter.Read(query), filter.Matches, onlyPassing);
        return true;
    }

    /// <summary>Present without value is true.</summary>
    private static bool TryReadPassing(QueryParameters query, out bool onlyPassing, out Refusal refusal)
    {
        refusal = default;
        onlyPassing = query.TryGet("passing", out string? text) && text is "" or "1" or "t" or "T" or "true" or "True" or "TRUE";
        if (onlyPassing || text is null or "0" or "f" or "F" or "false" or "False" or "FALSE")
            return true;
        refusal = new Refusal(400, "Invalid value for ?passing");
        return false;
    }
}
