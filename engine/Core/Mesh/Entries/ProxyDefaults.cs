using System.Text;
using Praetor.Core.Codec;
using Praetor.Core.Json;
using Praetor.Core.Mesh.Fields;
using Praetor.Core.Mesh.Proxies;
using Praetor.Core.State.Catalog;

namespace Praetor.Core.Mesh.Entries;

/// <summary>
/// Sets defaults for all proxies and gateways of the mesh, such as the protocol of services and access logs. A service's
/// <c>service-defaults</c> override them, and a proxy's own registration overrides both. There is one such entry, and its name is
/// <c>global</c> (mesh 4.2).
/// </summary>
public sealed partial class ProxyDefaults() : ConfigEntry(Description), IDocument
{
    /// <summary>The name of the entry.</summary>
    public const string Global = "global";

    private const int MaxMetricsDirectory = 70;

    /// <summary>The kind.</summary>
    public static readonly EntryKind<ProxyDefaults> Description = new("proxy-defaults", EntryRights.PublicMesh, Fields)
    {
        OnlyName = Global,
    };

    /// <inheritdoc/>
    public override IEnumerable<ProxyPatch> Patches => ProxyPatch.In(Config, CentralConfig.ExtensionsOf(EnvoyExtensions));

    /// <summary>
    /// Free-form settings that are merged, key by key, into the <c>Config</c> of every proxy. The most common key is <c>protocol</c>, the
    /// protocol of all services without a <c>service-defaults</c> entry. The page [proxy settings](../proxy-config.md) lists all keys.
    /// </summary>
    /// <remarks>As compact JSON; null if there are none.</remarks>
    [Field(FieldStyle.Shown, Type = nameof(FieldTypes.Json))] public string? Config { get; private set; }

    /// <summary>The members of <see cref="Config"/>. Proxies share them.</summary>
    internal SortedList<string, object?> ProxyConfig => field ??= Config is null ? [] : (SortedList<string, object?>)new GoJsonReader(Encoding.UTF8.GetBytes(Config)).ReadAny()!;

    /// <summary>The protocol of services without service-defaults; empty if it was not given.</summary>
    public string Protocol => field ??= TextOf("protocol").ToLowerInvariant();

    /// <summary>
    /// With <c>direct</c>, a service calls its upstreams at the local ports of its sidecar. With <c>transparent</c>, it calls their virtual
    /// addresses, and the rules of <c>praetor connect redirect-traffic</c> lead its connections through the sidecar.
    /// </summary>
    [Field(Default = "direct")] public string Mode { get; private set; } = "";

    /// <summary>Settings for sidecars whose <c>Mode</c> is <c>transparent</c>.</summary>
    [Field(FieldStyle.Shown)] public TransparentProxySettings? TransparentProxy { get; private set; }

    /// <summary>
    /// With <c>strict</c>, a sidecar accepts only mutual TLS from the mesh. With <c>permissive</c>, a sidecar in transparent mode also
    /// passes plain connections to the service's port, without checking intentions. A change to <c>permissive</c> is refused unless the
    /// <c>mesh</c> entry sets <c>AllowEnablingPermissiveMutualTLS</c>.
    /// </summary>
    [Field("MutualTLSMode", Default = "strict")] public string MutualTlsMode { get; private set; } = "";

    /// <summary>Whether calls to other datacenters and peers pass through mesh gateways.</summary>
    [Field(FieldStyle.Shown)] public MeshGatewaySettings? MeshGateway { get; private set; }

    /// <summary>
    /// HTTP paths that every sidecar opens to callers outside the mesh, without TLS and intentions, as for health checks and metrics.
    /// </summary>
    [Field(FieldStyle.Shown)] public ExposeSettings? Expose { get; private set; }

    /// <summary>Makes proxies log each request or TCP connection.</summary>
    [Field(FieldStyle.Shown)] public AccessLogSettings? AccessLogs { get; private set; }

    /// <summary>
    /// Extensions that change the configuration of every Envoy, applied in order and before those of <c>service-defaults</c>. The built-in
    /// proxy applies none of them.
    /// </summary>
    public IReadOnlyList<EnvoyExtensionSettings>? EnvoyExtensions { get; private set; }

    /// <summary>
    /// Only Consul Enterprise orders failover targets by a policy. It is stored and shown in discovery chains, but targets are always tried
    /// as listed.
    /// </summary>
    public FailoverPolicy? FailoverPolicy { get; private set; }

    /// <summary>Only Consul Enterprise can prefer nearby instances; a <c>Mode</c> in it is refused.</summary>
    public LocalityPriority? PrioritizeByLocality { get; private set; }

    internal override void Validate(EntryProblems problems)
    {
        problems.AddIf(Name != Global, $"invalid name (\"{Name}\"), only \"{Global}\" is supported");
        AccessLogs?.Validate(problems);
        int metricsDirectory = TextOf("envoy_hcp_metrics_bind_socket_dir").Length;
        problems.AddIf(metricsDirectory > MaxMetricsDirectory, $"Config: envoy_hcp_metrics_bind_socket_dir length {metricsDirectory} exceeds max {MaxMetricsDirectory}");
        ServiceDefaults.ValidateMutualTls(MutualTlsMode, problems);
        ServiceDefaults.ValidateExtensions(EnvoyExtensions, problems);
        problems.AddIf(FailoverPolicy is { Mode: not ("" or "sequential" or "order-by-locality") }, "Failover-policy mode must be one of '', 'sequential', or 'order-by-locality'");
        // The text ends with a space (mesh 4.2).
        problems.AddIfEnterprise(PrioritizeByLocality is { Mode.Length: > 0 }, "", "Prioritize-by-locality requires Consul Enterprise ");
    }

    /// <summary>A text in <see cref="Config"/>; empty if there is none.</summary>
    private string TextOf(string key) => ProxyConfig.GetValueOrDefault(key) as string ?? "";
}

/// <summary>Access logs of proxies.</summary>
public sealed partial class AccessLogSettings : IDocument
{
    /// <summary>Turns the access log on. It gets one line for each HTTP request or TCP connection.</summary>
    public bool Enabled { get; private set; }

    /// <summary>Leaves out the lines for connections that a listener closes because they match no service.</summary>
    public bool DisableListenerLogs { get; private set; }

    /// <summary>Where the lines go: <c>stdout</c>, <c>stderr</c> or <c>file</c>. <c>file</c> requires <c>Path</c>.</summary>
    /// <value>stdout</value>
    public string Type { get; private set; } = "";

    /// <summary>
    /// The log file on each proxy's machine, allowed only if <c>Type</c> is <c>file</c>. For a proxy that runs inside the agent, it must be
    /// below a directory of <c>connect.proxy_paths</c>.
    /// </summary>
    public string Path { get; private set; } = "";

    /// <summary>
    /// The format of a line, as a string with a JSON object whose values contain Envoy's variables, such as
    /// <c>{"status":"%RESPONSE_CODE%"}</c>. It cannot be combined with <c>TextFormat</c>. The page [proxy settings](../proxy-config.md)
    /// describes the line that is written without either.
    /// </summary>
    [Field("JSONFormat")] public string JsonFormat { get; private set; } = "";

    /// <summary>
    /// The format of a line, as text with Envoy's variables, such as <c>%START_TIME% %RESPONSE_CODE%</c>. It cannot be combined with
    /// <c>JSONFormat</c>.
    /// </summary>
    public string TextFormat { get; private set; } = "";

    internal void Validate(EntryProblems problems)
    {
        problems.AddIf(Type == "file" && Path.Length == 0, "path must be specified when using file type access logs");
        problems.AddIf(Type is not ("" or "stdout" or "stderr" or "file"), $"invalid access log type: {Type}");
        problems.AddIf(JsonFormat.Length > 0 && TextFormat.Length > 0, "cannot specify both access log JSONFormat and TextFormat");
        problems.AddIf(Type != "file" && Path.Length > 0, "path is only valid for file type access logs");
        if (JsonFormat.Length == 0)
            return;
        try
        {
            var format = new GoJsonReader(Encoding.UTF8.GetBytes(JsonFormat));
            format.BeginObject("map[string]interface {}");
        }
        catch (GoJsonException wrong)
        {
            problems.Add($"invalid access log json for JSON format: {wrong.Message}");
        }
    }
}

/// <summary>Order in which failover tries its targets.</summary>
public sealed partial class FailoverPolicy : IDocument
{
    /// <summary>
    /// In <c>proxy-defaults</c>, <c>sequential</c> and <c>order-by-locality</c> are accepted, and neither changes the order of targets. In
    /// a <c>service-resolver</c>, a value is refused.
    /// </summary>
    public string Mode { get; private set; } = "";

    /// <summary>The regions that Consul Enterprise would fail over to. The list is stored and has no effect.</summary>
    public IReadOnlyList<string>? Regions { get; private set; }
}

/// <summary>Preference for near instances, which only Consul Enterprise has.</summary>
public sealed partial class LocalityPriority : IDocument
{
    /// <summary>Only Consul Enterprise has this; a value is refused.</summary>
    public string Mode { get; private set; } = "";
}
