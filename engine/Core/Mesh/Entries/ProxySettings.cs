using Praetor.Core.Codec;
using Praetor.Core.Mesh.Fields;

namespace Praetor.Core.Mesh.Entries;

// Settings that service-defaults and proxy-defaults share (mesh 4.1, 4.2).

/// <summary>How proxies take over connections transparently.</summary>
public sealed partial class TransparentProxySettings : IDocument
{
    /// <summary>
    /// The port at which the sidecar accepts the service's redirected outgoing connections. It must be the port that the redirection rules
    /// lead to.
    /// </summary>
    [Field(Default = "15001")] public long OutboundListenerPort { get; private set; }

    /// <summary>
    /// Lets callers in transparent mode reach a single instance at its own IP address, and not only the service at its virtual address.
    /// Such calls have mutual TLS, but are passed on as TCP, without routing or load balancing.
    /// </summary>
    public bool DialedDirectly { get; private set; }
}

/// <summary>Through which gateways other datacenters are reached.</summary>
public sealed partial class MeshGatewaySettings : IDocument
{
    /// <summary>
    /// With <c>none</c>, a proxy connects straight to the instances in another datacenter; with <c>local</c>, to a mesh gateway of its own
    /// datacenter; with <c>remote</c>, to one of the other datacenter. Calls to a peer always pass through its gateways, so there
    /// <c>none</c> acts as <c>remote</c>. A misspelled value is not refused.
    /// </summary>
    [Field(Default = "none")] public string Mode { get; private set; } = "";
}

/// <summary>Paths of a service that are open to all callers, also outside the mesh, such as those of its health checks.</summary>
public sealed partial class ExposeSettings : IDocument
{
    /// <summary>
    /// Exposes the paths of the service's HTTP and gRPC health checks, so that the agent can check a service that listens only on loopback.
    /// Each gets a port, by default from 21500 to 21755, that accepts only the agent and local clients. Checks that use TLS are not
    /// exposed.
    /// </summary>
    public bool Checks { get; private set; }

    /// <summary>
    /// Single paths to expose to any caller, each on a port of its own. The lists are not merged: a registration's replaces that of
    /// <c>service-defaults</c>, which replaces that of <c>proxy-defaults</c>.
    /// </summary>
    public IReadOnlyList<ExposedPathSettings>? Paths { get; private set; }
}

/// <summary>One exposed path.</summary>
public sealed partial class ExposedPathSettings : IDocument
{
    /// <summary>The port at which the sidecar serves the path. Two paths cannot share a port.</summary>
    public long ListenerPort { get; private set; }

    /// <summary>The exact path to expose, such as <c>/metrics</c>. Requests for other paths get status 404.</summary>
    public string Path { get; private set; } = "";

    /// <summary>The port at which the service itself serves the path. Without it, requests go to the service's usual port.</summary>
    public long LocalPathPort { get; private set; }

    /// <summary>The protocol of the path: <c>http</c>, or <c>http2</c>, which gRPC needs.</summary>
    [Field(Default = "http")] public string Protocol { get; private set; } = "";

    /// <summary>
    /// Marks a path that the agent derived from a health check because of <c>Checks</c>. Leave it out when you write an entry.
    /// </summary>
    public bool ParsedFromCheck { get; private set; }
}

/// <summary>An extension of Envoy.</summary>
[Field(FieldStyle.Shown)]
public sealed partial class EnvoyExtensionSettings : IDocument
{
    /// <summary>
    /// The extension, which is required: <c>builtin/lua</c>, <c>builtin/wasm</c>, <c>builtin/ext-authz</c>,
    /// <c>builtin/otel-access-logging</c>, <c>builtin/property-override</c> or <c>builtin/aws/lambda</c>. Writing one of the first two
    /// needs the right <c>mesh:write</c>.
    /// </summary>
    public string Name { get; private set; } = "";

    /// <summary>
    /// Keeps traffic from passing without the extension. An Envoy to which a required <c>ext-authz</c>, <c>lua</c> or <c>wasm</c> cannot be
    /// applied keeps its earlier extensions or closes the listeners concerned, and a built-in sidecar with any required extension opens no
    /// listeners. Otherwise an extension that fails is skipped with a warning.
    /// </summary>
    public bool Required { get; private set; }

    /// <summary>
    /// The extension's own settings, which the page [proxy settings](../proxy-config.md) lists. An unknown argument is refused.
    /// </summary>
    /// <remarks>As compact JSON; null if there are none.</remarks>
    [Field(Type = nameof(FieldTypes.Json))] public string? Arguments { get; private set; }

    /// <summary>
    /// Applies the extension only if the Consul version that the agent reports meets these constraints, such as <c>&gt;= 1.20, &lt; 3</c>.
    /// </summary>
    [Field(FieldStyle.OneWord)] public string ConsulVersion { get; private set; } = "";

    /// <summary>Applies the extension only if the version of Envoy meets these constraints, such as <c>&gt;= 1.36</c>.</summary>
    [Field(FieldStyle.OneWord)] public string EnvoyVersion { get; private set; } = "";
}

/// <summary>How instances are taken out of use after errors.</summary>
public sealed partial class PassiveHealthCheck : IDocument
{
    /// <summary>How often the proxy reviews the instances, and takes back those whose ejection time is over.</summary>
    /// <remarks>In nanoseconds; 0 stands for the default.</remarks>
    [Field(Default = "10s")] public long IntervalNs { get; private set; }

    /// <summary>
    /// After how many failures in a row the proxy ejects an instance, that is, stops using it for a while. Responses with a 5xx status and
    /// failed connections count. Each proxy decides for itself, and the catalog does not change.
    /// </summary>
    [Field(Default = "5")] public long MaxFailures { get; private set; }

    /// <summary>
    /// The chance, in percent from 0 to 100, that an instance is really ejected when it reaches <c>MaxFailures</c>. <c>0</c> turns this
    /// kind of ejection off.
    /// </summary>
    [Field(Default = "100")] public long? EnforcingConsecutive5xx { get; private set; }

    /// <summary>
    /// The largest share of the instances that may be ejected at once, in percent from 0 to 100. With the default, a service with fewer
    /// than ten instances never has one ejected, so raise it for small services. For a service of a peer it is always 100.
    /// </summary>
    [Field(Default = "10")] public long? MaxEjectionPercent { get; internal set; }

    /// <summary>
    /// How long a first ejection lasts. For an instance that keeps failing, the time is multiplied by the number of its ejections, up to
    /// five minutes.
    /// </summary>
    /// <remarks>In nanoseconds.</remarks>
    [Field(Default = "30s")] public long? BaseEjectionTimeNs { get; private set; }

    /// <summary>The same as <c>MaxFailures</c>, and used in its place if both are set.</summary>
    [Field(Default = "MaxFailures")] public long Consecutive5xx { get; private set; }

    /// <summary>
    /// After how many gateway failures in a row an instance is ejected: status 502, 503 or 504, or no response. It has an effect only if
    /// <c>EnforcingConsecutiveGatewayFailure</c> is above 0.
    /// </summary>
    [Field("ConsecutiveGatewayFailure", Default = "5")] public long GatewayFailures { get; private set; }

    /// <summary>
    /// The chance, in percent from 0 to 100, that an instance is really ejected when it reaches <c>ConsecutiveGatewayFailure</c>.
    /// </summary>
    [Field("EnforcingConsecutiveGatewayFailure", Default = "0")] public long EnforcingGatewayFailures { get; private set; }

    /// <summary>The number of consecutive errors that is in force; 0 for the default.</summary>
    public long ErrorsInARow => Consecutive5xx > 0 ? Consecutive5xx : MaxFailures;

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
