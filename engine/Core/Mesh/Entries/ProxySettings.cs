using Praetor.Core.Codec;
using Praetor.Core.Mesh.Fields;

namespace Praetor.Core.Mesh.Entries;

// Settings that service-defaults and proxy-defaults share (mesh 4.1, 4.2).

/// <summary>How proxies take over connections transparently.</summary>
public sealed partial class TransparentProxySettings : IDocument
{
    /// <summary>Port that outgoing connections are redirected to; 0 if it was not given.</summary>
    [Field(Default = "15001")] public long OutboundListenerPort { get; private set; }

    /// <summary>True if instances are also called by their own addresses.</summary>
    public bool DialedDirectly { get; private set; }
}

/// <summary>Through which gateways other datacenters are reached.</summary>
public sealed partial class MeshGatewaySettings : IDocument
{
    /// <summary>Empty, none, local or remote. It is not validated (mesh 4.1).</summary>
    [Field(Default = "none")] public string Mode { get; private set; } = "";
}

/// <summary>Paths of a service that are open to all callers, also outside the mesh, such as those of its health checks.</summary>
public sealed partial class ExposeSettings : IDocument
{
    /// <summary>True if the paths of all HTTP and gRPC checks are exposed.</summary>
    public bool Checks { get; private set; }

    /// <summary>Further paths; null if there are none.</summary>
    public IReadOnlyList<ExposedPathSettings>? Paths { get; private set; }
}

/// <summary>One exposed path.</summary>
public sealed partial class ExposedPathSettings : IDocument
{
    /// <summary>Port of the proxy.</summary>
    public long ListenerPort { get; private set; }

    /// <summary>The path.</summary>
    public string Path { get; private set; } = "";

    /// <summary>Port of the service.</summary>
    public long LocalPathPort { get; private set; }

    /// <summary>http or http2.</summary>
    [Field(Default = "http")] public string Protocol { get; private set; } = "";

    /// <summary>True if the path comes from a health check.</summary>
    public bool ParsedFromCheck { get; private set; }
}

/// <summary>An extension of Envoy.</summary>
[Field(FieldStyle.Shown)]
public sealed partial class EnvoyExtensionSettings : IDocument
{
    /// <summary>Name of a built-in extension.</summary>
    public string Name { get; private set; } = "";

    /// <summary>True if a proxy must not start without it.</summary>
    public bool Required { get; private set; }

    /// <summary>Its own settings, as compact JSON; null if there are none.</summary>
    [Field(Type = nameof(FieldTypes.Json))] public string? Arguments { get; private set; }

    /// <summary>Versions of the control plane that it is for. Optional.</summary>
    [Field(FieldStyle.OneWord)] public string ConsulVersion { get; private set; } = "";

    /// <summary>Versions of Envoy that it is for. Optional.</summary>
    [Field(FieldStyle.OneWord)] public string EnvoyVersion { get; private set; } = "";
}

/// <summary>How instances are taken out of use after errors.</summary>
public sealed partial class PassiveHealthCheck : IDocument
{
    /// <summary>Time between two counts, in nanoseconds.</summary>
    [Field(Default = "10s")] public long IntervalNs { get; private set; }

    /// <summary>Number of consecutive errors.</summary>
    [Field(Default = "5")] public long MaxFailures { get; private set; }

    /// <summary>Probability in per cent that such an instance is taken out of use. Optional.</summary>
    [Field(Default = "100")] public long? EnforcingConsecutive5xx { get; private set; }

    /// <summary>Maximum part of all instances in per cent. Optional.</summary>
    [Field(Default = "10")] public long? MaxEjectionPercent { get; private set; }

    /// <summary>Time out of use, in nanoseconds; it is multiplied by the number of times. Optional.</summary>
    [Field(Default = "30s")] public long? BaseEjectionTimeNs { get; private set; }

    /// <summary>Takes the place of <see cref="MaxFailures"/>; 0 if it was not given.</summary>
    [Field(Default = "MaxFailures")] public long Consecutive5xx { get; private set; }

    /// <summary>Number of consecutive calls with status 502, 503 or 504, or without any; 0 for the default.</summary>
    [Field("ConsecutiveGatewayFailure", Default = "5")] public long GatewayFailures { get; private set; }

    /// <summary>Probability in per cent that an instance with so many of them is taken out of use.</summary>
    [Field("EnforcingConsecutiveGatewayFailure", Default = "0")] public long EnforcingGatewayFailures { get; private set; }

    /// <summary>The number of consecutive errors that is in force; 0 for the default.</summary>
    public long ErrorsInARow => Consecutive5xx > 0 ? Consecutive5xx : MaxFailures;

    /// <summary>True if it has a field that needs <see cref="State.FeatureLevel.Consul2"/>.</summary>
    internal bool IsOfConsul2 => (Consecutive5xx | GatewayFailures | EnforcingGatewayFailures) != 0;

    /// <summary>Takes each setting that <paramref name="own"/> lacks from <paramref name="defaults"/>.</summary>
    internal static PassiveHealthCheck? Merge(PassiveHealthCheck? own, PassiveHealthCheck? defaults)
    {
        if (own is null || defaults is null)
            return own ?? defaults;
        PassiveHealthCheck counting = own.ErrorsInARow > 0 ? own : defaults;
        return new PassiveHealthCheck
        {
            IntervalNs = own.IntervalNs > 0 ? own.IntervalNs : defaults.IntervalNs,
            MaxFailures = counting.MaxFailures,
            Consecutive5xx = counting.Consecutive5xx,
            EnforcingConsecutive5xx = own.EnforcingConsecutive5xx ?? defaults.EnforcingConsecutive5xx,
            MaxEjectionPercent = own.MaxEjectionPercent ?? defaults.MaxEjectionPercent,
            BaseEjectionTimeNs = own.BaseEjectionTimeNs ?? defaults.BaseEjectionTimeNs,
            GatewayFailures = own.GatewayFailures > 0 ? own.GatewayFailures : defaults.GatewayFailures,
            EnforcingGatewayFailures = own.EnforcingGatewayFailures > 0 ? own.EnforcingGatewayFailures : defaults.EnforcingGatewayFailures,
        };
    }

    /// <summary>The settings for calls to a peer, all of whose gateways may be taken out of use (dataplane 6.2).</summary>
    internal static PassiveHealthCheck ForPeer(PassiveHealthCheck? given)
    {
        PassiveHealthCheck check = (PassiveHealthCheck?)given?.MemberwiseClone() ?? new();
        check.MaxEjectionPercent = 100;
        return check;
    }

    /// <summary>Reports values out of range.</summary>
    internal void Validate(string prefix, EntryProblems problems)
    {
        problems.AddIf(IntervalNs < 0, $"{prefix}passive health check interval cannot be negative");
        problems.AddIf(EnforcingConsecutive5xx is < 0 or > 100, $"{prefix}passive health check enforcing_consecutive_5xx must be a percentage between 0 and 100");
        problems.AddIf(MaxEjectionPercent is < 0 or > 100, $"{prefix}passive health check max_ejection_percent must be a percentage between 0 and 100");
        problems.AddIf(BaseEjectionTimeNs < 0, $"{prefix}passive health check base_ejection_time cannot be negative");
        problems.AddIf(Consecutive5xx < 0, $"{prefix}passive health check consecutive_5xx cannot be negative");
        problems.AddIf(GatewayFailures < 0, $"{prefix}passive health check consecutive_gateway_failure cannot be negative");
        problems.AddIf(EnforcingGatewayFailures is < 0 or > 100,
            $"{prefix}passive health check enforcing_consecutive_gateway_failure must be a percentage between 0 and 100");
    }
}
