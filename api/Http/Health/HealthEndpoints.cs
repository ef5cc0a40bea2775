using System.Diagnostics.CodeAnalysis;
using Praetor.Api.Http.Catalog;
using Praetor.Api.Http.Forwarding;
using Praetor.Api.Http.Pipeline;
using Praetor.Api.Http.Reads;
using Praetor.Api.Shapes;
using Praetor.Core.Acl;
using Praetor.Core.Codec;
using Praetor.Core.Filtering;
using Praetor.Core.State.Catalog;
using Praetor.Core.State.Catalog.Selecting;

namespace Praetor.Api.Http.Health;

/// <summary>The endpoints under <c>/v1/health</c> (http-agent 6). Thread-safe.</summary>
public static class HealthEndpoints
{
    private static readonly RouteRules s_instances = RouteRules.State with { HasRowsOfAll = true };

    /// <summary>Adds the routes of this room.</summary>
    public static void Map(RouteTable routes)
    {
        // GET /v1/health/node/: Lists the checks of a node and of its services.
        MapRead(routes, "/v1/health/node/", MakeNode);
        // GET /v1/health/checks/: Lists the checks of a service, or their recent changes of status.
        MapRead(routes, "/v1/health/checks/", MakeChecks);
        // GET /v1/health/state/: Lists the checks that have a status.
        MapRead(routes, "/v1/health/state/", MakeState);
        // GET /v1/health/services: Lists the instances of several services, or of all, with their nodes and checks.
        routes.Map("GET", "/v1/health/services", new ReadEndpoint(MakeServices).HandleAsync, s_instances);
        // GET /v1/health/metrics: Counts the instances of each service by status, for Prometheus.
        routes.Map("GET", "/v1/health/metrics", HealthMetrics.AnswerAsync, RouteRules.State);
        // GET /v1/health/service/: Lists the instances of a service with their nodes and checks.
        MapInstances(routes, "/v1/health/service/", MakeService, "health.service");
        // GET /v1/health/connect/: Lists the mesh endpoints of a service with their nodes and checks.
        MapInstances(routes, "/v1/health/connect/", MakeConnect, "health.connect");
        // GET /v1/health/ingress/: Lists the ingress gateways that lead to a service, with their nodes and checks.
        MapInstances(routes, "/v1/health/ingress/", MakeIngress, "health.ingress");
    }

    private static void MapRead(RouteTable routes, string path, QueryMaker make) =>
        routes.Map("GET", path, new ReadEndpoint(make).HandleAsync, RouteRules.Read);

    private static void MapInstances(RouteTable routes, string path, QueryMaker make, string meters) =>
        routes.Map("GET", path, new ReadEndpoint(make, meters).HandleAsync, s_instances with { IsQuick = ReadEndpoint.HasNoFilter });

    private static BlockingQuery? MakeNode(ApiRequest request, out Refusal refusal)
    {
        if (!CatalogEndpoints.TryReadName(request, "Missing node name", out string node, out refusal)
            || !TryReadFilter(request, out Filter<CheckRecord>? filter, out refusal))
            return null;
        return new NodeChecksQuery(node, filter);
    }

    private static BlockingQuery? MakeChecks(ApiRequest request, out Refusal refusal)
    {
        if (!CatalogEndpoints.TryReadName(request, "Missing service name", out string service, out refusal)
            || !TryReadFilter(request, out Filter<CheckRecord>? filter, out refusal))
            return null;
        var checks = new ServiceChecksQuery(service, NodeMetaFilter.Read(request.Query), filter, ShareKeys.Of("health/checks", request.Query)) { Near = NearOrder.Read(request) };
        return request.Query.Has("history") ? new CheckHistoryQuery(checks) : checks;
    }

    private static BlockingQuery? MakeState(ApiRequest request, out Refusal refusal)
    {
        if (!CatalogEndpoints.TryReadName(request, "Missing check state", out string state, out refusal)
            || !TryReadFilter(request, out Filter<CheckRecord>? filter, out refusal))
            return null;
        return new StateChecksQuery(state, NodeMetaFilter.Read(request.Query), filter, ShareKeys.Of("health/state", state, request.Query))
        {
            Near = NearOrder.Read(request),
        };
    }

    private static BlockingQuery? MakeService(ApiRequest request, out Refusal refusal) =>
        MakeInstances(request, "health/service", InstanceSource.Service, out refusal);

    private static BlockingQuery? MakeServices(ApiRequest request, out Refusal refusal)
    {
        if (!TryReadPassing(request.Query, out bool onlyPassing, out refusal) || !TryReadRows(request.Query, useTags: true, onlyPassing, out InstanceSelection? selection, out refusal))
            return null;
        IReadOnlyList<string> names = request.Query.All("service");
        string format = request.Query.Get("format");
        string? wrong = format is not ("" or "prometheus") ? "Invalid value for ?format: only prometheus is known"
            : names.Count > ManyServicesQuery.MaxNames ? $"At most {ManyServicesQuery.MaxNames} services can be named; use ?filter for more"
            : names.Contains("") ? "Missing service name"
            : null;
        if (wrong is not null)
        {
            refusal = new Refusal(400, wrong);
            return null;
        }

        InstanceForm form = format.Length == 0 ? CatalogJson.CheckServiceNode : new PrometheusTargets(request.Options.Datacenter).Write;
        return new ManyServicesQuery(names, form, selection, ShareKeys.Of("health/services", format, request.Query))
        {
            IsForWan = WanAddresses.AreWanted(request),
        };
    }

    private static BlockingQuery? MakeConnect(ApiRequest request, out Refusal refusal) =>
        MakeInstances(request, "health/connect", InstanceSource.Endpoints, out refusal);

    /// <summary>With a tag this is health/service (http-agent 6).</summary>
    private static BlockingQuery? MakeIngress(ApiRequest request, out Refusal refusal) => request.Query.Has("tag")
        ? MakeService(request, out refusal)
        : MakeInstances(request, "health/ingress", InstanceSource.Ingress, out refusal);

    /// <summary>Refuses callers who may not read a service, without naming the right (acl 7).</summary>
    private static Action<ApiRequest> ReaderOf(string service) => request =>
    {
        if (!request.Caller.Authorizer.ServiceRead(service))
            throw new PermissionDeniedException { Right = new AclRight(AclResource.Service, AclLevel.Read, service) };
    };

    private static bool TryReadFilter(ApiRequest request, [NotNullWhen(true)] out Filter<CheckRecord>? filter, out Refusal refusal) =>
        RowFilters.TryRead(request.Query, CatalogSelectors.HealthCheck, out filter, out refusal);

    /// <summary>The three endpoints that list instances. They refuse in the order that clients see (http-agent 6).</summary>
    private static InstancesQuery? MakeInstances(ApiRequest request, string endpoint, InstanceSource source, out Refusal refusal)
    {
        bool hasGroup = request.Query.HasValue("sg") || request.Query.HasValue("sameness-group");
        if (hasGroup && request.Query.HasValue("peer"))
        {
            refusal = new Refusal(400, "peer-name and sameness-group are mutually exclusive");
            return null;
        }

        if (!CatalogEndpoints.TryReadName(request, "Missing service name", out string service, out refusal)
            || !TryReadPassing(request.Query, out bool onlyPassing, out refusal))
            return null;
        if (hasGroup)
        {
            refusal = new Refusal(500, "sameness groups are not supported in consul CE");
            return null;
        }

        bool isPlain = source == InstanceSource.Service;
        if (!TryReadRows(request.Query, useTags: isPlain, onlyPassing, out InstanceSelection? selection, out refusal))
            return null;
        return new InstancesQuery(service, CatalogJson.CheckServiceNode, selection, endpoint, request)
        {
            Source = source,
            WithChecks = true,
            Guard = isPlain ? null : ReaderOf(service),
        };
    }

    private static bool TryReadRows(QueryParameters query, bool useTags, bool onlyPassing, [NotNullWhen(true)] out InstanceSelection? selection, out Refusal refusal)
    {
        selection = null;
        if (!RowFilters.TryRead(query, CatalogSelectors.CheckServiceNode, out Filter<ServiceInstance>? filter, out refusal))
            return false;
        selection = new(useTags ? query.All("tag") : [], NodeMetaFilter.Read(query), RowSelection.Of(filter), onlyPassing);
        return true;
    }

    /// <summary>Present without value is true.</summary>
    private static bool TryReadPassing(QueryParameters query, out bool onlyPassing, out Refusal refusal)
    {
        refusal = default;
        onlyPassing = query.TryGet("passing", out string? text);
        if (text is null or "" || GoStrconv.TryParseBool(text, out onlyPassing, out _))
            return true;
        refusal = new Refusal(400, "Invalid value for ?passing");
        return false;
    }
}
