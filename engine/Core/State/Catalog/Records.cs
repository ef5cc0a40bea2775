namespace Praetor.Core.State.Catalog;

/// <summary>Region and zone of a node or service. In all records, null means "not given".</summary>
public sealed record Locality(string Region, string Zone);

/// <summary>An address with a port, used in tagged addresses of services.</summary>
public sealed record ServiceAddress(string Address, int Port);

/// <summary>One of the named ports of a service. A list of them is never empty, and has one default.</summary>
public sealed record ServicePort(string Name, int Port, bool IsDefault)
{
    /// <summary>Returns the number of the default port; 0 without one.</summary>
    public static int DefaultOf(ServicePort[]? ports) => ports is null ? 0 : Array.Find(ports, static port => port.IsDefault)?.Port ?? 0;

    /// <summary>Finds a port by its name. Case counts only between names that differ in nothing else.</summary>
    public static ServicePort? Find(ServicePort[]? ports, ReadOnlySpan<char> name)
    {
        ServicePort? similar = null;
        foreach (ServicePort port in ports ?? [])
        {
            if (name.SequenceEqual(port.Name))
                return port;
            if (name.Equals(port.Name, StringComparison.OrdinalIgnoreCase))
                similar ??= port;
        }

        return similar;
    }
}

/// <summary>DNS weights of a service; 1/1 by default.</summary>
public sealed record ServiceWeights(int Passing, int Warning)
{
    /// <summary>1/1.</summary>
    public static readonly ServiceWeights Default = new(1, 1);
}

/// <summary>
/// A catalog node. Immutable. Maps are sorted by key (ordinal); null means "not given" and is shown as null.
/// </summary>
public sealed record NodeRecord
{
    /// <summary>UUID or empty.</summary>
    public string Id { get; init; } = "";
    /// <summary>Name as registered; lookups ignore case.</summary>
    public required string Name { get; init; }
    /// <summary>IP or host name.</summary>
    public string Address { get; init; } = "";
    /// <summary>Datacenter the node belongs to.</summary>
    public string Datacenter { get; init; } = "";
    /// <summary>lan, wan, lan_ipv4, ... to address.</summary>
    public IReadOnlyDictionary<string, string>? TaggedAddresses { get; init; }
    /// <summary>User metadata.</summary>
    public IReadOnlyDictionary<string, string>? Meta { get; init; }
    /// <summary>Region and zone.</summary>
    public Locality? Locality { get; init; }
    /// <summary>Time to live, 0 without a lease, or <see cref="Leases.Lease.WithServices"/>. Not encoded.</summary>
    public int LeaseMs { get; init; }
    /// <summary>The peer that it is imported from; empty in the local catalog. Not encoded.</summary>
    public string PeerName { get; init; } = "";
    /// <summary>Raft index of creation.</summary>
    public long CreateIndex { get; init; }
    /// <summary>Raft index of the last change.</summary>
    public long ModifyIndex { get; init; }
}

/// <summary>A service instance on a node. Immutable.</summary>
public sealed record ServiceRecord
{
    /// <summary>Name and id of the service that the servers themselves are. It is never a part of the mesh.</summary>
    public const string OfServers = "consul";

    /// <summary>Null, a locality alone, or <see cref="RareFields"/>.</summary>
    private readonly object? _rare;

    /// <summary>Node name as registered with the node.</summary>
    public string Node { get; init; } = "";
    /// <summary>"", connect-proxy, mesh-gateway, ...</summary>
    public string Kind { get; init; } = "";
    /// <summary>Instance id, unique on the node (case-insensitive).</summary>
    public string Id { get; init; } = "";
    /// <summary>Service name.</summary>
    public string Name { get; init; } = "";
    /// <summary>Tags in the given order; null if not given.</summary>
    public string[]? Tags { get; init; }
    /// <summary>Address of the instance; empty means the node's.</summary>
    public string Address { get; init; } = "";
    /// <summary>lan, wan, ... to address and port.</summary>
    public IReadOnlyDictionary<string, ServiceAddress>? TaggedAddresses { get; init; }
    /// <summary>User metadata.</summary>
    public IReadOnlyDictionary<string, string>? Meta { get; init; }
    /// <summary>Its port, or the default one of <see cref="Ports"/>; 0 if it has none.</summary>
    public int Port { get => GivenPort != 0 ? GivenPort : ServicePort.DefaultOf(Ports); init => GivenPort = value; }
    /// <summary>The port as it was set: 0 for a valid service with <see cref="Ports"/>.</summary>
    public int GivenPort { get; private init; }
    /// <summary>Named ports in the given order; null if it has none.</summary>
    public ServicePort[]? Ports { get => (_rare as RareFields)?.Ports; init => _rare = RareFields.Of(SocketPath, Locality, value); }
    /// <summary>Unix socket path or empty.</summary>
    public string SocketPath
    {
        get => (_rare as RareFields)?.SocketPath ?? "";
        init => _rare = RareFields.Of(value, Locality, Ports);
    }

    /// <summary>DNS weights.</summary>
    public ServiceWeights Weights { get; init; } = ServiceWeights.Default;
    /// <summary>True if anti-entropy keeps tags that were edited in the catalog.</summary>
    public bool EnableTagOverride { get; init; }
    /// <summary>Region and zone.</summary>
    public Locality? Locality
    {
        get => _rare as Locality ?? (_rare as RareFields)?.Locality;
        init => _rare = RareFields.Of(SocketPath, value, Ports);
    }

    /// <summary>Mesh proxy settings; null if none were given.</summary>
    public ServiceProxy? Proxy { get; init; }
    /// <summary>Connect.Native.</summary>
    public bool ConnectNative { get; init; }
    /// <summary>Time to live; 0 without a lease. Not encoded.</summary>
    public int LeaseMs { get; init; }
    /// <summary>The peer that it is imported from; empty in the local catalog. Not encoded.</summary>
    public string PeerName { get; init; } = "";
    /// <summary>Raft index of creation.</summary>
    public long CreateIndex { get; init; }
    /// <summary>Raft index of the last change.</summary>
    public long ModifyIndex { get; init; }

    /// <summary>The service that this instance is a mesh endpoint of, or null.</summary>
    public string? MeshDestination =>
        Kind == ServiceKinds.ConnectProxy ? Proxy is { DestinationServiceName.Length: > 0 } proxy ? proxy.DestinationServiceName : null
        : ConnectNative ? Name
        : null;

    /// <summary>True if it has named ports or calls one. To store it needs <see cref="FeatureLevel.Consul2"/>.</summary>
    public bool UsesNamedPorts => Ports is not null || Proxy is { LocalServicePorts: not null } or { NamesUpstreamPorts: true };

    /// <summary>Adds the ports to a stored service, which has its default port in <see cref="Port"/> for older releases.</summary>
    public ServiceRecord WithPorts(ServicePort[]? ports) =>
        ports is null ? this : this with { Ports = ports, Port = Port == ServicePort.DefaultOf(ports) ? 0 : Port };

    /// <summary>Fields that most services lack share one reference.</summary>
    private sealed record RareFields(string SocketPath, Locality? Locality, ServicePort[]? Ports)
    {
        public static object? Of(string socketPath, Locality? locality, ServicePort[]? ports) =>
            socketPath.Length == 0 && ports is null ? locality : new RareFields(socketPath, locality, ports);
    }
}

/// <summary>The Proxy block of a service. Opaque JSON values are kept as compact UTF-8 JSON text; null = not given.</summary>
public sealed record ServiceProxy
{
    /// <summary>The service that this proxy represents.</summary>
    public string DestinationServiceName { get; init; } = "";
    /// <summary>The instance that this proxy represents.</summary>
    public string DestinationServiceId { get; init; } = "";
    /// <summary>Local application address.</summary>
    public string LocalServiceAddress { get; init; } = "";
    /// <summary>Local application port. Unless it is set, the default one of <see cref="LocalServicePorts"/>.</summary>
    public int LocalServicePort { get => field != 0 ? field : ServicePort.DefaultOf(LocalServicePorts); init; }
    /// <summary>The ports of the application that callers may name; null if there are none.</summary>
    public ServicePort[]? LocalServicePorts { get; init; }
    /// <summary>Local application socket.</summary>
    public string LocalServiceSocketPath { get; init; } = "";
    /// <summary>"", transparent or direct.</summary>
    public string Mode { get; init; } = "";
    /// <summary>Opaque Config object as compact JSON.</summary>
    public string? ConfigJson { get; init; }
    /// <summary>Upstreams.</summary>
    public ServiceUpstream[]? Upstreams { get; init; }
    /// <summary>MeshGateway.Mode.</summary>
    public string MeshGatewayMode { get; init; } = "";
    /// <summary>Expose.Checks.</summary>
    public bool ExposeChecks { get; init; }
    /// <summary>Expose.Paths.</summary>
    public ExposePath[]? ExposePaths { get; init; }
    /// <summary>TransparentProxy block.</summary>
    public TransparentProxy? TransparentProxy { get; init; }
    /// <summary>AccessLogs block.</summary>
    public AccessLogs? AccessLogs { get; init; }
    /// <summary>EnvoyExtensions.</summary>
    public EnvoyExtension[]? EnvoyExtensions { get; init; }
    /// <summary>Connect.PeerMeta, which only proxies of peers have.</summary>
    public PeerMeta? PeerMeta { get; init; }

    internal bool NamesUpstreamPorts => Array.Exists(Upstreams ?? [], static upstream => upstream.DestinationPort.Length > 0);
}

/// <summary>How a service of a peer is called through that peer's mesh gateways (mesh 10).</summary>
/// <param name="Sni">The name in the TLS hello.</param>
/// <param name="SpiffeIds">The identities that may answer.</param>
/// <param name="Protocol">tcp, http, http2 or grpc.</param>
public sealed record PeerMeta(string Sni, IReadOnlyList<string> SpiffeIds, string Protocol)
{
    /// <summary>Compares the content.</summary>
    public bool Equals(PeerMeta? other) => other is not null && Sni == other.Sni && Protocol == other.Protocol && SpiffeIds.SequenceEqual(other.SpiffeIds);

    /// <inheritdoc/>
    public override int GetHashCode() => Sni.GetHashCode(StringComparison.Ordinal);
}

/// <summary>One upstream of a proxy.</summary>
public sealed record ServiceUpstream
{
    /// <summary>service or prepared_query; empty = service.</summary>
    public string DestinationType { get; init; } = "";
    /// <summary>Namespace.</summary>
    public string DestinationNamespace { get; init; } = "";
    /// <summary>Partition.</summary>
    public string DestinationPartition { get; init; } = "";
    /// <summary>Peer.</summary>
    public string DestinationPeer { get; init; } = "";
    /// <summary>Name of the destination.</summary>
    public string DestinationName { get; init; } = "";
    /// <summary>Name of the destination's port; empty for its default.</summary>
    public string DestinationPort { get; init; } = "";
    /// <summary>Datacenter.</summary>
    public string Datacenter { get; init; } = "";
    /// <summary>Local bind address.</summary>
    public string LocalBindAddress { get; init; } = "";
    /// <summary>Local bind port.</summary>
    public int LocalBindPort { get; init; }
    /// <summary>Local bind socket.</summary>
    public string LocalBindSocketPath { get; init; } = "";
    /// <summary>Mode of that socket.</summary>
    public string LocalBindSocketMode { get; init; } = "";
    /// <summary>Opaque Config object as compact JSON.</summary>
    public string? ConfigJson { get; init; }
    /// <summary>MeshGateway.Mode.</summary>
    public string MeshGatewayMode { get; init; } = "";
    /// <summary>True if only config entries name it. Not stored.</summary>
    public bool IsCentral { get; init; }
}

/// <summary>One exposed path of a proxy.</summary>
public sealed record ExposePath(int ListenerPort, string Path, int LocalPathPort, string Protocol, bool ParsedFromCheck);

/// <summary>TransparentProxy block.</summary>
public sealed record TransparentProxy(int OutboundListenerPort, bool DialedDirectly);

/// <summary>AccessLogs block.</summary>
public sealed record AccessLogs(bool Enabled, bool DisableListenerLogs, string Type, string Path, string JsonFormat, string TextFormat);

/// <summary>One Envoy extension.</summary>
public sealed record EnvoyExtension(string Name, bool Required, string? ArgumentsJson, string ConsulVersion, string EnvoyVersion);

/// <summary>Check states with a meaning. Stored checks may have any other text.</summary>
public static class CheckStatus
{
    /// <summary>passing</summary>
    public const string Passing = "passing";
    /// <summary>warning</summary>
    public const string Warning = "warning";
    /// <summary>critical</summary>
    public const string Critical = "critical";
    /// <summary>maintenance (aggregated only)</summary>
    public const string Maintenance = "maintenance";

    /// <summary>True if a status is worse than another one.</summary>
    public static bool IsWorse(string status, string than) => status == Critical ? than != Critical : status == Warning && than == Passing;
}

/// <summary>A health check of a node or of a service instance. Immutable.</summary>
public sealed record CheckRecord
{
    /// <summary>Id of the check that means maintenance of the node.</summary>
    public const string NodeMaintenance = "_node_maintenance";

    /// <summary>Begins the ids of the checks that mean maintenance of a service.</summary>
    public const string ServiceMaintenance = "_service_maintenance:";

    /// <summary>Node name.</summary>
    public string Node { get; init; } = "";
    /// <summary>Check id, unique on the node (case-insensitive).</summary>
    public string CheckId { get; init; } = "";
    /// <summary>Display name.</summary>
    public string Name { get; init; } = "";
    /// <summary>See <see cref="CheckStatus"/>.</summary>
    public string Status { get; init; } = "";
    /// <summary>Notes.</summary>
    public string Notes { get; init; } = "";
    /// <summary>Last output.</summary>
    public string Output { get; init; } = "";
    /// <summary>Instance the check belongs to; empty for a node check.</summary>
    public string ServiceId { get; init; } = "";
    /// <summary>Copied from the service when the check is written.</summary>
    public string ServiceName { get; init; } = "";
    /// <summary>Copied from the service when the check is written.</summary>
    public string[]? ServiceTags { get; init; }
    /// <summary>http, ttl, tcp, ...</summary>
    public string Type { get; init; } = "";
    /// <summary>Interval as text ("10s") or empty.</summary>
    public string Interval { get; init; } = "";
    /// <summary>Timeout as text or empty.</summary>
    public string Timeout { get; init; } = "";
    /// <summary>Port a proxy exposes the check on.</summary>
    public int ExposedPort { get; init; }
    /// <summary>Definition given to catalog register; null = {}.</summary>
    public CheckDefinitionRecord? Definition { get; init; }
    /// <summary>The peer that it is imported from; empty in the local catalog. Not encoded.</summary>
    public string PeerName { get; init; } = "";
    /// <summary>Raft index of creation.</summary>
    public long CreateIndex { get; init; }
    /// <summary>Raft index of the last change.</summary>
    public long ModifyIndex { get; init; }

    /// <summary>True for the check that puts a node or service into maintenance.</summary>
    public bool IsMaintenance => CheckId == NodeMaintenance || CheckId.StartsWith(ServiceMaintenance, StringComparison.Ordinal);
}

/// <summary>The Definition object of a catalog check. Durations are in nanoseconds.</summary>
public sealed record CheckDefinitionRecord
{
    /// <summary>Nanoseconds.</summary>
    public long IntervalNs { get; init; }
    /// <summary>Bytes.</summary>
    public int OutputMaxSize { get; init; }
    /// <summary>Nanoseconds.</summary>
    public long TimeoutNs { get; init; }
    /// <summary>Nanoseconds.</summary>
    public long DeregisterCriticalServiceAfterNs { get; init; }
    /// <summary>URL.</summary>
    public string Http { get; init; } = "";
    /// <summary>Name to verify.</summary>
    public string TlsServerName { get; init; } = "";
    /// <summary>Skip verification.</summary>
    public bool TlsSkipVerify { get; init; }
    /// <summary>HTTP headers.</summary>
    public IReadOnlyDictionary<string, string[]>? Header { get; init; }
    /// <summary>HTTP method.</summary>
    public string Method { get; init; } = "";
    /// <summary>HTTP body.</summary>
    public string Body { get; init; } = "";
    /// <summary>No redirects.</summary>
    public bool DisableRedirects { get; init; }
    /// <summary>host:port.</summary>
    public string Tcp { get; init; } = "";
    /// <summary>TLS over TCP.</summary>
    public bool TcpUseTls { get; init; }
    /// <summary>host:port.</summary>
    public string Udp { get; init; } = "";
    /// <summary>host:port.</summary>
    public string H2Ping { get; init; } = "";
    /// <summary>Windows service.</summary>
    public string OsService { get; init; } = "";
    /// <summary>TLS for H2PING.</summary>
    public bool H2PingUseTls { get; init; }
    /// <summary>Command line.</summary>
    public string[]? ScriptArgs { get; init; }
    /// <summary>Container.</summary>
    public string DockerContainerId { get; init; } = "";
    /// <summary>Shell in the container.</summary>
    public string Shell { get; init; } = "";
    /// <summary>host:port[/service].</summary>
    public string Grpc { get; init; } = "";
    /// <summary>TLS for gRPC.</summary>
    public bool GrpcUseTls { get; init; }
    /// <summary>Node aliased.</summary>
    public string AliasNode { get; init; } = "";
    /// <summary>Service aliased.</summary>
    public string AliasService { get; init; } = "";
    /// <summary>Session name bound to a check of type session.</summary>
    public string SessionName { get; init; } = "";
    /// <summary>Nanoseconds.</summary>
    public long TtlNs { get; init; }
}
