using Praetor.Core.Codec;
using Praetor.Core.Json;
using Praetor.Core.Mesh.Fields;
using Praetor.Core.State.Catalog;

namespace Praetor.Core.Mesh.Entries;

/// <summary>Settings of a service for the calls that it makes (mesh 4.1).</summary>
public sealed partial class UpstreamConfiguration : IDocument
{
    /// <summary>Settings for single services; null if there are none.</summary>
    public IReadOnlyList<UpstreamSettings>? Overrides { get; private set; }

    /// <summary>Settings for all others. Optional.</summary>
    public UpstreamSettings? Defaults { get; private set; }
}

/// <summary>Settings for the calls to one service, or to all.</summary>
public sealed partial class UpstreamSettings : IDocument
{
    /// <summary>The service; empty in defaults.</summary>
    public string Name { get; private set; } = "";

    /// <summary>The peer that the service belongs to. Optional.</summary>
    [Field(FieldStyle.Shown)] public string Peer { get; private set; } = "";

    /// <summary>A complete listener for Envoy. Optional.</summary>
    [Field("EnvoyListenerJSON")] public string EnvoyListenerJson { get; private set; } = "";

    /// <summary>A complete cluster for Envoy. Optional.</summary>
    [Field("EnvoyClusterJSON")] public string EnvoyClusterJson { get; private set; } = "";

    /// <summary>Protocol. Optional.</summary>
    public string Protocol { get; internal set; } = "";

    /// <summary>Time to connect; 0 if it was not given.</summary>
    [Field(Default = "5000")] public long ConnectTimeoutMs { get; internal set; }

    /// <summary>Limits. Optional.</summary>
    public UpstreamLimits? Limits { get; private set; }

    /// <summary>Passive health check. Optional.</summary>
    public PassiveHealthCheck? PassiveHealthCheck { get; private set; }

    /// <summary>Gateways. Optional.</summary>
    [Field(FieldStyle.Shown)] public MeshGatewaySettings? MeshGateway { get; private set; }

    /// <summary>Empty or exact_balance.</summary>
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
    /// <summary>Connections. Optional.</summary>
    [Field(Default = "1024")] public long? MaxConnections { get; internal set; }

    /// <summary>Requests that wait for a connection. Optional.</summary>
    [Field(Default = "1024")] public long? MaxPendingRequests { get; internal set; }

    /// <summary>Requests at the same time. Optional.</summary>
    [Field(Default = "1024")] public long? MaxConcurrentRequests { get; internal set; }
}
