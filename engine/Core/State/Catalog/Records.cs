using Praetor.Core.Codec;

namespace Praetor.Core.State.Catalog;

/// <summary>Region and zone of a node or service. In all records, null means "not given".</summary>
[Field(FieldStyle.Shown)]
public sealed record Locality([Field(1)] string Region, [Field(2)] string Zone);

/// <summary>An address with a port, used in tagged addresses of services.</summary>
[Field(FieldStyle.Shown)]
public sealed record ServiceAddress([Field(1)] string Address, [Field(2)] int Port);

/// <summary>One of the named ports of a service. A list of them is never empty, and has one default.</summary>
[Record(GoList = "ServicePorts"), Field(FieldStyle.Shown)]
public sealed record ServicePort(string Name, int Port, [Field("Default")] bool IsDefault)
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
[Record(GoType = "Weights"), Field(FieldStyle.Shown)]
public sealed record ServiceWeights([Field(1)] int Passing, [Field(2)] int Warning)
{
    /// <summary>1/1.</summary>
    public static readonly ServiceWeights Default = new(1, 1);
}

/// <summary>
/// A catalog node. Immutable. Maps are sorted by key (ordinal); null means "not given" and is shown as null.
/// </summary>
[Record(Version = 1, GoType = "Node"), Field(FieldStyle.OneWord)]
public sealed record NodeRecord
{
    /// <summary>UUID or empty.</summary>
    [Field(1, "ID", FieldStyle.Shown)] public string Id { get; init; } = "";
    /// <summary>Name as registered; lookups ignore case.</summary>
    [Field(2, "Node", FieldStyle.Shown)] public required string Name { get; init; }
    /// <summary>IP or host name.</summary>
    [Field(3, FieldStyle.Shown)] public string Address { get; init; } = "";
    /// <summary>Datacenter the node belongs to.</summary>
    [Field(4, FieldStyle.Shown)] public string Datacenter { get; init; } = "";
    /// <summary>The peer that it is imported from; empty in the local catalog.</summary>
    [Field(FieldStyle.Unstored)] public string PeerName { get; init; } = "";
    /// <summary>lan, wan, lan_ipv4, ... to address.</summary>
    [Field(5, FieldStyle.Shown)] public IReadOnlyDictionary<string, string>? TaggedAddresses { get; init; }
    /// <summary>User metadata.</summary>
    [Field(6, FieldStyle.Shown)] public IReadOnlyDictionary<string, string>? Meta { get; init; }
    /// <summary>Region and zone.</summary>
    [Field(7)] public Locality? Locality { get; init; }
    /// <summary>Time to live, 0 without a lease, or <see cref="Leases.Lease.WithServices"/>.</summary>
    [Field(FieldStyle.ByHand)] public int LeaseMs { get; init; }
    /// <summary>Raft index of creation.</summary>
    [Field(8, FieldStyle.Index | FieldStyle.FromServers)] public long CreateIndex { get; init; }
    /// <summary>Raft index of the last change.</summary>
    [Field(9, FieldStyle.Index)] public long ModifyIndex { get; init; }
}

/// <summary>A service instance on a node. Immutable.</summary>
[Record(Version = 1, GoType = "NodeService", HasAddedFields = true), Field(FieldStyle.OneWord)]
public sealed record ServiceRecord
{
    /// <summary>Name and id of the service that the servers themselves are. It is never a part of the mesh.</summary>
    public const string OfServers = "consul";

    /// <summary>Null, a locality alone, or <see cref="RareFields"/>.</summary>
    private readonly object? _rare;

    /// <summary>Node name as registered with the node.</summary>
    [Field(1)] public string Node { get; init; } = "";
    /// <summary>"", connect-proxy, mesh-gateway, ...</summary>
    [Field(2)] public string Kind { get; init; } = "";
    /// <summary>Instance id, unique on the node (case-insensitive).</summary>
    [Field(3, "ID", FieldStyle.Shown)] public string Id { get; init; } = "";
    /// <summary>Service name.</summary>
    [Field(4, "Service", FieldStyle.Shown)] public string Name { get; init; } = "";
    /// <summary>Tags in the given order; null if not given.</summary>
    [Field(5, FieldStyle.Shown)] public string[]? Tags { get; init; }
    /// <summary>Address of the instance; empty means the node's.</summary>
    [Field(6, FieldStyle.Shown)] public string Address { get; init; } = "";
    /// <summary>lan, wan, ... to address and port.</summary>
    [Field(7)] public IReadOnlyDictionary<string, ServiceAddress>? TaggedAddresses { get; init; }
    /// <summary>User metadata.</summary>
    [Field(8, FieldStyle.Shown)] public IReadOnlyDictionary<string, string>? Meta { get; init; }
    /// <summary>Its port, or the default one of <see cref="Ports"/>; 0 if it has none.</summary>
    [Field(9)] public int Port { get => GivenPort != 0 ? GivenPort : ServicePort.DefaultOf(Ports); init => GivenPort = value; }
    /// <summary>The port as it was set: 0 for a valid service with <see cref="Ports"/>.</summary>
    [Field(FieldStyle.ByHand)] public int GivenPort { get; private init; }
    /// <summary>Named ports in the given order; null if it has none.</summary>
    [Field(FieldStyle.Unstored)]
    public ServicePort[]? Ports { get => (_rare as RareFields)?.Ports; init => _rare = RareFields.Of(SocketPath, Locality, value); }
    /// <summary>Unix socket path or empty.</summary>
    [Field(10)]
    public string SocketPath
    {
        get => (_rare as RareFields)?.SocketPath ?? "";
        init => _rare = RareFields.Of(value, Locality, Ports);
    }

    /// <summary>DNS weights.</summary>
    [Field(11, FieldStyle.Shown)] public ServiceWeights Weights { get; init; } = ServiceWeights.Default;
    /// <summary>True if anti-entropy keeps tags that were edited in the catalog.</summary>
    [Field(12, FieldStyle.Shown)] public bool EnableTagOverride { get; init; }
    /// <summary>Region and zone.</summary>
    [Field(13)]
    public Locality? Locality
    {
        get => _rare as Locality ?? (_rare as RareFields)?.Locality;
        init => _rare = RareFields.Of(SocketPath, value, Ports);
    }

    /// <summary>Mesh proxy settings; null if none were given.</summary>
    [Field(14, FieldStyle.Shown)] public ServiceProxy? Proxy { get; init; }
    /// <summary>Connect.Native.</summary>
    [Field(15, "Connect.Native")] public bool ConnectNative { get; init; }
    /// <summary>Time to live; 0 without a lease.</summary>
    [Field(FieldStyle.ByHand)] public int LeaseMs { get; init; }
    /// <summary>The peer that it is imported from; empty in the local catalog.</summary>
    [Field(FieldStyle.Unstored | FieldStyle.Shown)] public string PeerName { get; init; } = "";
    /// <summary>Raft index of creation.</summary>
    [Field(16, FieldStyle.Index | FieldStyle.FromServers)] public long CreateIndex { get; init; }
    /// <summary>Raft index of the last change.</summary>
    [Field(17, FieldStyle.Index)] public long ModifyIndex { get; init; }

    /// <summary>The service that this instance is a mesh endpoint of, or null.</summary>
    public string? MeshDestination =>
        Kind == ServiceKinds.ConnectProxy ? Proxy is { DestinationServiceName.Length: > 0 } proxy ? proxy.DestinationServiceName : null
        : ConnectNative ? Name
        : null;

    /// <summary>True if it has named ports or calls one. To store it needs <see cref="FeatureLevel.Consul2"/>.</summary>
    public bool UsesNamedPorts => Ports is not null || Proxy is { LocalServicePorts: not null } or { NamesUpstreamPorts: true };

    /// <summary>The feature level that all servers must support before it is stored; 0 if it needs none.</summary>
    public int Level => Math.Max(UsesNamedPorts ? FeatureLevel.Consul2 : 0, AddedServiceFields.Declared.LevelOf(this));

    /// <summary>The fields that are declared with a level.</summary>
    public static IReadOnlyList<AddedField<ServiceRecord>> AddedFields => AddedServiceFields.Declared.All;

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
[Record(GoType = "ConnectProxyConfig")]
public sealed record ServiceProxy
{
    /// <summary>TransparentProxy block.</summary>
    [Field(12)] public TransparentProxy? TransparentProxy { get; init; }
    /// <summary>AccessLogs block.</summary>
    [Field(13)] public AccessLogs? AccessLogs { get; init; }
    /// <summary>EnvoyExtensions.</summary>
    [Field(14, FieldStyle.OneWord)] public EnvoyExtension[]? EnvoyExtensions { get; init; }
    /// <summary>The service that this proxy represents.</summary>
    [Field(1)] public string DestinationServiceName { get; init; } = "";
    /// <summary>The instance that this proxy represents.</summary>
    [Field(2, "DestinationServiceID")] public string DestinationServiceId { get; init; } = "";
    /// <summary>Local application address.</summary>
    [Field(3)] public string LocalServiceAddress { get; init; } = "";
    /// <summary>Local application port. Unless it is set, the default one of <see cref="LocalServicePorts"/>.</summary>
    [Field(4)] public int LocalServicePort { get => field != 0 ? field : ServicePort.DefaultOf(LocalServicePorts); init; }
    /// <summary>The ports of the application that callers may name; null if there are none.</summary>
    [Field(FieldStyle.Unstored)] public ServicePort[]? LocalServicePorts { get; init; }
    /// <summary>Local application socket.</summary>
    [Field(5)] public string LocalServiceSocketPath { get; init; } = "";
    /// <summary>"", transparent or direct.</summary>
    [Field(6, FieldStyle.Shown)] public string Mode { get; init; } = "";
    /// <summary>Opaque Config object as compact JSON.</summary>
    [Field(7, "Config", FieldStyle.Opaque)] public string? ConfigJson { get; init; }
    /// <summary>Upstreams.</summary>
    [Field(8)] public ServiceUpstream[]? Upstreams { get; init; }
    /// <summary>MeshGateway.Mode.</summary>
    [Field(9, "MeshGateway.Mode")] public string MeshGatewayMode { get; init; } = "";
    /// <summary>Expose.Checks.</summary>
    [Field(10, "Expose.Checks")] public bool ExposeChecks { get; init; }
    /// <summary>Expose.Paths.</summary>
    [Field(11, "Expose.Paths")] public ExposePath[]? ExposePaths { get; init; }
    /// <summary>Connect.PeerMeta, which only proxies of peers have.</summary>
    [Field(FieldStyle.ByHand)] public PeerMeta? PeerMeta { get; init; }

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
[Record(GoType = "Upstream", GoList = "Upstreams")]
public sealed record ServiceUpstream
{
    /// <summary>service or prepared_query; empty = service.</summary>
    [Field(1, FieldStyle.Shown)] public string DestinationType { get; init; } = "";
    /// <summary>Namespace.</summary>
    [Field(2)] public string DestinationNamespace { get; init; } = "";
    /// <summary>Partition.</summary>
    [Field(3)] public string DestinationPartition { get; init; } = "";
    /// <summary>Peer.</summary>
    [Field(4)] public string DestinationPeer { get; init; } = "";
    /// <summary>Name of the destination.</summary>
    [Field(5, FieldStyle.Shown)] public string DestinationName { get; init; } = "";
    /// <summary>Name of the destination's port; empty for its default.</summary>
    [Field(FieldStyle.Unstored)] public string DestinationPort { get; init; } = "";
    /// <summary>Datacenter.</summary>
    [Field(6, FieldStyle.Shown)] public string Datacenter { get; init; } = "";
    /// <summary>Local bind address.</summary>
    [Field(7)] public string LocalBindAddress { get; init; } = "";
    /// <summary>Local bind port.</summary>
    [Field(8)] public int LocalBindPort { get; init; }
    /// <summary>Local bind socket.</summary>
    [Field(9)] public string LocalBindSocketPath { get; init; } = "";
    /// <summary>Mode of that socket.</summary>
    [Field(10)] public string LocalBindSocketMode { get; init; } = "";
    /// <summary>Opaque Config object as compact JSON.</summary>
    [Field(11, "Config", FieldStyle.Opaque)] public string? ConfigJson { get; init; }
    /// <summary>MeshGateway.Mode.</summary>
    [Field(12, "MeshGateway.Mode")] public string MeshGatewayMode { get; init; } = "";
    /// <summary>True if only config entries name it.</summary>
    [Field(FieldStyle.ByHand)] public bool IsCentral { get; init; }
}

/// <summary>One exposed path of a proxy.</summary>
public sealed record ExposePath(
    [Field(1)] int ListenerPort, [Field(2)] string Path, [Field(3)] int LocalPathPort, [Field(4)] string Protocol,
    [Field(5, FieldStyle.OneWord)] bool ParsedFromCheck);

/// <summary>TransparentProxy block.</summary>
[Record(GoType = "TransparentProxyConfig"), Field(FieldStyle.OneWord)]
public sealed record TransparentProxy([Field(1)] int OutboundListenerPort, [Field(2)] bool DialedDirectly);

/// <summary>AccessLogs block.</summary>
[Record(GoType = "AccessLogsConfig"), Field(FieldStyle.OneWord)]
public sealed record AccessLogs(
    [Field(1)] bool Enabled, [Field(2)] bool DisableListenerLogs, [Field(3)] string Type, [Field(4)] string Path,
    [Field(5, "JSONFormat")] string JsonFormat, [Field(6)] string TextFormat);

/// <summary>One Envoy extension.</summary>
[Field(FieldStyle.Shown | FieldStyle.OneWord)]
public sealed record EnvoyExtension(
    [Field(1)] string Name, [Field(2)] bool Required, [Field(3, "Arguments", FieldStyle.Opaque)] string? ArgumentsJson,
    [Field(4)] string ConsulVersion, [Field(5)] string EnvoyVersion);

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
[Record(Version = 1, GoType = "HealthCheck"), Field(FieldStyle.OneWord)]
public sealed record CheckRecord
{
    /// <summary>Id of the check that means maintenance of the node.</summary>
    public const string NodeMaintenance = "_node_maintenance";

    /// <summary>Begins the ids of the checks that mean maintenance of a service.</summary>
    public const string ServiceMaintenance = "_service_maintenance:";

    /// <summary>Node name.</summary>
    [Field(1, FieldStyle.Shown)] public string Node { get; init; } = "";
    /// <summary>Check id, unique on the node (case-insensitive).</summary>
    [Field(2, "CheckID", FieldStyle.Shown)] public string CheckId { get; init; } = "";
    /// <summary>Display name.</summary>
    [Field(3, FieldStyle.Shown)] public string Name { get; init; } = "";
    /// <summary>See <see cref="CheckStatus"/>.</summary>
    [Field(4, FieldStyle.Shown)] public string Status { get; init; } = "";
    /// <summary>Notes.</summary>
    [Field(5, FieldStyle.Shown)] public string Notes { get; init; } = "";
    /// <summary>Last output.</summary>
    [Field(6, FieldStyle.Shown)] public string Output { get; init; } = "";
    /// <summary>Instance the check belongs to; empty for a node check.</summary>
    [Field(7, "ServiceID", FieldStyle.Shown)] public string ServiceId { get; init; } = "";
    /// <summary>Copied from the service when the check is written.</summary>
    [Field(8, FieldStyle.Shown)] public string ServiceName { get; init; } = "";
    /// <summary>Copied from the service when the check is written.</summary>
    [Field(9, FieldStyle.Shown)] public string[]? ServiceTags { get; init; }
    /// <summary>http, ttl, tcp, ...</summary>
    [Field(10, FieldStyle.Shown)] public string Type { get; init; } = "";
    /// <summary>Interval as text ("10s") or empty.</summary>
    [Field(11, FieldStyle.Shown)] public string Interval { get; init; } = "";
    /// <summary>Timeout as text or empty.</summary>
    [Field(12, FieldStyle.Shown)] public string Timeout { get; init; } = "";
    /// <summary>Port a proxy exposes the check on.</summary>
    [Field(13, FieldStyle.Shown)] public int ExposedPort { get; init; }
    /// <summary>The peer that it is imported from; empty in the local catalog.</summary>
    [Field(FieldStyle.Unstored)] public string PeerName { get; init; } = "";
    /// <summary>Definition given to catalog register; null = {}.</summary>
    [Field(14, FieldStyle.Shown)] public CheckDefinitionRecord? Definition { get; init; }
    /// <summary>Raft index of creation.</summary>
    [Field(15, FieldStyle.Index | FieldStyle.FromServers)] public long CreateIndex { get; init; }
    /// <summary>Raft index of the last change.</summary>
    [Field(16, FieldStyle.Index)] public long ModifyIndex { get; init; }

    /// <summary>True for the check that puts a node or service into maintenance.</summary>
    public bool IsMaintenance => CheckId == NodeMaintenance || CheckId.StartsWith(ServiceMaintenance, StringComparison.Ordinal);
}

/// <summary>The Definition object of a catalog check. Durations are in nanoseconds.</summary>
[Record(GoType = "HealthCheckDefinition"), Field(FieldStyle.OneWord)]
public sealed record CheckDefinitionRecord
{
    /// <summary>Nanoseconds.</summary>
    [Field(1, FieldStyle.AsText)] public long IntervalNs { get; init; }
    /// <summary>Bytes.</summary>
    [Field(2)] public int OutputMaxSize { get; init; }
    /// <summary>Nanoseconds.</summary>
    [Field(3, FieldStyle.AsText)] public long TimeoutNs { get; init; }
    /// <summary>Nanoseconds.</summary>
    [Field(4, FieldStyle.AsText)] public long DeregisterCriticalServiceAfterNs { get; init; }
    /// <summary>URL.</summary>
    [Field(5, "HTTP")] public string Http { get; init; } = "";
    /// <summary>Name to verify.</summary>
    [Field(6, "TLSServerName")] public string TlsServerName { get; init; } = "";
    /// <summary>Skip verification.</summary>
    [Field(7, "TLSSkipVerify")] public bool TlsSkipVerify { get; init; }
    /// <summary>HTTP headers.</summary>
    [Field(8)] public IReadOnlyDictionary<string, string[]>? Header { get; init; }
    /// <summary>HTTP method.</summary>
    [Field(9)] public string Method { get; init; } = "";
    /// <summary>HTTP body.</summary>
    [Field(10)] public string Body { get; init; } = "";
    /// <summary>No redirects.</summary>
    [Field(11)] public bool DisableRedirects { get; init; }
    /// <summary>host:port.</summary>
    [Field(12, "TCP")] public string Tcp { get; init; } = "";
    /// <summary>TLS over TCP.</summary>
    [Field(13, "TCPUseTLS")] public bool TcpUseTls { get; init; }
    /// <summary>host:port.</summary>
    [Field(14, "UDP")] public string Udp { get; init; } = "";
    /// <summary>host:port.</summary>
    [Field(15, "H2PING")] public string H2Ping { get; init; } = "";
    /// <summary>Windows service.</summary>
    [Field(16, "OSService")] public string OsService { get; init; } = "";
    /// <summary>TLS for H2PING.</summary>
    [Field(17, "H2PingUseTLS")] public bool H2PingUseTls { get; init; }
    /// <summary>Command line.</summary>
    [Field(18)] public string[]? ScriptArgs { get; init; }
    /// <summary>Container.</summary>
    [Field(19, "DockerContainerID")] public string DockerContainerId { get; init; } = "";
    /// <summary>Shell in the container.</summary>
    [Field(20)] public string Shell { get; init; } = "";
    /// <summary>host:port[/service].</summary>
    [Field(21, "GRPC")] public string Grpc { get; init; } = "";
    /// <summary>TLS for gRPC.</summary>
    [Field(22, "GRPCUseTLS")] public bool GrpcUseTls { get; init; }
    /// <summary>Node aliased.</summary>
    [Field(23)] public string AliasNode { get; init; } = "";
    /// <summary>Service aliased.</summary>
    [Field(24)] public string AliasService { get; init; } = "";
    /// <summary>Session name bound to a check of type session.</summary>
    [Field(25)] public string SessionName { get; init; } = "";
    /// <summary>Nanoseconds.</summary>
    [Field(26, "TTL")] public long TtlNs { get; init; }
}
