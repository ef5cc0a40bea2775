using Praetor.Core.Json;
using Praetor.Core.Mesh.Fields;
using Praetor.Core.State.Catalog;

namespace Praetor.Core.Mesh.Entries;

/// <summary>Settings of a service for the calls that it makes (mesh 4.1).</summary>
public sealed class UpstreamConfiguration
{
    /// <summary>Its fields.</summary>
    public static readonly ObjectFields<UpstreamConfiguration> Fields = new ObjectFields<UpstreamConfiguration>()
        .ObjectList("Overrides", UpstreamSettings.Fields, static u => u.Overrides, static (u, v) => u.Overrides = v)
        .Object("Defaults", UpstreamSettings.Fields, static u => u.Defaults, static (u, v) => u.Defaults = v);

    /// <summary>Settings for single services; null if there are none.</summary>
    public IReadOnlyList<UpstreamSettings>? Overrides { get; private set; }

    /// <summary>Settings for all others. Optional.</summary>
    public UpstreamSettings? Defaults { get; private set; }
}

/// <summary>Settings for the calls to one service, or to all.</summary>
public sealed class UpstreamSettings
{
    /// <summary>Its fields.</summary>
    public static readonly ObjectFields<UpstreamSettings> Fields = new ObjectFields<UpstreamSettings>()
        .String("Name", static u => u.Name, static (u, v) => u.Name = v)
        .String("Peer", static u => u.Peer, static (u, v) => u.Peer = v, FieldStyle.Shown)
        .String("EnvoyListenerJSON", static u => u.EnvoyListenerJson, static (u, v) => u.EnvoyListenerJson = v)
        .String("EnvoyClusterJSON", static u => u.EnvoyClusterJson, static (u, v) => u.EnvoyClusterJson = v)
        .String("Protocol", static u => u.Protocol, static (u, v) => u.Protocol = v)
        .Int("ConnectTimeoutMs", static u => u.ConnectTimeoutMs, static (u, v) => u.ConnectTimeoutMs = v).Default("5000")
        .Object("Limits", UpstreamLimits.Fields, static u => u.Limits, static (u, v) => u.Limits = v)
        .Object("PassiveHealthCheck", Entries.PassiveHealthCheck.Fields, static u => u.PassiveHealthCheck, static (u, v) => u.PassiveHealthCheck = v)
        .Object("MeshGateway", MeshGatewaySettings.Fields, static u => u.MeshGateway, static (u, v) => u.MeshGateway = v, FieldStyle.Shown)
        .String("BalanceOutboundConnections", static u => u.BalanceOutboundConnections, static (u, v) => u.BalanceOutboundConnections = v);

    /// <summary>The service; empty in defaults.</summary>
    public string Name { get; private set; } = "";

    /// <summary>The peer that the service belongs to. Optional.</summary>
    public string Peer { get; private set; } = "";

    /// <summary>A complete listener for Envoy. Optional.</summary>
    public string EnvoyListenerJson { get; private set; } = "";

    /// <summary>A complete cluster for Envoy. Optional.</summary>
    public string EnvoyClusterJson { get; private set; } = "";

    /// <summary>Protocol. Optional.</summary>
    public string Protocol { get; internal set; } = "";

    /// <summary>Time to connect; 0 if it was not given.</summary>
    public long ConnectTimeoutMs { get; internal set; }

    /// <summary>Limits. Optional.</summary>
    public UpstreamLimits? Limits { get; private set; }

    /// <summary>Passive health check. Optional.</summary>
    public PassiveHealthCheck? PassiveHealthCheck { get; private set; }

    /// <summary>Gateways. Optional.</summary>
    public MeshGatewaySettings? MeshGateway { get; private set; }

    /// <summary>Empty or exact_balance.</summary>
    public string BalanceOutboundConnections { get; private set; } = "";

    /// <summary>These settings as free-form settings of a proxy (mesh 4.2). Proxies share them.</summary>
    internal SortedList<string, object?> ProxyConfig => field ??= Documents.Object(
        ("envoy_listener_json", EnvoyListenerJson),
        ("envoy_cluster_json", EnvoyClusterJson),
        ("protocol", Protocol),
        ("connect_timeout_ms", ConnectTimeoutMs),
        ("limits", Documents.Of(UpstreamLimits.Fields, Limits)),
        ("passive_health_check", Documents.Of(Entries.PassiveHealthCheck.Fields, PassiveHealthCheck)),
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
public sealed class UpstreamLimits
{
    /// <summary>Its fields.</summary>
    public static readonly ObjectFields<UpstreamLimits> Fields = new ObjectFields<UpstreamLimits>()
        .Add("MaxConnections", FieldTypes.OptionalNumber, static l => l.MaxConnections, static (l, v) => l.MaxConnections = v).Default("1024")
        .Add("MaxPendingRequests", FieldTypes.OptionalNumber, static l => l.MaxPendingRequests, static (l, v) => l.MaxPendingRequests = v).Default("1024")
        .Add("MaxConcurrentRequests", FieldTypes.OptionalNumber, static l => l.MaxConcurrentRequests, static (l, v) => l.MaxConcurrentRequests = v).Default("1024");

    /// <summary>Connections. Optional.</summary>
    public long? MaxConnections { get; internal set; }

    /// <summary>Requests that wait for a connection. Optional.</summary>
    public long? MaxPendingRequests { get; internal set; }

    /// <summary>Requests at the same time. Optional.</summary>
    public long? MaxConcurrentRequests { get; internal set; }
}
