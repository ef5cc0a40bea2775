using Praetor.Core.Codec;
using Praetor.Core.Mesh.Fields;
using Praetor.Core.Mesh.Proxies;
using Praetor.Core.State;
using Praetor.Core.State.Catalog;

namespace Praetor.Core.Mesh.Entries;

/// <summary>Settings of all instances of a service (mesh 4.1).</summary>
public sealed partial class ServiceDefaults() : ConfigEntry(Description), IDocument
{
    /// <summary>The kind.</summary>
    public static readonly EntryKind<ServiceDefaults> Description = new("service-defaults", EntryRights.Service, Fields)
    {
        ReportsAll = true,
    };

    /// <inheritdoc/>
    public override int Level =>
        MaxRequestHeadersKb != 0 || (UpstreamConfig?.Overrides ?? []).Append(UpstreamConfig?.Defaults)
            .Any(static upstream => upstream?.PassiveHealthCheck?.IsOfConsul2 == true) ? FeatureLevel.Consul2
        : RateLimits is not null ? FeatureLevel.Leases
        : 0;

    /// <inheritdoc/>
    public override IEnumerable<ProxyPatch> Patches =>
    [
        .. UpstreamConfig?.Defaults?.Patches("upstream defaults: ") ?? [],
        .. (UpstreamConfig?.Overrides ?? []).SelectMany(static upstream => upstream.Patches(ProxyPatch.PlaceOf(upstream.Name))),
        .. ProxyPatch.In(null, CentralConfig.ExtensionsOf(EnvoyExtensions)),
    ];

    /// <summary>Protocol in lower case; empty for tcp.</summary>
    [Field(FieldStyle.Shown, Default = "tcp")] public string Protocol { get; private set; } = "";

    /// <summary>Empty, direct or transparent.</summary>
    [Field(Default = "direct")] public string Mode { get; private set; } = "";

    /// <summary>Transparent proxying. Optional.</summary>
    [Field(FieldStyle.Shown)] public TransparentProxySettings? TransparentProxy { get; private set; }

    /// <summary>Empty, strict or permissive.</summary>
    [Field("MutualTLSMode", Default = "strict")] public string MutualTlsMode { get; private set; } = "";

    /// <summary>Gateways. Optional.</summary>
    [Field(FieldStyle.Shown)] public MeshGatewaySettings? MeshGateway { get; private set; }

    /// <summary>Exposed paths. Optional.</summary>
    [Field(FieldStyle.Shown)] public ExposeSettings? Expose { get; private set; }

    /// <summary>Name for TLS towards a service outside the mesh. Optional.</summary>
    [Field("ExternalSNI")] public string ExternalSni { get; private set; } = "";

    /// <summary>Settings for the calls that the service makes. Optional.</summary>
    public UpstreamConfiguration? UpstreamConfig { get; private set; }

    /// <summary>Addresses of a service outside the mesh. Optional.</summary>
    public DestinationSettings? Destination { get; private set; }

    /// <summary>Maximum number of connections to an instance; 0 for no limit.</summary>
    [Field(Default = "no limit")] public long MaxInboundConnections { get; private set; }

    /// <summary>Time that a proxy waits for its own service to accept a connection; 0 for the default.</summary>
    [Field(Default = "5000")] public long LocalConnectTimeoutMs { get; private set; }

    /// <summary>Time that a proxy waits for an answer of its own service; 0 for the default, negative for no limit.</summary>
    [Field(Type = nameof(FieldTypes.TimeoutMs), Default = "15000")] public long LocalRequestTimeoutMs { get; private set; }

    /// <summary>Empty or exact_balance.</summary>
    public string BalanceInboundConnections { get; private set; } = "";

    /// <summary>Largest head of a request that its sidecars take, in KiB; 0 for the default.</summary>
    [Field("MaxRequestHeadersKB", Default = "60")] public long MaxRequestHeadersKb { get; private set; }

    /// <summary>Limits of the requests to the service. Optional.</summary>
    public RateLimits? RateLimits { get; private set; }

    /// <summary>Extensions of Envoy; null if there are none.</summary>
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
    /// <summary>IP addresses and host names; null if there are none, which is refused.</summary>
    public IReadOnlyList<string>? Addresses { get; private set; }

    /// <summary>Port.</summary>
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
