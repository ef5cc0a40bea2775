using System.Text.Json.Nodes;
using Praetor.Api.Proxy;
using Praetor.Core;
using Praetor.Core.Mesh.Entries;
using Praetor.Core.Mesh.Plans;
using Praetor.Core.Mesh.Proxies;
using Praetor.Core.State.Catalog;
using static Praetor.Api.Grpc.Xds.Messages;

namespace Praetor.Api.Grpc.Xds;

/// <summary>Translates the clusters of a plan (dataplane 5.6, 12.6, 12.7).</summary>
internal sealed class ClusterResources(Translation work)
{
    public const long DefaultTimeoutNs = 5 * NanosecondsPerSecond;

    private const string HttpOptions = "upstreams.http.v3.HttpProtocolOptions";
    private const long MinRingSize = 1024;
    private const long MaxRingSize = 8 * 1024 * 1024;

    public void Add(PlanCluster cluster)
    {
        long timeoutNs = cluster.ConnectTimeoutNs > 0 ? cluster.ConnectTimeoutNs : DefaultTimeoutNs;
        JsonObject made = Message(("name", cluster.Name), ("connectTimeout", Duration(timeoutNs)));
        work.Resources.Clusters.Add(made);
        if (cluster.Members.Count > 0)
        {
            JsonObject members = Typed("clusters.aggregate.v3.ClusterConfig", ("clusters", Strings(cluster.Members)));
            made.With(("clusterType", Named("envoy.clusters.aggregate", members)), ("lbPolicy", "CLUSTER_PROVIDED"));
            return;
        }

        JsonObject? socket = cluster.Tls is null ? null : new TlsSockets(work).Client(cluster.Tls);
        if (cluster.Tls is not null && socket is null)
        {
            // The cluster stays, because routes name it.
            work.Report($"cluster {cluster.Name} has no endpoints: its TLS cannot be set up");
            made.With(("type", "STATIC"), ("loadAssignment", EndpointResources.Assignment(cluster.Name, [])));
            return;
        }

        if (cluster.IsOriginalDestination)
            made.With(("type", "ORIGINAL_DST"), ("lbPolicy", "CLUSTER_PROVIDED"));
        else
            AddInstances(made, cluster);
        made.With(("typedExtensionProtocolOptions", ProtocolOptions(cluster)), ("transportSocket", socket));
    }

    /// <summary>Returns the options of a cluster that speaks HTTP/2: always, or only for callers that do.</summary>
    public static JsonObject Http2Options(bool followsCaller) => Message(($"envoy.extensions.{HttpOptions}", Typed(HttpOptions,
        (followsCaller ? "useDownstreamProtocolConfig" : "explicitHttpConfig",
            Message(("http2ProtocolOptions", Message()), ("httpProtocolOptions", followsCaller ? Message() : null))))));

    private static bool IsHttp2(PlanCluster cluster) => cluster.Protocol is "http2" or "grpc";

    /// <summary>
    /// Adds a connection for each request that may run. Envoy counts an aged HTTP/2 connection while it has a stream, and at the limit
    /// new calls would wait although no connection takes them.
    /// </summary>
    private static long? ConnectionLimit(PlanCluster cluster)
    {
        if (cluster.MaxConnectionAgeNs == 0 || !IsHttp2(cluster))
            return cluster.Limits?.MaxConnections;
        static long InEffect(long? limit) => Math.Clamp(limit ?? ProxyLimits.Concurrency, 0, uint.MaxValue);
        return InEffect(cluster.Limits?.MaxConnections) + InEffect(cluster.Limits?.MaxConcurrentRequests);
    }

    private static JsonObject? ProtocolOptions(PlanCluster cluster)
    {
        bool isHttp2 = IsHttp2(cluster);
        if (cluster.MaxConnectionAgeNs == 0)
            return isHttp2 ? Http2Options(followsCaller: cluster.Protocol == "http2" && MeshPorts.IsApplication(cluster.Name)) : null;
        return Message(($"envoy.extensions.{HttpOptions}", Typed(HttpOptions,
            ("commonHttpProtocolOptions", Message(("maxConnectionDuration", Duration(cluster.MaxConnectionAgeNs)))),
            ("explicitHttpConfig", Message((isHttp2 ? "http2ProtocolOptions" : "httpProtocolOptions", Message()))))));
    }

    private void AddInstances(JsonObject made, PlanCluster cluster)
    {
        if (EndpointResources.AreDiscovered(cluster.Name, cluster.Endpoints))
        {
            made.With(("type", "EDS"), ("edsClusterConfig", Message(("edsConfig", work.Ads()))));
            work.Resources.Endpoints.Add(EndpointResources.Assignment(cluster.Name, cluster.Endpoints));
        }
        else if (cluster.Endpoints.Any(EndpointResources.HasHostName))
        {
            AddHostNames(made, cluster);
        }
        else
        {
            JsonObject endpoints = EndpointResources.Assignment(cluster.Name, cluster.Endpoints, cluster.SecondAddress);
            made.With(("type", "STATIC"), ("loadAssignment", endpoints));
        }

        if (EndpointResources.IsLocal(cluster.Name))
        {
            long? limit = work.Plan.Listeners.FirstOrDefault(static each => each.Id == EntranceName.Public)?.MaxConnections;
            // A few connections of HTTP/2 may carry many requests, so a low limit leaves theirs at the default.
            long? requests = limit > ProxyLimits.Concurrency ? limit : null;
            JsonObject? breakers = Breakers(limit > 0 ? limit : null, requests, requests);
            made.With(("circuitBreakers", MeshPorts.IsApplication(cluster.Name) ? breakers : null));
            return;
        }

        UpstreamLimits? limits = cluster.Limits;
        made.With(
            // By default, Envoy calls all instances once fewer than half are healthy.
            ("commonLbConfig", Message(("healthyPanicThreshold", Message()))),
            ("circuitBreakers", Breakers(ConnectionLimit(cluster), limits?.MaxPendingRequests, limits?.MaxConcurrentRequests)),
            ("outlierDetection", Outliers(cluster.PassiveHealthCheck)),
            ("upstreamConnectionOptions", KeepAlive(cluster)));
        AddBalancer(made, cluster.LoadBalancer);
    }

    /// <summary>A logical cluster has exactly one endpoint. Of several, that one would take the traffic of all.</summary>
    private void AddHostNames(JsonObject made, PlanCluster cluster)
    {
        PlanEndpoint[] all = [.. cluster.Endpoints.Where(static each => each is { Port: > 0, Address.Length: > 0 })];
        const string Key = "envoy_dns_discovery_type";
        bool isStrict = work.Settings.Is(Key, ["strict_dns"], "logical_dns") || !all.All(EndpointResources.HasHostName)
            || (all.Length > 1 && !work.Settings.TextOf(Key).Equals("logical_dns", StringComparison.OrdinalIgnoreCase));
        PlanEndpoint[] used = isStrict ? all : [Array.Find(all, static each => each.IsHealthy) ?? all[^1]];
        bool isDualStack = work.Plan.Listeners.Any(static each => Hosts.IsIPv6(each.Address) || Hosts.IsIPv6(each.SecondAddress))
            || Array.Exists(used, static each => Hosts.IsIPv6(each.Address));
        made.With(
            ("type", isStrict ? "STRICT_DNS" : "LOGICAL_DNS"),
            ("dnsLookupFamily", isDualStack ? "V4_PREFERRED" : "V4_ONLY"),
            ("loadAssignment", EndpointResources.Assignment(cluster.Name, used)));
    }

    private static JsonObject? Breakers(long? connections, long? pending = null, long? requests = null) =>
        IfFilled(Message(("thresholds", Repeated(IfFilled(Message(
            ("maxConnections", Count(connections)),
            ("maxPendingRequests", Count(pending)),
            ("maxRequests", Count(requests))))))));

    private static JsonObject Outliers(PassiveHealthCheck? check) => Message(
        ("interval", Duration(check?.IntervalNs)),
        ("consecutive5xx", Positive(check?.ErrorsInARow)),
        ("consecutiveGatewayFailure", Positive(check?.GatewayFailures)),
        ("enforcingConsecutiveGatewayFailure", check?.EnforcingGatewayFailures > 0 ? Percent(check.EnforcingGatewayFailures) : null),
        ("enforcingConsecutive5xx", Percent(check?.EnforcingConsecutive5xx)),
        ("maxEjectionPercent", Percent(check?.MaxEjectionPercent)),
        ("baseEjectionTime", Duration(check?.BaseEjectionTimeNs)));

    private static JsonNode? Percent(long? share) => Count(share > 100 ? 100 : share);

    private static void AddBalancer(JsonObject made, LoadBalancer? balancer)
    {
        if (balancer?.Policy is not ("random" or "least_request" or "ring_hash" or "maglev"))
            return;
        made.With(("lbPolicy", balancer.Policy.ToUpperInvariant()));
        if (balancer is { Policy: "least_request", LeastRequestConfig.ChoiceCount: > 0 and var choices })
            made.With(("leastRequestLbConfig", Message(("choiceCount", Count(Math.Max(2, choices))))));
        if (balancer is { Policy: "ring_hash", RingHashConfig: { } ring })
        {
            // Envoy refuses a minimum above the maximum, also its own default.
            long max = ring.MaximumRingSize > 0 ? Math.Min(ring.MaximumRingSize, MaxRingSize) : MaxRingSize;
            long min = Math.Min(ring.MinimumRingSize > 0 ? ring.MinimumRingSize : MinRingSize, max);
            made.With(("ringHashLbConfig", Message(("minimumRingSize", min), ("maximumRingSize", max))));
        }
    }

    /// <summary>For connections that leave the datacenter or the mesh (dataplane 7).</summary>
    private JsonObject? KeepAlive(PlanCluster cluster)
    {
        const string Key = "envoy_gateway_remote_tcp_";
        if (!work.Settings.Is(Key + "enable_keepalive", ["true", "1"], "false", "0") || !LeadsOutside(cluster))
            return null;
        return Message(("tcpKeepalive", Message(
            ("keepaliveTime", Positive(work.Settings.Number(Key + "keepalive_time"))),
            ("keepaliveInterval", Positive(work.Settings.Number(Key + "keepalive_interval"))),
            ("keepaliveProbes", Positive(work.Settings.Number(Key + "keepalive_probes"))))));
    }

    private bool LeadsOutside(PlanCluster cluster) => work.Plan.Kind == ServiceKinds.TerminatingGateway
        || (work.Plan.Kind == ServiceKinds.MeshGateway && !cluster.Name.Contains($".{work.Plan.Datacenter}.", StringComparison.Ordinal));
}
