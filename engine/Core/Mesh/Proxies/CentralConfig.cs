using System.Text;
using Praetor.Core.Json;
using Praetor.Core.Mesh.Entries;
using Praetor.Core.Mesh.Fields;
using Praetor.Core.State.Catalog;

namespace Praetor.Core.Mesh.Proxies;

/// <summary>
/// Completes the registration of a proxy or gateway with what config entries say about it (mesh 4.2). What was registered wins over service-defaults, and these win over
/// proxy-defaults. Use once for each registration.
/// </summary>
public sealed class CentralConfig
{
    /// <summary>The mode in which a proxy takes over all connections of its service.</summary>
    internal const string Transparent = "transparent";

    private readonly IConfigEntries _entries;
    private readonly ServiceProxy _own;
    private readonly ServiceDefaults? _service;
    private readonly ProxyDefaults? _all;
    private readonly Dictionary<string, CallSettings> _usual = [];

    internal CentralConfig(ServiceRecord registered, IConfigEntries entries)
    {
        _entries = entries;
        _own = registered.Proxy ?? new ServiceProxy();
        _service = entries.Find(ServiceDefaults.Description, registered.Kind == ServiceKinds.ConnectProxy ? _own.DestinationServiceName : registered.Name);
        _all = entries.Find(ProxyDefaults.Description, ProxyDefaults.Global);
        Proxy = _own with
        {
            Mode = Texts.FirstOf(_own.Mode, _service?.Mode, _all?.Mode),
            MeshGatewayMode = Texts.FirstOf(_own.MeshGatewayMode, _service?.MeshGateway?.Mode, _all?.MeshGateway?.Mode),
            ExposeChecks = _own.ExposeChecks || _service?.Expose?.Checks == true || _all?.Expose?.Checks == true,
            ExposePaths = _own.ExposePaths is { Length: > 0 } ? _own.ExposePaths : PathsOf(_service?.Expose) ?? PathsOf(_all?.Expose),
            TransparentProxy = TransparentProxy(),
            AccessLogs = _own.AccessLogs ?? (_all?.AccessLogs is { } logs ? new AccessLogs(logs.Enabled, logs.DisableListenerLogs, logs.Type, logs.Path, logs.JsonFormat, logs.TextFormat) : null),
            EnvoyExtensions = _own.EnvoyExtensions is { Length: > 0 } ? _own.EnvoyExtensions : Extensions(),
        };
        Config = Documents.Join(_all?.ProxyConfig, _service?.ProxyConfig, MembersOf(_own.ConfigJson));
    }

    /// <summary>The kinds of the entries that the result depends on.</summary>
    public static IReadOnlyList<EntryKind> Kinds { get; } = [ServiceDefaults.Description, ProxyDefaults.Description];

    /// <summary>The completed registration, but its free-form settings and its upstreams are as registered.</summary>
    internal ServiceProxy Proxy { get; }

    /// <summary>The completed free-form settings.</summary>
    internal SortedList<string, object?> Config { get; }

    /// <summary>Empty, strict or permissive. It cannot be registered.</summary>
    internal string MutualTlsMode => Texts.FirstOf(_service?.MutualTlsMode, _all?.MutualTlsMode);

    /// <summary>The extensions of the entries and of the registration. A registration cannot remove one that an entry requires.</summary>
    internal EnvoyExtension[] AllExtensions => [.. Extensions() ?? [], .. _own.EnvoyExtensions ?? []];

    private ILookup<string, UpstreamSettings> Overrides => field ??=
        (_service?.UpstreamConfig?.Overrides ?? []).ToLookup(static settings => settings.Name, StringComparer.OrdinalIgnoreCase);

    /// <summary>True for proxies and gateways.</summary>
    public static bool Concerns(ServiceRecord service) => service.Kind == ServiceKinds.ConnectProxy || ServiceKinds.IsGateway(service.Kind);

    /// <summary>Returns the completed registration. Services that are neither proxies nor gateways stay as they are.</summary>
    public static ServiceRecord Merge(ServiceRecord registered, IConfigEntries entries)
    {
        if (!Concerns(registered))
            return registered;
        var central = new CentralConfig(registered, entries);
        return registered with { Proxy = central.Proxy with { ConfigJson = TextOf(central.Config), Upstreams = central.Upstreams() } };
    }

    /// <summary>
    /// The protocol in which a service wants to be called; empty if no entry says. Unlike in a discovery chain, service-defaults without a protocol do not mean tcp (mesh 4.2, 5).
    /// </summary>
    internal static string ProtocolOf(IConfigEntries entries, string service) =>
        Texts.FirstOf(entries.Find(ServiceDefaults.Description, service)?.Protocol, entries.Find(ProxyDefaults.Description, ProxyDefaults.Global)?.Protocol);

    /// <summary>Returns the completed settings for calls to a service. A prepared query gets those of the defaults that fit it.</summary>
    internal CallSettings CallsTo(ServiceUpstream upstream)
    {
        if (!IsService(upstream))
        {
            // Its result may be any service, so the protocol and the overrides of Envoy are not for it.
            SortedList<string, object?> shared = Documents.Join(_service?.UpstreamConfig?.Defaults?.ProxyConfig);
            Array.ForEach(["protocol", "envoy_listener_json", "envoy_cluster_json"], key => shared.Remove(key));
            return new CallSettings(Documents.Join(shared, MembersOf(upstream.ConfigJson))) { MeshGatewayMode = upstream.MeshGatewayMode };
        }

        UpstreamSettings? forService = Overrides[upstream.DestinationName].FirstOrDefault(settings => IsFor(settings, upstream));
        string protocol = upstream.DestinationPeer.Length == 0 ? ProtocolOf(_entries, upstream.DestinationName) : _all?.Protocol ?? "";
        if (forService is not null || upstream is not { ConfigJson: null, MeshGatewayMode: "" })
            return CallsTo(upstream, forService, protocol);
        // Most upstreams have no settings of their own.
        if (!_usual.TryGetValue(protocol, out CallSettings? usual))
            _usual.Add(protocol, usual = CallsTo(upstream, null, protocol));
        return usual;
    }

    private CallSettings CallsTo(ServiceUpstream upstream, UpstreamSettings? forService, string protocol)
    {
        UpstreamSettings? defaults = _service?.UpstreamConfig?.Defaults;
        return new CallSettings(Documents.Join(
            Documents.Object(("protocol", protocol)), defaults?.ProxyConfig, forService?.ProxyConfig, MembersOf(upstream.ConfigJson)))
        {
            MeshGatewayMode = Texts.FirstOf(
                upstream.MeshGatewayMode, forService?.MeshGateway?.Mode, _own.MeshGatewayMode, defaults?.MeshGateway?.Mode, _service?.MeshGateway?.Mode, _all?.MeshGateway?.Mode),
        };
    }

    private TransparentProxy? TransparentProxy()
    {
        TransparentProxySettings?[] central = [_service?.TransparentProxy, _all?.TransparentProxy];
        if (_own.TransparentProxy is null && Array.TrueForAll(central, static settings => settings is null))
            return null;
        int port = _own.TransparentProxy is { OutboundListenerPort: > 0 } own ? own.OutboundListenerPort : (int)(central.FirstOrDefault(static settings => settings?.OutboundListenerPort > 0)?.OutboundListenerPort ?? 0);
        return new TransparentProxy(port, _own.TransparentProxy?.DialedDirectly == true || central.Any(static settings => settings?.DialedDirectly == true));
    }

    private EnvoyExtension[]? Extensions() =>
        _all?.EnvoyExtensions?.Count > 0 || _service?.EnvoyExtensions?.Count > 0
            ? [.. ExtensionsOf(_all?.EnvoyExtensions), .. ExtensionsOf(_service?.EnvoyExtensions)]
            : null;

    /// <summary>Returns the extensions of an entry in the form of a registration.</summary>
    internal static IEnumerable<EnvoyExtension> ExtensionsOf(IReadOnlyList<EnvoyExtensionSettings>? extensions) => (extensions ?? [])
        .Select(static each => new EnvoyExtension(each.Name, each.Required, each.Arguments, each.ConsulVersion, each.EnvoyVersion));

    /// <summary>A transparent proxy can call all services, so it also gets the upstreams that only the entries name.</summary>
    private ServiceUpstream[]? Upstreams()
    {
        ServiceUpstream[] registered = [.. _own.Upstreams ?? []];
        ILookup<string, ServiceUpstream> named = registered.ToLookup(static each => each.DestinationName, StringComparer.OrdinalIgnoreCase);
        IEnumerable<ServiceUpstream> central = Proxy.Mode != Transparent ? [] : (_service?.UpstreamConfig?.Overrides ?? [])
            .Where(settings => !named[settings.Name].Any(upstream => IsFor(settings, upstream)))
            .Select(static settings => new ServiceUpstream { DestinationType = "service", DestinationName = settings.Name, DestinationPeer = settings.Peer, IsCentral = true });
        ServiceUpstream[] all = [.. registered.Concat(central).Select(Completed)];
        return all.Length == 0 ? _own.Upstreams : all;
    }

    private ServiceUpstream Completed(ServiceUpstream upstream)
    {
        if (!IsService(upstream))
            return upstream;
        CallSettings calls = CallsTo(upstream);
        return upstream with { ConfigJson = TextOf(calls.Config), MeshGatewayMode = calls.MeshGatewayMode };
    }

    private static bool IsService(ServiceUpstream upstream) => upstream.DestinationType is "" or "service";

    private static bool IsFor(UpstreamSettings settings, ServiceUpstream upstream) =>
        IsService(upstream) && string.Equals(settings.Name, upstream.DestinationName, StringComparison.OrdinalIgnoreCase) && settings.Peer == upstream.DestinationPeer;

    internal static SortedList<string, object?> MembersOf(string? document) =>
        document is null ? [] : Documents.Members(new GoJsonReader(Encoding.UTF8.GetBytes(document)).ReadAny()) ?? [];

    private static string? TextOf(SortedList<string, object?> config) => config.Count == 0 ? null : CompactJson.Of(json => json.Any(config));

    private static ExposePath[]? PathsOf(ExposeSettings? expose) => expose?.Paths is not { Count: > 0 } paths
        ? null
        : [.. paths.Select(static path => new ExposePath((int)path.ListenerPort, path.Path, (int)path.LocalPathPort, path.Protocol, path.ParsedFromCheck))];
}
