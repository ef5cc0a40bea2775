using Praetor.Core.Codec;
using Praetor.Core.Mesh.Chains;
using Praetor.Core.Mesh.Entries;
using Praetor.Core.Mesh.Plans.Sets;

namespace Praetor.Core.Mesh.Plans;

/// <summary>A group of instances that a proxy connects to. Exactly one of endpoints, members, query and original destination applies.</summary>
/// <param name="Name">Unique within the plan.</param>
public sealed record PlanCluster([Field(FieldStyle.Shown)] string Name)
{
    /// <summary>Begins the name of each member of a failover.</summary>
    public const string MemberPrefix = "failover-target~";

    /// <summary>Begins the name of a cluster whose instances are dialed directly, by their own addresses.</summary>
    public const string DirectPrefix = "passthrough~";

    /// <summary>The cluster of a transparent sidecar for calls that leave the mesh.</summary>
    public const string Passthrough = "original-destination";

    /// <summary>Takes the place of a <see cref="SourceAddress"/> that is unknown, or of the other family.</summary>
    public const string OtherLoopback = "127.0.0.6";

    /// <summary>tcp, http, http2 or grpc.</summary>
    [Field(FieldStyle.Shown)] public string Protocol { get; init; } = "tcp";

    /// <summary>Time to connect, TLS included, in nanoseconds.</summary>
    public long ConnectTimeoutNs { get; init; }

    /// <summary>Names of other clusters: the first one with a healthy instance is used.</summary>
    public IReadOnlyList<string> Members { get; init; } = [];

    /// <summary>For a local service: the address that is tried, with the same port, if its endpoint fails (mesh 6.1). Optional.</summary>
    public string SecondAddress { get; init; } = "";

    /// <summary>For a service on loopback: the address from which it is called, so that no caller is localhost. Optional.</summary>
    public string SourceAddress { get; init; } = "";

    /// <summary>Name of the prepared query that finds the instances. Optional.</summary>
    public string Query { get; init; } = "";

    /// <summary>Set if the instances, or the query, are in another datacenter. The proxy's feed asks there. Optional.</summary>
    public PlanRemote? Remote { get; init; }

    /// <summary>True if connections go to their original destination.</summary>
    [Field("OriginalDestination")] public bool IsOriginalDestination { get; init; }

    /// <summary>TLS of the connections. Null: plain.</summary>
    [Field("TLS")] public PlanClientTls? Tls { get; init; }

    /// <summary>How requests are divided among the instances. Optional.</summary>
    public LoadBalancer? LoadBalancer { get; init; }

    /// <summary>Limits. Optional.</summary>
    public UpstreamLimits? Limits { get; init; }

    /// <summary>How instances are taken out of use after errors. Null: the default.</summary>
    public PassiveHealthCheck? PassiveHealthCheck { get; init; }

    /// <summary>After this time a pooled connection gets no further request; 0 for no limit.</summary>
    public long MaxConnectionAgeNs { get; init; }

    /// <summary>For a member of a failover in a peer whose stream is lost: since when, in milliseconds since 1970. Otherwise 0.</summary>
    public long PeerLostAtMs { get; init; }

    /// <summary>
    /// Set by the proxy's supply if it has never had the instances. That is not the same as having none. A member of a failover may still
    /// have the mesh gateways that lead to them.
    /// </summary>
    [Field("Unknown")] public bool IsUnknown { get; init; }

    /// <summary>Set by the proxy's supply for a member of a failover whose datacenter or peer is lost.</summary>
    [Field("Lost")] public bool IsLost { get; init; }

    /// <summary>Set beside <see cref="IsLost"/> while that place answers again, so that its instances are current.</summary>
    [Field("Returning")] public bool IsReturning { get; init; }

    /// <summary>Set by the proxy's supply if the endpoints are mesh gateways, and no last known instance behind them is healthy.</summary>
    [Field("Down")] public bool IsDown { get; init; }

    /// <summary>The instances, in the order of the catalog.</summary>
    public IReadOnlyList<PlanEndpoint> Endpoints { get; init; } = [];

    /// <summary>True if the servers of this datacenter cannot plan its endpoints, so that the proxy's supply fills them in.</summary>
    public bool IsFar => Query.Length > 0 || Remote is not null;

    public bool IsFailoverMember => Name.StartsWith(MemberPrefix, StringComparison.Ordinal);

    /// <summary>Set by planners in place of <see cref="Endpoints"/>, if these follow the catalog. Finished plans have none.</summary>
    internal EndpointSource? Source { get; init; }

    internal static PlanCluster ToOriginalDestination(string name) =>
        new(name) { IsOriginalDestination = true, ConnectTimeoutNs = DiscoveryChain.DefaultConnectTimeoutNs };
}

/// <summary>Instances in another datacenter (dataplane 5.6).</summary>
/// <param name="Datacenter">The datacenter.</param>
/// <param name="Service">The service; empty for a prepared query.</param>
/// <param name="Subset">Selects among its instances. Optional.</param>
/// <param name="GatewayMode">local: through the planned endpoints; remote: through the mesh gateways there; otherwise directly.</param>
public sealed record PlanRemote([Field(FieldStyle.Shown)] string Datacenter, string Service, ResolverSubset? Subset, string GatewayMode);

/// <summary>TLS of opened connections.</summary>
/// <param name="ServerName">Server name to send.</param>
/// <param name="Certificate">Name of the proxy's own certificate, as in <see cref="PlanServerTls"/>; empty for none.</param>
/// <param name="Identities">SPIFFE ids of which the server must have one; empty if the server is outside the mesh.</param>
public sealed record PlanClientTls(string ServerName, string Certificate, IReadOnlyList<string> Identities)
{
    /// <summary>The peer whose roots count in place of the local ones. Optional.</summary>
    public string Peer { get; init; } = "";

    /// <summary>File with the roots of a server outside the mesh. Optional.</summary>
    public string RootsFile { get; init; } = "";

    /// <summary>File with the certificate for a server outside the mesh. Optional.</summary>
    public string CertificateFile { get; init; } = "";

    /// <summary>File with the key of that certificate. Optional.</summary>
    public string KeyFile { get; init; } = "";

    /// <summary>Versions and cipher suites. Optional.</summary>
    public TlsSettings? Versions { get; init; }
}

/// <summary>An instance.</summary>
/// <param name="Address">IP address or host name; if the port is 0, the path of a Unix socket, or a route of pods.</param>
/// <param name="Port">Port.</param>
/// <param name="IsHealthy">False if it gets no traffic.</param>
/// <param name="Weight">1 to 128.</param>
public sealed record PlanEndpoint(
    [Field(FieldStyle.Shown)] string Address,
    int Port,
    [Field("Healthy", FieldStyle.Shown)] bool IsHealthy,
    [Field(FieldStyle.Shown)] int Weight);
