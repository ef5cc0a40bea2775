using System.Text;
using Praetor.Core.Codec;
using Praetor.Core.Json;
using Praetor.Core.Mesh.Fields;
using Praetor.Core.Mesh.Proxies;
using Praetor.Core.State.Catalog;

namespace Praetor.Core.Mesh.Entries;

/// <summary>Settings of all proxies (mesh 4.2). The only entry is <c>global</c>.</summary>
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

    /// <summary>Settings of proxies, as compact JSON; null if there are none.</summary>
    [Field(FieldStyle.Shown, Type = nameof(FieldTypes.Json))] public string? Config { get; private set; }

    /// <summary>The members of <see cref="Config"/>. Proxies share them.</summary>
    internal SortedList<string, object?> ProxyConfig => field ??= Config is null ? [] : (SortedList<string, object?>)new GoJsonReader(Encoding.UTF8.GetBytes(Config)).ReadAny()!;

    /// <summary>The protocol of services without service-defaults; empty if it was not given.</summary>
    public string Protocol => field ??= TextOf("protocol").ToLowerInvariant();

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

    /// <summary>Access logs. Optional.</summary>
    [Field(FieldStyle.Shown)] public AccessLogSettings? AccessLogs { get; private set; }

    /// <summary>Extensions of Envoy; null if there are none.</summary>
    public IReadOnlyList<EnvoyExtensionSettings>? EnvoyExtensions { get; private set; }

    /// <summary>Order of failover. Optional.</summary>
    public FailoverPolicy? FailoverPolicy { get; private set; }

    /// <summary>Always refused.</summary>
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
    /// <summary>True if requests are logged.</summary>
    public bool Enabled { get; private set; }

    /// <summary>True if connections that reached no service are not logged.</summary>
    public bool DisableListenerLogs { get; private set; }

    /// <summary>Empty or stdout, stderr, file.</summary>
    public string Type { get; private set; } = "";

    /// <summary>The file. Optional.</summary>
    public string Path { get; private set; } = "";

    /// <summary>Format of a line as JSON. Optional.</summary>
    [Field("JSONFormat")] public string JsonFormat { get; private set; } = "";

    /// <summary>Format of a line as text. Optional.</summary>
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
    /// <summary>Empty, sequential or order-by-locality.</summary>
    public string Mode { get; private set; } = "";

    /// <summary>Regions in order; null if none were given.</summary>
    public IReadOnlyList<string>? Regions { get; private set; }
}

/// <summary>Preference for near instances, which only Consul Enterprise has.</summary>
public sealed partial class LocalityPriority : IDocument
{
    /// <summary>Empty, none or failover.</summary>
    public string Mode { get; private set; } = "";
}
