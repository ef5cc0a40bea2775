using System.Diagnostics;
using System.Diagnostics.Metrics;
using Praetor.Runtime.Telemetry;

namespace Praetor.Api.Http.Pipeline;

/// <summary>Metrics of the HTTP API (config 8). Thread-safe.</summary>
public sealed class HttpMeters
{
    /// <summary>Endpoints of the catalog as Consul counts them, by route.</summary>
    private static readonly Dictionary<string, string> s_catalogEndpoints = new(StringComparer.Ordinal)
    {
        ["/v1/catalog/register"] = "catalog_register",
        ["/v1/catalog/deregister"] = "catalog_deregister",
        ["/v1/catalog/datacenters"] = "catalog_datacenters",
        ["/v1/catalog/nodes"] = "catalog_nodes",
        ["/v1/catalog/services"] = "catalog_services",
        ["/v1/catalog/service/"] = "catalog_service_nodes",
        ["/v1/catalog/node/"] = "catalog_node_services",
        ["/v1/catalog/node-services/"] = "catalog_node_service_list",
        ["/v1/catalog/gateway-services/"] = "catalog_gateway_services",
    };

    private readonly Dictionary<string, CatalogCounters> _catalog;
    private readonly Histogram<double> _requests;
    private readonly Meter _meter;

    /// <summary>A server counts its requests as calls, too, because dashboards expect that. The last counts only reads.</summary>
    private readonly PreparedSeries[]? _calls;

    /// <summary>Adds the instruments to a meter.</summary>
    /// <param name="meter">The meter.</param>
    /// <param name="node">Name of the agent's node.</param>
    /// <param name="isServer">True on servers. Client agents forward requests, and count them there.</param>
    public HttpMeters(Meter meter, string node, bool isServer = false)
    {
        PreparedSeries Counted(string name) => new(meter.CreateCounter<long>(name));
        _calls = isServer ? [Counted("client.rpc"), Counted("rpc.request"), Counted("rpc.query")] : null;
        _meter = meter;
        _catalog = s_catalogEndpoints.ToDictionary(static each => each.Key, each => new CatalogCounters(meter, each.Value, node));
        // Timer [method, path]: An HTTP request; `path` is the route with `_` for its variable part.
        _requests = meter.CreateHistogram<double>("api.http", "ms");
        QueryExecute = meter.CreateHistogram<double>("prepared-query.execute", "ms"); // Timer: Running a prepared query.
        QueryExplain = meter.CreateHistogram<double>("prepared-query.explain", "ms"); // Timer: Explaining a prepared query.
        TxnRead = meter.CreateHistogram<double>("txn.read", "ms"); // Timer: A transaction that only reads.
        SharedWaits = meter.CreateCounter<long>("client.rpc.shared"); // Counter: Blocking queries that joined an equal one.
        // Counter: Answers that waited because unread ones had taken all room.
        UnreadDelayed = meter.CreateCounter<long>("api.unread.delayed");
        // Counter: Clients that were disconnected because they read nothing while there was no room.
        UnreadClosed = meter.CreateCounter<long>("api.unread.closed");
    }

    /// <summary>Blocking queries that joined the call of an equal one.</summary>
    internal Counter<long> SharedWaits { get; }

    /// <summary>Answers that waited, because unread ones had taken all room.</summary>
    internal Counter<long> UnreadDelayed { get; }

    /// <summary>Clients that were disconnected, because they read nothing while there was no room.</summary>
    internal Counter<long> UnreadClosed { get; }

    /// <summary>Runs of prepared queries, milliseconds.</summary>
    public Histogram<double> QueryExecute { get; }

    /// <summary>Explanations of prepared queries, milliseconds.</summary>
    public Histogram<double> QueryExplain { get; }

    /// <summary>Transactions that only read, milliseconds.</summary>
    public Histogram<double> TxnRead { get; }

    /// <summary>True if a listener for requests is active.</summary>
    internal bool WantsRequests => _requests.Enabled;

    /// <summary>A request has ended.</summary>
    internal void Ended(Route route, string method, int status, long begun, bool isWait)
    {
        // The methods of a route are few. Where the handler checks them, they may be any.
        int at = route.Methods.Length == 1 ? 0 : Array.IndexOf(route.Methods, method) + 1;
        if (route.Meters[at] is not { } own || own.Owner != this || own.Method != method)
            route.Meters[at] = own = new OfRoute(this, route, method);
        own.Count(status, Stopwatch.GetElapsedTime(begun).TotalMilliseconds, isWait);
    }

    /// <summary>Counters of queries for instances of one kind: <c>catalog.service</c>, <c>health.connect</c>.</summary>
    internal InstanceQueries QueriesOf(string kind) => new(_meter, kind);

    /// <summary>What a request of one route and method adds to.</summary>
    internal sealed class OfRoute(HttpMeters owner, Route route, string method)
    {
        private readonly PreparedSeries _times = new(owner._requests, new("method", method), new("path", route.MetricPath));
        private readonly CatalogCounters? _catalog = owner._catalog.GetValueOrDefault(route.Path);
        private readonly PreparedSeries[] _calls = owner._calls is null || route.Path.StartsWith("/v1/agent/", StringComparison.Ordinal)
            ? []
            : owner._calls[..(method is "GET" or "HEAD" ? 3 : 2)];

        public HttpMeters Owner { get; } = owner;

        public string Method { get; } = method;

        public void Count(int status, double ms, bool isWait)
        {
            _catalog?.Count(status);
            foreach (PreparedSeries call in _calls)
                call.Measure(1);
            _times.Measure(ms, isWait);
        }
    }

    /// <summary>Counters for one endpoint of the catalog, by result.</summary>
    private sealed class CatalogCounters(Meter meter, string endpoint, string node)
    {
        // Counter client.api.catalog_* [node]: Requests to an endpoint of the catalog, such as `catalog_register`.
        private readonly Counter<long> _all = meter.CreateCounter<long>($"client.api.{endpoint}");
        // Counter client.api.success.catalog_* [node]: Requests to an endpoint of the catalog with a status below 400.
        private readonly Counter<long> _succeeded = meter.CreateCounter<long>($"client.api.success.{endpoint}");
        // Counter client.rpc.error.catalog_* [node]: Requests to an endpoint of the catalog with a status from 500 on.
        private readonly Counter<long> _failed = meter.CreateCounter<long>($"client.rpc.error.{endpoint}");
        private readonly KeyValuePair<string, object?> _node = KeyValuePair.Create<string, object?>("node", node);

        public void Count(int status)
        {
            _all.Add(1, _node);
            if (status < 400)
                _succeeded.Add(1, _node);
            else if (status >= 500)
                _failed.Add(1, _node);
        }
    }

    /// <summary>Queries for instances, by service and by tags.</summary>
    internal sealed class InstanceQueries(Meter meter, string kind)
    {
        // Counter {catalog,health}.{service,connect}.query [service]: Queries for the instances of a service.
        private readonly Counter<long> _queries = meter.CreateCounter<long>($"{kind}.query");
        // Counter {catalog,health}.{service,connect}.not-found [service]: Queries for a service without instances.
        private readonly Counter<long> _notFound = meter.CreateCounter<long>($"{kind}.not-found");
        // Counter {catalog,health}.{service,connect}.query-tag [service, tag]: Queries for instances with one tag.
        private readonly Counter<long> _withTag = meter.CreateCounter<long>($"{kind}.query-tag");
        // Counter {catalog,health}.{service,connect}.query-tags [service, tag]: Queries for instances with several tags.
        private readonly Counter<long> _withTags = meter.CreateCounter<long>($"{kind}.query-tags");

        public void Count(ApiRequest request)
        {
            if (!_queries.Enabled)
                return;
            KeyValuePair<string, object?> service = KeyValuePair.Create<string, object?>("service", request.Tail);
            _queries.Add(1, service);
            // This may be an event loop. A service that is not quick to count has instances.
            if (request.State.Root.Catalog.Service(request.Tail) is var view && view.IsQuick && view.Count == 0)
                _notFound.Add(1, service);
            if (!request.Query.HasValue("tag"))
                return;
            IReadOnlyList<string> tags = request.Query.All("tag");
            if (tags.Count == 1)
                _withTag.Add(1, service, KeyValuePair.Create<string, object?>("tag", tags[0]));
            else
                _withTags.Add(1, service, KeyValuePair.Create<string, object?>("tag", string.Join(',', tags)));
        }
    }
}
