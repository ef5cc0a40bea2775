using Praetor.Core.Codec;
using Praetor.Core.Mesh.Fields;
using Praetor.Core.Mesh.Proxies;
using Praetor.Core.State;
using Praetor.Core.State.Catalog;

namespace Praetor.Core.Mesh.Entries;

/// <summary>
/// Configures one service in the mesh: its protocol, the limits of its sidecars, and how it calls other services. The entry has the name of
/// the service, which cannot be <c>*</c>. It overrides <c>proxy-defaults</c>, and a proxy's own registration overrides it (mesh 4.1).
/// </summary>
public sealed partial class ServiceDefaults() : ConfigEntry(Description), IDocument
{
    /// <summary>The kind.</summary>
    public static readonly EntryKind<ServiceDefaults> Description = new("service-defaults", EntryRights.Service, Fields)
    {
        ReportsAll = true,
    };

    /// <inheritdoc/>
    public override IEnumerable<ProxyPatch> Patches =>
    [
        .. UpstreamConfig?.Defaults?.Patches("upstream defaults: ") ?? [],
        .. (UpstreamConfig?.Overrides ?? []).SelectMany(static upstream => upstream.Patches(ProxyPatch.PlaceOf(upstream.Name))),
        .. ProxyPatch.In(null, CentralConfig.ExtensionsOf(EnvoyExtensions)),
    ];

    /// <summary>
    /// The protocol that the service speaks: <c>tcp</c>, <c>http</c>, <c>http2</c> or <c>grpc</c>. Routers, splitters and intentions with
    /// <c>Permissions</c> need one of the last three. Set it even if <c>proxy-defaults</c> has a protocol, because for routing an entry
    /// without it means <c>tcp</c>.
    /// </summary>
    /// <remarks>Stored in lower case.</remarks>
    [Field(FieldStyle.Shown, Default = "tcp")] public string Protocol { get; private set; } = "";

    /// <summary>
    /// With <c>direct</c>, a service calls its upstreams at the local ports of its sidecar. With <c>transparent</c>, it calls their virtual
    /// addresses, and the rules of <c>praetor connect redirect-traffic</c> lead its connections through the sidecar.
    /// </summary>
    [Field(Default = "direct")] public string Mode { get; private set; } = "";

    /// <summary>Settings for transparent mode: the port of the service's sidecars, and whether callers may dial single instances.</summary>
    [Field(FieldStyle.Shown)] public TransparentProxySettings? TransparentProxy { get; private set; }

    /// <summary>
    /// With <c>strict</c>, a sidecar accepts only mutual TLS from the mesh. With <c>permissive</c>, a sidecar in transparent mode also
    /// passes plain connections to the service's port, without checking intentions. A change to <c>permissive</c> is refused unless the
    /// <c>mesh</c> entry sets <c>AllowEnablingPermissiveMutualTLS</c>.
    /// </summary>
    [Field("MutualTLSMode", Default = "strict")] public string MutualTlsMode { get; private set; } = "";

    /// <summary>
    /// Whether calls that cross to another datacenter or peer pass through mesh gateways. It applies to the calls that the service makes,
    /// and to calls to it from proxies that have no mode set.
    /// </summary>
    [Field(FieldStyle.Shown)] public MeshGatewaySettings? MeshGateway { get; private set; }

    /// <summary>
    /// HTTP paths that the service's sidecars open to callers outside the mesh, without TLS and intentions, as for health checks and
    /// metrics.
    /// </summary>
    [Field(FieldStyle.Shown)] public ExposeSettings? Expose { get; private set; }

    /// <summary>
    /// The TLS server name (SNI) that callers send in place of the mesh's own name for the service, for a service that another system runs.
    /// The service's resolver then cannot have subsets, a redirect or failover.
    /// </summary>
    [Field("ExternalSNI")] public string ExternalSni { get; private set; } = "";

    /// <summary>
    /// Settings for the calls that this service makes to others, such as timeouts and connection limits. It cannot be combined with
    /// <c>Destination</c>.
    /// </summary>
    public UpstreamConfiguration? UpstreamConfig { get; private set; }

    /// <summary>
    /// Makes the entry stand for addresses outside the mesh that are not registered in the catalog. Callers in transparent mode reach them
    /// through a terminating gateway that lists the entry's name. It cannot be combined with <c>UpstreamConfig</c>.
    /// </summary>
    public DestinationSettings? Destination { get; private set; }

    /// <summary>
    /// The most connections from callers that each sidecar keeps open. It closes further ones at once. <c>0</c> means no limit.
    /// </summary>
    [Field(Default = "no limit")] public long MaxInboundConnections { get; private set; }

    /// <summary>How long a sidecar waits for its own instance to accept a connection, in milliseconds.</summary>
    [Field(Default = "5000")] public long LocalConnectTimeoutMs { get; private set; }

    /// <summary>
    /// How long a sidecar waits for its own instance's whole response to an HTTP request, in milliseconds; <c>0</c> or <c>-1</c> means no
    /// limit. If it is not set, the default limits only the wait for the response's headers. The caller's proxy has a limit of its own, the
    /// <c>RequestTimeout</c> of a router or resolver.
    /// </summary>
    /// <remarks>In this property 0 stands for the default, and a negative number for no limit.</remarks>
    [Field(Type = nameof(FieldTypes.TimeoutMs), Default = "15000")] public long LocalRequestTimeoutMs { get; private set; }

    /// <summary>
    /// The only value, <c>exact_balance</c>, spreads incoming connections evenly over Envoy's worker threads, which helps with a few
    /// long-lived connections. The built-in proxy ignores it.
    /// </summary>
    public string BalanceInboundConnections { get; private set; } = "";

    /// <summary>
    /// The largest total size of a request's headers that the service's sidecars accept, in KiB, up to 8192. A larger request gets status
    /// 431. Each proxy on the way has its own limit, so raise the caller's too.
    /// </summary>
    [Field("MaxRequestHeadersKB", Default = "60")] public long MaxRequestHeadersKb { get; private set; }

    /// <summary>
    /// Limits the rate of HTTP and gRPC requests to the service. A request above the limit gets status 429. Denied requests, exposed paths
    /// and TCP connections do not count.
    /// </summary>
    public RateLimits? RateLimits { get; private set; }

    /// <summary>
    /// Extensions that change the configuration of the service's Envoys, applied in order and after those of <c>proxy-defaults</c>. The
    /// built-in proxy applies none of them.
    /// </summary>
    public IReadOnlyList<EnvoyExtensionSettings>? EnvoyExtensions { get; private set; }

    /// <summary>Some of these settings as free-form settings of a proxy (mesh 4.2). Proxies share them.</summary>
    internal SortedList<string, object?> ProxyConfig => field ??= Documents.Object(
        ("protocol", Protocol),
        ("balance_inbound_connections", BalanceInboundConnections),
        ("max_inbound_connections", MaxInboundConnections),
        ("max_request_headers_kb", MaxRequestHeadersKb),
        ("local_connect_timeout_ms", LocalConnectTimeoutMs),
        ("local_request_timeout_ms", LocalRequestTimeoutMs < 0 ? (object)0d : LocalRequestTimeoutMs));

    internal override void Normalize()
    {
        Protocol = Protocol.ToLowerInvariant();
        foreach (UpstreamSettings upstream in (UpstreamConfig?.Overrides ?? []).Concat(UpstreamConfig?.Defaults is { } defaults ? [defaults] : []))
        {
            upstream.Protocol = upstream.Protocol.ToLowerInvariant();
            upstream.ConnectTimeoutMs = Math.Max(0, upstream.ConnectTimeoutMs);
        }
    }

    internal override void Validate(EntryProblems problems)
    {
        problems.AddIf(Name.Length == 0, "Name is required");
        problems.AddIf(Name == "*", "service-defaults name must be the name of a service, and not a wildcard");
        problems.AddIf(!IsBalance(BalanceInboundConnections), $"invalid value for balance_inbound_connections: {BalanceInboundConnections}");
        problems.AddIf(Protocol is not ("" or "tcp" or "http" or "http2" or "grpc"), $"invalid value for protocol: {Protocol}");
        problems.AddIf(UpstreamConfig is not null && Destination is not null, "UpstreamConfig and Destination are mutually exclusive for service defaults");
        foreach (UpstreamSettings upstream in UpstreamConfig?.Overrides ?? [])
        {
            string prefix = $"error in upstream override for {upstream.Name}: ";
            problems.AddIf(upstream.Name.Length == 0, $"{prefix}Name is required");
            problems.AddIf(upstream.Name == "*", $"{prefix}Wildcard name is not supported");
            upstream.Validate(prefix, problems);
        }

        if (UpstreamConfig?.Defaults is { } defaults)
        {
            const string Prefix = "error in upstream defaults: ";
            problems.AddIf(defaults.Name.Length > 0, $"{Prefix}Name must be empty");
            defaults.Validate(Prefix, problems);
        }

        HttpRules.ValidateHeadLimit(MaxRequestHeadersKb, problems);
        Destination?.Validate(problems);
        RateLimits?.InstanceLevel?.Validate(problems);
        ValidateMutualTls(MutualTlsMode, problems);
        ValidateExtensions(EnvoyExtensions, problems);
    }

    internal static bool IsBalance(string value) => value is "" or "exact_balance";

    internal static void ValidateMutualTls(string mode, EntryProblems problems) =>
        problems.AddIf(mode is not ("" or "strict" or "permissive"), $"Invalid MutualTLSMode \"{mode}\". Must be one of \"\", \"strict\", or \"permissive\".");

    internal static void ValidateExtensions(IReadOnlyList<EnvoyExtensionSettings>? extensions, EntryProblems problems)
    {
        for (int i = 0; i < extensions?.Count; i++)
        {
            string name = extensions[i].Name;
            if (name.Length == 0)
                problems.Add($"invalid EnvoyExtensions[{i}]: Name is required");
            else if (!s_envoyExtensions.Contains(name))
                problems.Add($"invalid EnvoyExtensions[{i}][{name}]: name \"{name}\" is not a built-in extension");
        }
    }

    private static readonly string[] s_envoyExtensions =
        ["builtin/aws/lambda", "builtin/ext-authz", "builtin/lua", "builtin/otel-access-logging", "builtin/property-override", "builtin/wasm"];
}

/// <summary>Addresses of a service outside the mesh.</summary>
public sealed partial class DestinationSettings : IDocument
{
    /// <summary>
    /// The IP addresses and host names that callers dial, without wildcards or duplicates. At least one is required. With the protocol
    /// <c>tcp</c>, a host name works only for TLS connections, since it is recognized by their server name.
    /// </summary>
    public IReadOnlyList<string>? Addresses { get; private set; }

    /// <summary>The port that callers dial, from 1 to 65535. It is required.</summary>
    public long Port { get; private set; }

    internal void Validate(EntryProblems problems)
    {
        problems.AddIf(Addresses is null, "Destination must contain at least one valid address");
        var seen = new HashSet<string>(StringComparer.Ordinal);
        foreach (string address in Addresses ?? [])
        {
            problems.AddIf(!seen.Add(address), $"Duplicate address '{address}' is not allowed");
            problems.AddIf(!GoAddress.TryParse(address, out _) && !HostNames.IsValid(address),
                $"Destination address '{address}' is invalid Could not validate address {address} as an IP or Hostname");
        }

        problems.AddIf(Port is < 1 or > 65535, $"Invalid Port number {Port}");
    }
}
