using Praetor.Core.Codec;
using Praetor.Core.Json;
using Praetor.Core.Mesh.Fields;
using Praetor.Core.State.Catalog;

namespace Praetor.Core.Mesh.Entries;

/// <summary>Settings of a service for the calls that it makes (mesh 4.1).</summary>
public sealed partial class UpstreamConfiguration : IDocument
{
    /// <summary>
    /// Settings for the calls to single services, each identified by <c>Name</c>. They take precedence over <c>Defaults</c>, and an
    /// upstream's own <c>Config</c> in the registration takes precedence over both.
    /// </summary>
    public IReadOnlyList<UpstreamSettings>? Overrides { get; private set; }

    /// <summary>Settings for the calls to all services, wherever <c>Overrides</c> does not set them.</summary>
    public UpstreamSettings? Defaults { get; private set; }
}

/// <summary>Settings for the calls to one service, or to all.</summary>
public sealed partial class UpstreamSettings : IDocument
{
    /// <summary>
    /// The called service. It is required in <c>Overrides</c>, where <c>*</c> is refused, and must be left out in <c>Defaults</c>.
    /// </summary>
    public string Name { get; private set; } = "";

    /// <summary>
    /// In <c>Overrides</c>, the peer that the called service is imported from. Without it, the override is for a service of this cluster.
    /// </summary>
    [Field(FieldStyle.Shown)] public string Peer { get; private set; } = "";

    /// <summary>
    /// A complete Envoy listener, as a string of JSON, that replaces the generated one for the upstream. Writing it needs the right
    /// <c>mesh:write</c>, and only Envoy uses it. The page [proxy settings](../proxy-config.md) has the rules.
    /// </summary>
    [Field("EnvoyListenerJSON")] public string EnvoyListenerJson { get; private set; } = "";

    /// <summary>
    /// A complete Envoy cluster, as a string of JSON, that replaces the generated one for the upstream. Writing it needs the right
    /// <c>mesh:write</c>, and only Envoy uses it. The page [proxy settings](../proxy-config.md) has the rules.
    /// </summary>
    [Field("EnvoyClusterJSON")] public string EnvoyClusterJson { get; private set; } = "";

    /// <summary>
    /// The protocol that this caller uses in place of the called service's own: <c>tcp</c>, <c>http</c>, <c>http2</c> or <c>grpc</c>. With
    /// <c>tcp</c>, that service's router and splitter are skipped. It is usually better to set the protocol in the called service's
    /// <c>service-defaults</c>.
    /// </summary>
    public string Protocol { get; internal set; } = "";

    /// <summary>
    /// How long the proxy waits for a connection to an instance, in milliseconds. It takes precedence over the <c>ConnectTimeout</c> of the
    /// called service's resolver.
    /// </summary>
    [Field(Default = "5000")] public long ConnectTimeoutMs { get; internal set; }

    /// <summary>
    /// Limits on the connections and requests from each proxy to all instances of the called service together, also known as a circuit
    /// breaker.
    /// </summary>
    public UpstreamLimits? Limits { get; private set; }

    /// <summary>When the proxy stops using an instance that keeps failing, also known as outlier detection.</summary>
    public PassiveHealthCheck? PassiveHealthCheck { get; private set; }

    /// <summary>Whether these calls pass through mesh gateways when they go to another datacenter or a peer.</summary>
    [Field(FieldStyle.Shown)] public MeshGatewaySettings? MeshGateway { get; private set; }

    /// <summary>
    /// The only value, <c>exact_balance</c>, spreads the service's connections to the upstream evenly over Envoy's worker threads. The
    /// built-in proxy ignores it.
    /// </summary>
    public string BalanceOutboundConnections { get; private set; } = "";

    /// <summary>These settings as free-form settings of a proxy (mesh 4.2). Proxies share them.</summary>
    internal SortedList<string, object?> ProxyConfig => field ??= Documents.Object(
        ("envoy_listener_json", EnvoyListenerJson),
        ("envoy_cluster_json", EnvoyClusterJson),
        ("protocol", Protocol),
        ("connect_timeout_ms", ConnectTimeoutMs),
        ("limits", UpstreamLimits.Fields.NumbersOf(Limits)),
        ("passive_health_check", PassiveHealthCheck.Fields.NumbersOf(PassiveHealthCheck)),
        ("balance_outbound_connections", BalanceOutboundConnections));

    internal List<ProxyPatch> Patches(string place) => EnvoyListenerJson.Length + EnvoyClusterJson.Length == 0
        ? []
        : ProxyPatch.In(CompactJson.Of(json => json.Any(ProxyConfig)), place: place);

    /// <summary>Reports what is wrong, except with the name.</summary>
    internal void Validate(string prefix, EntryProblems problems)
    {
        PassiveHealthCheck?.Validate(prefix, problems);
        problems.AddIf(Limits?.MaxConnections < 0, $"{prefix}max connections cannot be negative");
        problems.AddIf(Limits?.MaxPendingRequests < 0, $"{prefix}max pending requests cannot be negative");
        problems.AddIf(Limits?.MaxConcurrentRequests < 0, $"{prefix}max concurrent requests cannot be negative");
        problems.AddIf(!ServiceDefaults.IsBalance(BalanceOutboundConnections), $"{prefix}invalid value for balance_outbound_connections: {BalanceOutboundConnections}");
    }
}

/// <summary>Limits of a proxy towards one service. 0 is a limit, too.</summary>
public sealed partial class UpstreamLimits : IDocument
{
    /// <summary>
    /// The most connections that the proxy opens. At the limit, HTTP requests wait and further TCP connections are closed. <c>0</c> is a
    /// limit of zero, and does not mean unlimited.
    /// </summary>
    [Field(Default = "1024")] public long? MaxConnections { get; internal set; }

    /// <summary>
    /// The most HTTP requests that may wait for a connection. Further ones get status 503. <c>0</c> is a limit of zero, and does not mean
    /// unlimited.
    /// </summary>
    [Field(Default = "1024")] public long? MaxPendingRequests { get; internal set; }

    /// <summary>
    /// The most HTTP requests that may be in progress at once. Further ones get status 503. <c>0</c> is a limit of zero, and does not mean
    /// unlimited.
    /// </summary>
    [Field(Default = "1024")] public long? MaxConcurrentRequests { get; internal set; }
}
