using System.Text.Json.Nodes;
using Praetor.Core.Mesh.Entries;
using Praetor.Core.Mesh.Plans;
using Praetor.Core.Mesh.Plans.Envoy;
using Praetor.Core.State.Catalog;
using static Praetor.Api.Grpc.Xds.Messages;

namespace Praetor.Api.Grpc.Xds;

/// <summary>The connection manager of an entrance with requests, and its filters (dataplane 5.2).</summary>
internal sealed class HttpFilters(Translation work, PlanEntrance entrance, EntranceName name)
{
    public const string Rbac = "envoy.filters.http.rbac";
    public const string RateLimit = "envoy.filters.http.local_ratelimit";

    private const int MaxHeadersKb = 8192;
    private const string Server = "server";

    /// <summary>The last identity in the header is that of the connection. The groups are in the order of the keys.</summary>
    private const string CallerPattern = ".*;URI=spiffe://([^/]+)(?:/ap/([^/]+))?/ns/([^/]+)/dc/([^/]+)/svc/([^/;,]+).*";

    private static readonly string[] s_callerKeys = ["trust-domain", "partition", "namespace", "datacenter", "service"];

    private readonly IntentionJwt[] _ofRoutes =
        [.. entrance.Hosts!.SelectMany(static host => host.Routes).SelectMany(static route => route.Tokens)];

    private IEnumerable<IntentionJwt?> RequiredTokens =>
        (entrance.Access?.Intentions ?? []).SelectMany(static intention => intention.AllJwts).Concat(_ofRoutes);

    private bool IsFromMesh => entrance.Tls?.RequiresClient == true;

    /// <summary>True if requests carry the caller's identity to the service (dataplane 12.2).</summary>
    private bool ShowsCaller =>
        entrance is { Access: not null, Protocol: not "grpc" } && work.Plan.Http?.SanitizeXForwardedClientCert != true;

    /// <summary>The intentions of peers need the header even if the service does not get it.</summary>
    private bool KeepsCaller => ShowsCaller || entrance is { Access: not null, Tls.Peers.Count: > 0 };

    /// <summary>What an API gateway does to the header server. The manager would otherwise put its own in place.</summary>
    private HeaderChanges? ServerHeader =>
        work.Plan.Kind == ServiceKinds.ApiGateway && entrance.Hosts is [{ } first, ..] ? first.ResponseHeaders : null;

    private bool HidesServer => ServerHeader?.Remove?.Contains(Server) == true;

    public static JsonObject Limiter() => Typed("filters.http.local_ratelimit.v3.LocalRateLimit", ("statPrefix", "local_rate_limit"));

    public JsonObject Manager()
    {
        List<string> removed = [.. work.Tokens.UnguardedHeaders(RequiredTokens)];
        if (KeepsCaller && !ShowsCaller)
            removed.Add(RbacRules.CallerHeader);
        if (entrance.TrustedProxies is { Count: > 0 })
            work.Report("trusted_proxies: Envoy trusts none of them, and replaces the X-Forwarded headers of all clients");
        JsonObject routes = new RouteResources(work).Of(name.Routes, ForwardedChanges.AddTo(entrance, work.Plan.Kind), removed);
        JsonObject manager = Typed(
            "filters.network.http_connection_manager.v3.HttpConnectionManager",
            ("statPrefix", name.Stats),
            // A new deny does not wait for clusters, so Envoy must take the listener before it knows them.
            ("routeConfig", name.IsInline ? routes.With(("validateClusters", false)) : null),
            ("rds", name.IsInline ? null : Message(("routeConfigName", work.AddRoutes(routes)), ("configSource", OwnStream()))),
            ("httpFilters", Repeated(Filters())),
            ("tracing", Message(("randomSampling", Message()))),
            // Other proxies of the mesh never send HTTP/1.0.
            ("httpProtocolOptions", IsFromMesh ? null : Message(("acceptHttp10", true), ("defaultHostForHttp10", "localhost"))),
            // They send a WebSocket over HTTP/2 as a CONNECT, for which Envoy would close the connection that other calls share.
            ("http2ProtocolOptions",
                IsFromMesh ? Message(("allowConnect", true)) : entrance.Protocol is "http2" or "grpc" ? Message() : null),
            ("upgradeConfigs", Repeated(Message(("upgradeType", "websocket")))),
            ("maxRequestHeadersKb", Positive(entrance.MaxHeadKb) ?? Positive(work.Settings.Number("max_request_headers_kb", MaxHeadersKb))),
            ("serverName", Text(ServerHeader?.Set?.GetValueOrDefault(Server))),
            ("serverHeaderTransformation", HidesServer ? "PASS_THROUGH" : null),
            ("stripTrailingHostDot", Flag(_ofRoutes.Length > 0)),
            ("accessLog", AccessLoggers.OfFilter(work, work.Formats)));
        // Otherwise Envoy takes the client's address from X-Forwarded-For, before a route drops that header. But it then also
        // replaces X-Forwarded-Proto, for which a route may ask a trusted proxy.
        bool testsScheme = (entrance.Hosts ?? []).SelectMany(static host => host.Routes).SelectMany(static each => each.Match?.Header ?? [])
            .Any(static test => test.Name.Equals("x-forwarded-proto", StringComparison.OrdinalIgnoreCase));
        if (entrance.TrustedProxies is [] || (entrance.TrustedProxies is not null && !testsScheme))
            manager.With(("useRemoteAddress", true), ("skipXffAppend", true), ("preserveExternalRequestId", true));
        AddCaller(manager);
        if (entrance.Access is not null || work.Plan.Kind == ServiceKinds.ApiGateway)
            AddNormalization(manager, work.Plan.Http?.Incoming?.RequestNormalization);
        return Named("envoy.filters.network.http_connection_manager", manager);
    }

    private IEnumerable<JsonObject?> Filters()
    {
        if (entrance.Protocol == "grpc")
        {
            yield return Named(
                "envoy.filters.http.grpc_stats", Typed("filters.http.grpc_stats.v3.FilterConfig", ("statsForAllMethods", true)));
            yield return Named("envoy.filters.http.grpc_http1_bridge", Typed("filters.http.grpc_http1_bridge.v3.Config"));
        }

        yield return work.Tokens.Filter(RequiredTokens);
        yield return entrance.Access is null ? null : work.Tokens.Remover(RequiredTokens);
        RbacRules? intentions = entrance.Access is { } access ? new RbacRules(work, access, entrance.Tls, hasRequests: true) : null;
        JsonObject? rules = intentions?.Rules();
        yield return intentions?.Conditions.Filter();
        // Without rules the filter lets all pass, except on routes with rules of their own. An open connection may get those later.
        if (rules is not null || work.Plan.Kind == ServiceKinds.ApiGateway)
            yield return Named(Rbac, Typed("filters.http.rbac.v3.RBAC", ("rules", rules)));
        if (ShowsCaller && work.Plan.Kind == ServiceKinds.ConnectProxy)
            yield return CallerMetadata();
        if (entrance.RateLimit is not null)
            yield return Named(RateLimit, Limiter());
        yield return Named(
            "envoy.filters.http.router", Typed("filters.http.router.v3.Router", ("suppressEnvoyHeaders", Flag(HidesServer))));
    }

    private void AddCaller(JsonObject manager)
    {
        bool isGateway = work.Plan.Kind == ServiceKinds.MeshGateway;
        if (!isGateway && !KeepsCaller)
            return;
        // Sidecars trust what a gateway writes, so it leaves out the texts that a peer is free to choose.
        JsonObject details =
            Message(("cert", true), ("chain", true), ("uri", true), ("subject", Flag(!isGateway)), ("dns", Flag(!isGateway)));
        manager.With(("forwardClientCertDetails", isGateway ? "SANITIZE_SET" : "APPEND_FORWARD"), ("setCurrentClientCertDetails", details));
    }

    private static void AddNormalization(JsonObject manager, RequestNormalization? given) => manager.With(
        ("normalizePath", Flag(given?.InsecureDisablePathNormalization != true)),
        ("mergeSlashes", Flag(given?.MergeSlashes == true)),
        ("pathWithEscapedSlashesAction", Text(given?.PathWithEscapedSlashesAction)),
        ("commonHttpProtocolOptions", IfFilled(Message(("headersWithUnderscoresAction", Text(given?.HeadersWithUnderscoresAction))))));

    private static JsonObject CallerMetadata()
    {
        IEnumerable<JsonObject> rules = s_callerKeys.Select(static (key, at) => Message(
            ("header", RbacRules.CallerHeader),
            ("onHeaderPresent", Message(
                ("metadataNamespace", "consul"),
                ("key", key),
                ("regexValueRewrite", Message(("pattern", Matchers.Expression(CallerPattern)), ("substitution", $"\\{at + 1}")))))));
        return Named(
            "envoy.filters.http.header_to_metadata", Typed("filters.http.header_to_metadata.v3.Config", ("requestRules", Repeated(rules))));
    }
}
