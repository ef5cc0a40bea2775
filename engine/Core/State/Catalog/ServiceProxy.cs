using Praetor.Core.Codec;

namespace Praetor.Core.State.Catalog;

/// <summary>The Proxy block of a service. Opaque JSON values are kept as compact UTF-8 JSON text; null = not given.</summary>
[Record(GoType = "ConnectProxyConfig")]
public sealed record ServiceProxy
{
    /// <summary>Settings for the <c>Mode</c> <c>transparent</c>.</summary>
    [Field(12)] public TransparentProxy? TransparentProxy { get; init; }

    /// <summary>
    /// Makes the proxy log the requests and connections that it handles. If it is given, it replaces the <c>AccessLogs</c> of
    /// <c>proxy-defaults</c> as a whole.
    /// </summary>
    [Field(13)] public AccessLogs? AccessLogs { get; init; }

    /// <summary>
    /// Extensions that change the configuration of an Envoy proxy, in the order in which they apply. They come after those of
    /// <c>proxy-defaults</c> and <c>service-defaults</c>. The built-in proxy applies none.
    /// </summary>
    [Field(14, FieldStyle.OneWord)] public EnvoyExtension[]? EnvoyExtensions { get; init; }

    /// <summary>
    /// The name of the service that this sidecar stands for. It is required for the kind <c>connect-proxy</c>, where a
    /// <c>SidecarService</c> gets it from its service, and cannot be <c>*</c>. A gateway cannot have it.
    /// </summary>
    [Field(1)] public string DestinationServiceName { get; init; } = "";

    /// <summary>
    /// The ID of the instance on the same node that this sidecar stands for; <c>Expose.Checks</c> needs it to find the checks. A
    /// <c>SidecarService</c> gets it from its service. A gateway cannot have it.
    /// </summary>
    [Field(2, "DestinationServiceID")] public string DestinationServiceId { get; init; } = "";

    /// <summary>The address at which the sidecar reaches its own service, to pass incoming calls on. A gateway cannot have it.</summary>
    /// <value>127.0.0.1</value>
    [Field(3)] public string LocalServiceAddress { get; init; } = "";

    /// <summary>
    /// The port at which the sidecar reaches its own service. A <c>SidecarService</c> gets the port of its service. A gateway cannot have
    /// it.
    /// </summary>
    /// <remarks>Unless it is set, it reads as the default one of <see cref="LocalServicePorts"/>.</remarks>
    [Field(4)] public int LocalServicePort { get => field != 0 ? field : ServicePort.DefaultOf(LocalServicePorts); init; }

    /// <summary>
    /// The named ports of the sidecar's own service, at most 64, which callers select with <c>DestinationPort</c>. A <c>SidecarService</c>
    /// gets the <c>Ports</c> of its service. They cannot be combined with <c>LocalServiceSocketPath</c>, and a gateway cannot have them.
    /// </summary>
    /// <remarks>Null if there are none.</remarks>
    [Field(FieldStyle.Unstored)] public ServicePort[]? LocalServicePorts { get; init; }

    /// <summary>
    /// The Unix socket at which the sidecar reaches its own service, instead of an address and a port. A <c>SidecarService</c> gets the
    /// <c>SocketPath</c> of its service, and a gateway cannot have it. For a proxy that runs inside the agent, it must be below a directory
    /// of <c>connect.proxy_paths</c>.
    /// </summary>
    [Field(5)] public string LocalServiceSocketPath { get; init; } = "";

    /// <summary>
    /// How the service's outgoing calls get to the sidecar. With <c>direct</c>, the application connects to the local ports of its
    /// <c>Upstreams</c>. With <c>transparent</c>, it connects to the virtual addresses of services, and firewall rules, such as those of
    /// <c>praetor connect redirect-traffic</c>, lead these connections to the sidecar.
    /// </summary>
    /// <value>direct</value>
    [Field(6, FieldStyle.Shown)] public string Mode { get; init; } = "";

    /// <summary>
    /// Further settings of the proxy, such as <c>protocol</c> or <c>bind_address</c>; the page [proxy settings](../proxy-config.md) lists
    /// the keys. A key that is set here wins over the same key from <c>service-defaults</c> and <c>proxy-defaults</c>.
    /// </summary>
    /// <remarks>An opaque object, as compact JSON.</remarks>
    [Field(7, "Config", FieldStyle.Opaque)] public string? ConfigJson { get; init; }

    /// <summary>
    /// The services that this service calls through the mesh. For each one the sidecar opens a local port or socket, to which the
    /// application connects. A destination or a local address may appear only once, and a gateway cannot have upstreams.
    /// </summary>
    [Field(8)] public ServiceUpstream[]? Upstreams { get; init; }

    /// <summary>
    /// How the proxy reaches services in other datacenters: <c>none</c> connects straight to their instances, <c>local</c> goes through a
    /// mesh gateway of this datacenter, and <c>remote</c> through one of the other datacenter. An upstream can set its own mode.
    /// </summary>
    /// <value>none</value>
    [Field(9, "MeshGateway.Mode")] public string MeshGatewayMode { get; init; } = "";

    /// <summary>
    /// Leads the service's HTTP and gRPC checks through the sidecar, so that the agent can check a service that it cannot reach directly.
    /// Each check gets a port, by default from 21500 to 21755, that accepts only the agent and local clients. Checks that use TLS are not
    /// exposed.
    /// </summary>
    [Field(10, "Expose.Checks")] public bool ExposeChecks { get; init; }

    /// <summary>
    /// HTTP paths of the service that the sidecar serves to any caller, without mutual TLS or intentions, such as <c>/metrics</c> for a
    /// scraper outside the mesh. The list replaces those of <c>service-defaults</c> and <c>proxy-defaults</c>.
    /// </summary>
    [Field(11, "Expose.Paths")] public ExposePath[]? ExposePaths { get; init; }

    /// <summary>
    /// How a service that is imported from a cluster peer is called through the mesh gateways of that peer. The servers set it, and only on
    /// imported proxies.
    /// </summary>
    /// <remarks>It is Connect.PeerMeta in JSON.</remarks>
    [Field(FieldStyle.ByHand)] public PeerMeta? PeerMeta { get; init; }

    internal bool NamesUpstreamPorts => Array.Exists(Upstreams ?? [], static upstream => upstream.DestinationPort.Length > 0);
}

/// <summary>How a service of a peer is called through that peer's mesh gateways (mesh 10).</summary>
/// <param name="Sni">The server name that callers send in the TLS handshake, by which the peer's gateway finds the service.</param>
/// <param name="SpiffeIds">The identities that callers accept in the certificate of the called service.</param>
/// <param name="Protocol">The protocol of the service: <c>tcp</c>, <c>http</c>, <c>http2</c> or <c>grpc</c>.</param>
public sealed record PeerMeta(string Sni, IReadOnlyList<string> SpiffeIds, string Protocol)
{
    /// <summary>Compares the content.</summary>
    public bool Equals(PeerMeta? other) =>
        other is not null && Sni == other.Sni && Protocol == other.Protocol && SpiffeIds.SequenceEqual(other.SpiffeIds);

    /// <inheritdoc/>
    public override int GetHashCode() => Sni.GetHashCode(StringComparison.Ordinal);
}

/// <summary>One upstream of a proxy.</summary>
[Record(GoType = "Upstream", GoList = "Upstreams")]
public sealed record ServiceUpstream
{
    /// <summary>
    /// What <c>DestinationName</c> names: a <c>service</c>, or a <c>prepared_query</c>, whose results are the instances to call.
    /// </summary>
    /// <value>service</value>
    [Field(1, FieldStyle.Shown)] public string DestinationType { get; init; } = "";

    /// <summary>A field of Consul Enterprise. A value is stored and shown, but has no effect on where calls go.</summary>
    [Field(2)] public string DestinationNamespace { get; init; } = "";

    /// <summary>A field of Consul Enterprise. A value is stored and shown, but has no effect on where calls go.</summary>
    [Field(3)] public string DestinationPartition { get; init; } = "";

    /// <summary>
    /// The cluster peer that the service is imported from, if it is not a service of this cluster. It cannot be combined with
    /// <c>Datacenter</c> or <c>DestinationPort</c>.
    /// </summary>
    [Field(4)] public string DestinationPeer { get; init; } = "";

    /// <summary>The name of the service or prepared query to call. It is required, and cannot be <c>*</c>.</summary>
    [Field(5, FieldStyle.Shown)] public string DestinationName { get; init; } = "";

    /// <summary>
    /// The name of the port to call, if the service has named <c>Ports</c>. It cannot be combined with <c>DestinationPeer</c> or a prepared
    /// query.
    /// </summary>
    /// <value>the default port</value>
    [Field(FieldStyle.Unstored)] public string DestinationPort { get; init; } = "";

    /// <summary>
    /// The datacenter in which to call the service or run the prepared query. It cannot be combined with <c>DestinationPeer</c>.
    /// </summary>
    /// <value>the proxy's datacenter</value>
    [Field(6, FieldStyle.Shown)] public string Datacenter { get; init; } = "";

    /// <summary>
    /// The address at which the sidecar listens for the application's calls to this upstream. Every program that can connect to it calls
    /// with the identity of the service, so it should normally be a loopback address.
    /// </summary>
    /// <value>127.0.0.1</value>
    [Field(7)] public string LocalBindAddress { get; init; } = "";

    /// <summary>
    /// The port at which the sidecar listens for the application's calls to this upstream. Exactly one of this field and
    /// <c>LocalBindSocketPath</c> is required.
    /// </summary>
    [Field(8)] public int LocalBindPort { get; init; }

    /// <summary>
    /// A Unix socket at which the sidecar listens for the application's calls, instead of <c>LocalBindPort</c>. For a proxy that runs
    /// inside the agent, it must be below a directory of <c>connect.proxy_paths</c>.
    /// </summary>
    [Field(9)] public string LocalBindSocketPath { get; init; } = "";

    /// <summary>The file permissions of <c>LocalBindSocketPath</c> in octal digits, such as <c>0660</c>.</summary>
    [Field(10)] public string LocalBindSocketMode { get; init; } = "";

    /// <summary>
    /// Further settings for calls to this upstream, such as <c>connect_timeout_ms</c> or <c>limits</c>; the page
    /// [proxy settings](../proxy-config.md) lists the keys. A key that is set here wins over the same setting from config entries.
    /// </summary>
    /// <remarks>An opaque object, as compact JSON.</remarks>
    [Field(11, "Config", FieldStyle.Opaque)] public string? ConfigJson { get; init; }

    /// <summary>
    /// How this upstream is reached if it is in another datacenter: <c>none</c> connects straight to its instances, <c>local</c> goes
    /// through a mesh gateway of this datacenter, and <c>remote</c> through one of the other datacenter. Calls to a peer always pass
    /// through the peer's gateways.
    /// </summary>
    /// <value>the proxy's mode</value>
    [Field(12, "MeshGateway.Mode")] public string MeshGatewayMode { get; init; } = "";

    /// <summary>
    /// Marks an upstream of a transparent proxy that comes from <c>service-defaults</c> and not from the registration. It appears only in
    /// answers that are merged with the config entries.
    /// </summary>
    /// <remarks>It is CentrallyConfigured in JSON.</remarks>
    [Field(FieldStyle.ByHand)] public bool IsCentral { get; init; }
}

/// <summary>One exposed path of a proxy.</summary>
/// <param name="ListenerPort">
/// The port at which the sidecar serves the path, from 1 to 65535. It is required, and two paths cannot share a port.
/// </param>
/// <param name="Path">The exact path to expose, such as <c>/metrics</c>. It is required.</param>
/// <param name="LocalPathPort">
/// The port at which the service itself serves the path. Without it, the proxy's <c>LocalServicePort</c> is used.
/// </param>
/// <param name="Protocol">The protocol of the path: <c>http</c>, or <c>http2</c>, which gRPC needs. Default: <c>http</c>.</param>
/// <param name="ParsedFromCheck">
/// Marks a path that the agent derived from a health check because of <c>Expose.Checks</c>. Leave it out of a registration.
/// </param>
public sealed record ExposePath(
    [Field(1)] int ListenerPort, [Field(2)] string Path, [Field(3)] int LocalPathPort, [Field(4)] string Protocol,
    [Field(5, FieldStyle.OneWord)] bool ParsedFromCheck);

/// <summary>TransparentProxy block.</summary>
/// <param name="OutboundListenerPort">
/// The port at which the sidecar accepts the service's redirected outgoing connections. It must be the port that the redirection rules lead
/// to. Default: <c>15001</c>.
/// </param>
/// <param name="DialedDirectly">
/// Lets callers in transparent mode reach a single instance at its own IP address, and not only the service at its virtual address.
/// </param>
[Record(GoType = "TransparentProxyConfig"), Field(FieldStyle.OneWord)]
public sealed record TransparentProxy([Field(1)] int OutboundListenerPort, [Field(2)] bool DialedDirectly);

/// <summary>AccessLogs block.</summary>
/// <param name="Enabled">Turns the access log on. It gets one line for each HTTP request or TCP connection.</param>
/// <param name="DisableListenerLogs">Leaves out the lines for connections that a listener closes because they match no service.</param>
/// <param name="Type">
/// Where the lines go: <c>stdout</c>, <c>stderr</c> or <c>file</c>. <c>file</c> requires <c>Path</c>. Default: <c>stdout</c>.
/// </param>
/// <param name="Path">
/// The log file, used only if <c>Type</c> is <c>file</c>. For a proxy that runs inside the agent, it must be below a directory of
/// <c>connect.proxy_paths</c>.
/// </param>
/// <param name="JsonFormat">
/// The format of a line, as a string with a JSON object whose values contain Envoy's variables, such as
/// <c>{"status":"%RESPONSE_CODE%"}</c>. Without it and <c>TextFormat</c>, lines have a default JSON format.
/// </param>
/// <param name="TextFormat">
/// The format of a line, as text with Envoy's variables, such as <c>%START_TIME% %RESPONSE_CODE%</c>. If it is set, <c>JSONFormat</c> is
/// ignored.
/// </param>
[Record(GoType = "AccessLogsConfig"), Field(FieldStyle.OneWord)]
public sealed record AccessLogs(
    [Field(1)] bool Enabled, [Field(2)] bool DisableListenerLogs, [Field(3)] string Type, [Field(4)] string Path,
    [Field(5, "JSONFormat")] string JsonFormat, [Field(6)] string TextFormat);

/// <summary>One Envoy extension.</summary>
/// <param name="Name">
/// The extension: <c>builtin/lua</c>, <c>builtin/wasm</c>, <c>builtin/ext-authz</c>, <c>builtin/otel-access-logging</c>,
/// <c>builtin/property-override</c> or <c>builtin/aws/lambda</c>.
/// </param>
/// <param name="Required">
/// Keeps traffic from passing without the extension. Envoy closes the listeners that a required <c>ext-authz</c>, <c>lua</c> or <c>wasm</c>
/// cannot be applied to, and a built-in sidecar with a required extension opens no listeners. Otherwise an extension that fails is skipped
/// with a warning.
/// </param>
/// <param name="ArgumentsJson">The extension's own settings, which the page [proxy settings](../proxy-config.md) lists.</param>
/// <param name="ConsulVersion">
/// Applies the extension only if the Consul version that the agent reports meets these constraints, such as <c>&gt;= 1.20, &lt; 3</c>.
/// </param>
/// <param name="EnvoyVersion">
/// Applies the extension only if the version of Envoy meets these constraints, such as <c>&gt;= 1.36</c>.
/// </param>
/// <remarks>The arguments are compact JSON; null if there are none.</remarks>
[Field(FieldStyle.Shown | FieldStyle.OneWord)]
public sealed record EnvoyExtension(
    [Field(1)] string Name, [Field(2)] bool Required, [Field(3, "Arguments", FieldStyle.Opaque)] string? ArgumentsJson,
    [Field(4)] string ConsulVersion, [Field(5)] string EnvoyVersion);
