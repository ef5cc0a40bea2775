using Praetor.Core.Codec;
using Praetor.Core.Mesh.Chains;
using Praetor.Core.Mesh.Entries;
using Praetor.Core.Mesh.Intentions;
using Praetor.Core.Mesh.Plans.Envoy;
using Praetor.Core.Mesh.Plans.Pods;
using Praetor.Core.Mesh.Proxies;
using Praetor.Core.State.Catalog;

namespace Praetor.Core.Mesh.Plans;

/// <summary>
/// Everything that one proxy of the mesh has to do: what it listens on, who may call, and where calls go. Data planes need nothing else, except certificates and keys,
/// which the plan only names. It contains no secret. Immutable.
/// </summary>
public sealed record ProxyPlan
{
    /// <summary>Node of the proxy.</summary>
    [Field(FieldStyle.Shown)] public required string Node { get; init; }

    /// <summary>Id of the proxy on its node.</summary>
    [Field("ID", FieldStyle.Shown)] public required string Id { get; init; }

    /// <summary>See <see cref="ServiceKinds"/>.</summary>
    [Field(FieldStyle.Shown)] public required string Kind { get; init; }

    /// <summary>The service that a sidecar stands for, or the name of a gateway.</summary>
    [Field(FieldStyle.Shown)] public required string Service { get; init; }

    /// <summary>Datacenter.</summary>
    [Field(FieldStyle.Shown)] public required string Datacenter { get; init; }

    /// <summary>Trust domain; empty until the certificate authority is set up.</summary>
    [Field(FieldStyle.Shown)] public required string TrustDomain { get; init; }

    /// <summary>The SPIFFE id in the proxy's own certificate.</summary>
    [Field(FieldStyle.Shown)] public required string Identity { get; init; }

    /// <summary>Ids of all roots that the proxy trusts.</summary>
    [Field(FieldStyle.Shown)] public required IReadOnlyList<string> Roots { get; init; }

    /// <summary>The peers that TLS settings and intentions of this plan name, sorted by name.</summary>
    public IReadOnlyList<PlanPeer> Peers { get; init; } = [];

    /// <summary>What the proxy listens on, sorted by name.</summary>
    public required IReadOnlyList<PlanListener> Listeners { get; init; }

    /// <summary>Where connections and requests can go, sorted by name.</summary>
    public required IReadOnlyList<PlanCluster> Clusters { get; init; }

    /// <summary>Providers of the tokens that intentions ask for, sorted by name.</summary>
    public IReadOnlyList<JwtProvider> TokenProviders { get; init; } = [];

    /// <summary>True if everyone may call the paths of the service's HTTP and gRPC checks, too. Only the agent of the service knows these checks.</summary>
    public bool ExposesChecks { get; init; }

    /// <summary>How connections and requests are logged (dataplane 5.7). Null: not at all.</summary>
    public AccessLogs? AccessLogs { get; init; }

    /// <summary>What happens to requests from the mesh before intentions are checked (dataplane 12.2). Optional.</summary>
    [Field("HTTP")] public MeshHttp? Http { get; init; }

    /// <summary>Largest head of a request in KiB, for entrances without their own; 0 for the default.</summary>
    [Field("MaxRequestHeadersKB")] public int MaxHeadKb { get; init; }

    /// <summary>Time without a byte, for sessions and for routes without their own; 0 for the defaults, negative for no limit.</summary>
    public long IdleTimeoutNs { get; init; }

    /// <summary>Where the proxy serves its metrics, as <c>ip:port</c>. Optional.</summary>
    public string PrometheusAddress { get; init; } = "";

    /// <summary>What only Envoy needs. Null unless <see cref="PlanRequest.IsForEnvoy"/> was set.</summary>
    public PlanEnvoy? Envoy { get; init; }

    /// <summary>What is wrong with the settings, and was therefore left out.</summary>
    [Field(FieldStyle.ByHand)] public IReadOnlyList<ProxyProblem> Problems { get; init; } = [];
}

/// <summary>How the certificates of a cluster peer are recognized.</summary>
/// <param name="Name">What this cluster calls it.</param>
/// <param name="TrustDomain">Its trust domain. Its roots count for no other.</param>
/// <param name="Roots">Its root certificates in PEM: proxies have no other way to get them.</param>
public sealed record PlanPeer(
    [Field(FieldStyle.Shown)] string Name, [Field(FieldStyle.Shown)] string TrustDomain, IReadOnlyList<string> Roots);

/// <summary>An address on which a proxy accepts connections.</summary>
/// <param name="Id">What it is for, such as <c>public_listener</c> or the name of an upstream.</param>
/// <param name="Address">IP address; empty for a Unix socket.</param>
/// <param name="Port">Port; 0 for a Unix socket.</param>
public sealed record PlanListener(string Id, string Address, int Port)
{
    /// <summary>How long a shared port waits for a client's first bytes. In some protocols the server speaks first.</summary>
    public const long HelloWaitNs = 1_000_000_000;

    /// <summary>Unique within the plan (dataplane 4).</summary>
    public string Name => SocketPath.Length > 0 ? $"{Id}:{SocketPath}" : $"{Id}:{Address}:{Port}";

    /// <summary>True for calls to the service or gateway, false for calls that the service makes.</summary>
    public bool IsInbound { get; init; }

    /// <summary>The counterpart of <see cref="Address"/> in the other family, on which it listens too (mesh 6.1). Optional.</summary>
    public string SecondAddress { get; init; } = "";

    /// <summary>Unix socket. Optional.</summary>
    public string SocketPath { get; init; } = "";

    /// <summary>Mode of the Unix socket. Optional.</summary>
    public string SocketMode { get; init; } = "";

    /// <summary>True if connections are redirected here, and their original destination counts.</summary>
    public bool IsTransparent { get; init; }

    /// <summary>Maximum number of connections; 0 for no limit.</summary>
    public long MaxConnections { get; init; }

    /// <summary>The kinds of connections. The first one that matches counts; a connection without a match is closed.</summary>
    public required IReadOnlyList<PlanEntrance> Entrances { get; init; }

    /// <summary>True if one of its ports takes both calls from the mesh and plain connections (dataplane 12.12).</summary>
    public bool HasSharedPort => Entrances.Any(SharesPort);

    /// <summary>True for an entrance with TLS whose port also takes plain connections. Such entrances come first.</summary>
    public bool SharesPort(PlanEntrance entrance) => entrance is { Tls: not null, DestinationPort: > 0, ServerNames.Count: > 0 }
        && Entrances.Any(other => other.Tls is null && other.DestinationPort == entrance.DestinationPort);

    /// <summary>Returns the listener of a path that is called without TLS (dataplane 12.11).</summary>
    public static PlanListener Exposing(ExposePath path, string address, string cluster) => new($"exposed_path_{string.Concat(path.Path.Where(char.IsAsciiLetterOrDigit))}", address, path.ListenerPort)
    {
        IsInbound = true,
        Entrances = [new PlanEntrance { Protocol = Texts.FirstOf(path.Protocol, "http"), Hosts = [PlanHost.All(new PlanRoute([new PlanShare(cluster, 1)]) { Match = new RouteHttpMatch { PathExact = path.Path } })] }],
    };
}

/// <summary>Some connections of a listener, and what happens to them. Empty conditions match all connections.</summary>
public sealed record PlanEntrance
{
    /// <summary>Server names that clients send; <c>*.</c> stands for one or more labels.</summary>
    public IReadOnlyList<string> ServerNames { get; init; } = [];

    /// <summary>Original destinations: IP addresses.</summary>
    public IReadOnlyList<string> Addresses { get; init; } = [];

    /// <summary>Port of the original destination; 0 for any.</summary>
    public int DestinationPort { get; init; }

    /// <summary>Where clients may come from: IP addresses, or networks such as <c>127.0.0.0/8</c>.</summary>
    public IReadOnlyList<string> Sources { get; init; } = [];

    /// <summary>If set, it takes the connections whose destination <see cref="PodRoutes"/> know, and no others.</summary>
    public PlanPod? Pod { get; init; }

    /// <summary>If set, it takes the connections that <see cref="PodRoutes"/> lead to this port of a Service, and no others.</summary>
    public string ServicePort { get; init; } = "";

    /// <summary>True if it leaves these to Kubernetes where that chooses by a policy.</summary>
    public bool YieldsToPolicy { get; init; }

    /// <summary>The service of an ingress gateway that has this entrance to itself. Optional.</summary>
    public string Service { get; init; } = "";

    /// <summary>TLS that the proxy terminates. Null: bytes as they come.</summary>
    [Field("TLS")] public PlanServerTls? Tls { get; init; }

    /// <summary>tcp, http, http2 or grpc.</summary>
    [Field(FieldStyle.Shown)] public string Protocol { get; init; } = "tcp";

    /// <summary>Largest head of a request in KiB; 0 for that of the plan.</summary>
    [Field("MaxRequestHeadersKB")] public int MaxHeadKb { get; init; }

    /// <summary>Who may call. Null: everyone.</summary>
    public PlanAccess? Access { get; init; }

    /// <summary>How many of the allowed requests pass. Null: all.</summary>
    public InstanceRate? RateLimit { get; init; }

    /// <summary>Networks of the proxies whose <c>X-Forwarded-</c> headers are kept. Null: those of all clients are.</summary>
    public IReadOnlyList<string>? TrustedProxies { get; init; }

    /// <summary>Where all connections go; empty if <see cref="Hosts"/> decide, or the server name.</summary>
    public string Cluster { get; init; } = "";

    /// <summary>True if the server name is the name of the cluster.</summary>
    [Field("ByServerName")] public bool IsByServerName { get; init; }

    /// <summary>True if the server name begins with a port, which takes the place of the one that was dialed.</summary>
    public bool TakesPortFromServerName { get; init; }

    /// <summary>Where requests go, by their host. Null for connections without requests.</summary>
    public IReadOnlyList<PlanHost>? Hosts { get; init; }

    /// <summary>True if a proxy of this kind adds the client's address to <c>X-Forwarded-For</c> (dataplane 12.2).</summary>
    public bool NamesVisitor(string kind) => kind == ServiceKinds.ApiGateway || TrustedProxies is not null;

    /// <summary>Returns an entrance that leads to one cluster.</summary>
    internal static PlanEntrance To(string cluster, string protocol, long requestTimeoutNs = 0, bool rewritesHost = false, long idleTimeoutNs = 0) => DiscoveryChain.HasRequests(protocol)
        ? new() { Protocol = protocol, Hosts = [PlanHost.All(new PlanRoute([new PlanShare(cluster, 1)]) { RequestTimeoutNs = requestTimeoutNs, IdleTimeoutNs = idleTimeoutNs, RewritesHost = rewritesHost })] }
        : new() { Protocol = protocol, Cluster = cluster };
}

/// <summary>TLS of accepted connections.</summary>
/// <param name="Certificate">Name of the certificate: <c>leaf/SERVICE</c>, <c>mesh-gateway</c>, or kind and name of a config entry.</param>
/// <param name="RequiresClient">True if clients must have a certificate of the mesh.</param>
/// <param name="Versions">Versions and cipher suites. Optional.</param>
public sealed record PlanServerTls(
    [Field(FieldStyle.Shown)] string Certificate, bool RequiresClient, [Field(FieldStyle.Last)] TlsSettings? Versions)
{
    /// <summary>The peers whose certificates are accepted, too. Their HTTP requests come through a local mesh gateway (dataplane 11.3).</summary>
    public IReadOnlyList<string> Peers { get; init; } = [];

    /// <summary>True if clients may choose HTTP/2, although the protocol of the entrance is http.</summary>
    [Field("OffersHTTP2")] public bool OffersHttp2 { get; init; }

    /// <summary>True if the leaf of an API gateway needs DNS names, as that of an ingress gateway always does (mesh 9).</summary>
    public bool NamesHosts { get; init; }
}

/// <summary>Who may call a service.</summary>
/// <param name="AllowsByDefault">The decision without a matching intention, and for requests without a matching permission.</param>
/// <param name="Intentions">In the order in which they are tried.</param>
public sealed record PlanAccess([Field(FieldStyle.Shown)] bool AllowsByDefault, IReadOnlyList<Intention> Intentions);

/// <summary>The requests for some hosts.</summary>
/// <param name="Domains">Host names; <c>*</c> for all, <c>*.</c> and <c>.*</c> for a part.</param>
/// <param name="Routes">In the order in which they are tried.</param>
public sealed record PlanHost(IReadOnlyList<string> Domains, [Field(FieldStyle.Last)] IReadOnlyList<PlanRoute> Routes)
{
    private static readonly string[] s_all = ["*"];

    /// <summary>True if a route requires a token, and a request could take another route.</summary>
    public bool IsGuarded => Routes.Count > 1 && Routes.Any(static route => route.Tokens.Count > 0);

    /// <summary>True if a route requires a token, and the requests that it does not match go on to others.</summary>
    public bool HasGuard(int route) => route < Routes.Count - 1 && Routes[route] is { Tokens.Count: > 0, Match: not null };

    /// <summary>
    /// Returns the query parameters that a request of a route must not repeat. The service could read another value than the route did,
    /// one for which a later route requires a token.
    /// </summary>
    public string[] SingleParameters(int route) =>
        Routes[route].Match?.QueryParam is { } parameters && Routes.Skip(route + 1).Any(static later => later.Tokens.Count > 0)
            ? [.. parameters.Where(static each => !each.Present).Select(static each => each.Name)]
            : [];

    /// <summary>Returns the routes for requests of any host.</summary>
    public static PlanHost All(params IReadOnlyList<PlanRoute> routes) => new(s_all, routes);

    /// <summary>Changes of the headers of requests. Optional.</summary>
    public HeaderChanges? RequestHeaders { get; init; }

    /// <summary>Changes of the headers of responses. Optional.</summary>
    public HeaderChanges? ResponseHeaders { get; init; }
}

/// <summary>A route for requests.</summary>
/// <param name="Shares">Where they go. A number below the sum of all weights decides for each request.</param>
public sealed record PlanRoute([Field(FieldStyle.Last)] IReadOnlyList<PlanShare> Shares)
{
    /// <summary>Conditions. Null: all requests.</summary>
    public RouteHttpMatch? Match { get; init; }

    /// <summary>Retries, time-outs and changes of path and headers. Optional.</summary>
    public RouteDestination? Settings { get; init; }

    /// <summary>Time for the whole request in nanoseconds, if <see cref="Settings"/> has none; 0 for the default, negative for no limit.</summary>
    public long RequestTimeoutNs { get; init; }

    /// <summary>The same for the time without a byte in either direction.</summary>
    public long IdleTimeoutNs { get; init; }

    /// <summary>True if the host of requests is replaced by the host name of the instance, if it has one.</summary>
    public bool RewritesHost { get; init; }

    /// <summary>How requests are spread by hash. Optional.</summary>
    public LoadBalancer? HashBalancer { get; init; }

    /// <summary>The tokens that a request must have, all of them. Without them it is refused, and no other route is tried.</summary>
    public IReadOnlyList<IntentionJwt> Tokens { get; init; } = [];

    /// <summary>True if a later route takes all its requests, and requires the same tokens. So a proxy may leave it out.</summary>
    public bool HasFallback { get; init; }

    private bool IsLocal => Shares is [{ Cluster: MeshPorts.LocalApp }];

    /// <summary>No setting reaches the route of an exposed path.</summary>
    private bool IsExposed => Match is not null && Shares is [{ Cluster: var name }]
        && (IsLocal || name.StartsWith(MeshPorts.ExposedPrefix, StringComparison.Ordinal));

    /// <summary>Returns the time from the end of a request to the end of its response; by default, only to the response's head.</summary>
    /// <param name="kind">That of the proxy.</param>
    public RouteTimeout RequestLimit(string kind) => RouteTimeout.Of(
        Settings?.RequestTimeoutNs ?? 0,
        RequestTimeoutNs,
        RouteTimeout.DefaultRequestNs,
        IsExposed ? ""
        : IsLocal ? "LocalRequestTimeoutMs of the service-defaults (or local_request_timeout_ms)"
        : kind == ServiceKinds.ApiGateway && !Inherits(Settings?.RequestTimeoutNs, RequestTimeoutNs)
            ? "TimeoutFilter.RequestTimeout of the http-route"
        : kind == ServiceKinds.ApiGateway || Settings is { RequestTimeoutNs: not 0 } ? "RequestTimeout of the service-router"
        : "RequestTimeout of the service-resolver");

    /// <summary>Returns the time that may pass without a byte in either direction.</summary>
    /// <param name="kind">That of the proxy.</param>
    /// <param name="ofProxyNs">See <see cref="ProxyPlan.IdleTimeoutNs"/>.</param>
    public RouteTimeout IdleLimit(string kind, long ofProxyNs) => RouteTimeout.Of(
        Settings?.IdleTimeoutNs ?? 0,
        IdleTimeoutNs != 0 ? IdleTimeoutNs : ofProxyNs,
        RouteTimeout.DefaultIdleNs,
        IsExposed || (IdleTimeoutNs == 0 && Inherits(Settings?.IdleTimeoutNs, ofProxyNs)) ? RouteTimeout.IdleOfProxy
        : IsLocal || kind == ServiceKinds.TerminatingGateway ? "local_idle_timeout_ms of the proxy's Config"
        // Peers, prepared queries and destinations have no chain, whose weights would add up to 10,000.
        : Shares is [{ Weight: 1 }] ? RouteTimeout.IdleOfProxy
        : kind == ServiceKinds.ApiGateway && !Inherits(Settings?.IdleTimeoutNs, IdleTimeoutNs)
            ? "TimeoutFilter.IdleTimeout of the http-route"
        : "IdleTimeout of the service-router");

    private static bool Inherits(long? ownNs, long inheritedNs) => ownNs is null or 0 && inheritedNs != 0;
}

/// <summary>A time-out that is in force on a route (dataplane 12.4).</summary>
/// <param name="Nanoseconds">Negative for no limit.</param>
/// <param name="Setting">The setting that it comes from, or that would change the default. Empty if there is none.</param>
/// <param name="IsDefault">True if it is not set.</param>
public sealed record RouteTimeout(long Nanoseconds, string Setting, bool IsDefault)
{
    /// <summary>15 seconds.</summary>
    public const long DefaultRequestNs = 15_000_000_000;

    /// <summary>5 minutes.</summary>
    public const long DefaultIdleNs = 300_000_000_000;

    /// <summary>The setting behind <see cref="ProxyPlan.IdleTimeoutNs"/>.</summary>
    public const string IdleOfProxy = "idle_timeout_ms of the proxy's Config";

    /// <summary>Such as <c>15s</c>, or <c>none</c>.</summary>
    public string Value => Nanoseconds < 0 ? "none" : GoDuration.Format(Nanoseconds);

    /// <summary>The value with its origin, for the end of a sentence.</summary>
    public string Description => !IsDefault ? $"{Value}, as set by {Setting}"
        : Setting.Length > 0 ? $"{Value}, the default; {Setting} changes it"
        : Value;

    internal static RouteTimeout Of(long own, long inherited, long otherwise, string setting) =>
        new(own != 0 ? own : inherited != 0 ? inherited : otherwise, setting, IsDefault: own == 0 && inherited == 0);
}

/// <summary>A part of the requests of a route.</summary>
/// <param name="Cluster">Name of the cluster.</param>
/// <param name="Weight">1 to 10,000.</param>
public sealed record PlanShare([Field(FieldStyle.Shown)] string Cluster, [Field(FieldStyle.Shown)] int Weight)
{
    /// <summary>Changes of the headers of requests. Optional.</summary>
    public HeaderChanges? RequestHeaders { get; init; }

    /// <summary>Changes of the headers of responses. Optional.</summary>
    public HeaderChanges? ResponseHeaders { get; init; }
}
