using System.Security.Cryptography;
using Praetor.Core.Json;
using Praetor.Core.Mesh.Entries;
using Praetor.Core.Mesh.Fields;

namespace Praetor.Core.Mesh.Chains;

/// <summary>
/// How the calls to a service reach instances: a graph of routes, splits and resolvers that ends at targets (mesh 5). Immutable. The dictionaries are sorted by key.
/// Two chains are equal if clients see the same.
/// </summary>
public sealed class DiscoveryChain : IEquatable<DiscoveryChain>
{
    /// <summary>Time to connect if nothing else is set (mesh 5).</summary>
    internal const long DefaultConnectTimeoutNs = 5_000_000_000;

    /// <summary>The only namespace and the only partition.</summary>
    internal const string Default = "default";

    /// <summary>The service whose calls the chain describes.</summary>
    public required string Service { get; init; }

    /// <summary>The datacenter of the callers that the chain was compiled for.</summary>
    public required string Datacenter { get; init; }

    /// <summary>Identifies the overrides of the request that changed the chain. It is left out if none did.</summary>
    public string CustomizationHash { get; init; } = "";

    /// <summary>
    /// True if no router, splitter or resolver changes the way to the service, so that calls go straight to its own instances.
    /// </summary>
    public bool IsDefault { get; init; }

    /// <summary>The protocol of all services in the chain: <c>tcp</c>, <c>http</c>, <c>http2</c> or <c>grpc</c>.</summary>
    public required string Protocol { get; init; }

    /// <summary>The <c>Meta</c> of the service's <c>service-defaults</c> entry.</summary>
    /// <remarks>Null if there is none.</remarks>
    public IReadOnlyDictionary<string, string>? ServiceMeta { get; init; }

    /// <summary>
    /// The Envoy extensions of the service: first those of <c>proxy-defaults</c>, then those of its <c>service-defaults</c>.
    /// </summary>
    public IReadOnlyList<EnvoyExtensionSettings> EnvoyExtensions { get; init; } = [];

    /// <summary>The key in <c>Nodes</c> of the step at which every call begins.</summary>
    public required string StartNode { get; init; }

    /// <summary>The steps of the chain by key. Each is a router, a splitter or a resolver, and not a node of the catalog.</summary>
    public required IReadOnlyDictionary<string, ChainNode> Nodes { get; init; }

    /// <summary>The groups of instances at which calls can end, by ID.</summary>
    public required IReadOnlyDictionary<string, ChainTarget> Targets { get; init; }

    /// <summary>The first node.</summary>
    public ChainNode Start => Nodes[StartNode];

    private byte[] ContentHash => field ??= SHA256.HashData(CompactJson.BytesOf(json => json.Object(this, ChainJson.WriteMembers)));

    /// <inheritdoc/>
    public bool Equals(DiscoveryChain? other) => other is not null && (ReferenceEquals(this, other) || ContentHash.AsSpan().SequenceEqual(other.ContentHash));

    /// <inheritdoc/>
    public override bool Equals(object? obj) => Equals(obj as DiscoveryChain);

    /// <inheritdoc/>
    public override int GetHashCode() => BitConverter.ToInt32(ContentHash);

    /// <summary>True for protocols that have requests, which can be routed and split.</summary>
    public static bool HasRequests(string protocol) => protocol is "http" or "http2" or "grpc";

    /// <summary>
    /// Returns the time for requests that the resolvers at or below a node set. A route has one for all its splits: the longest that is
    /// set. 0 if there is none, negative for no limit.
    /// </summary>
    public long RequestTimeoutNsOf(ChainNode node)
    {
        long longest = node.Resolver?.RequestTimeoutNs ?? 0;
        foreach (ChainSplit split in node.Splits ?? [])
        {
            long own = split.Weight > 0 ? RequestTimeoutNsOf(Nodes[split.NextNode]) : 0;
            longest = own < 0 || longest < 0 ? -1 : Math.Max(own, longest);
        }

        return longest;
    }
}

/// <summary>A node of a chain. Exactly one of <see cref="Routes"/>, <see cref="Splits"/> and <see cref="Resolver"/> is set.</summary>
/// <param name="Name">
/// For a router or splitter, the name of its service followed by <c>.default.default</c>. For a resolver, the ID of its target.
/// </param>
public sealed record ChainNode(string Name)
{
    private const string RouterType = "router";
    private const string SplitterType = "splitter";
    private const string ResolverType = "resolver";

    /// <summary>The routes of a router, in the order in which they are tried. The last one matches all requests.</summary>
    public IReadOnlyList<ChainRoute>? Routes { get; init; }

    /// <summary>The shares into which a splitter divides the requests. Nested splitters are flattened into this one list.</summary>
    public IReadOnlyList<ChainSplit>? Splits { get; init; }

    /// <summary>The target that a resolver leads to, with its time limits and its failover.</summary>
    public ChainResolver? Resolver { get; init; }

    /// <summary>
    /// How requests are divided among the instances, as set in a <c>service-resolver</c>. A splitter shows that of its first resolver that
    /// hashes requests.
    /// </summary>
    /// <remarks>Optional.</remarks>
    public LoadBalancer? LoadBalancer { get; init; }

    /// <summary>
    /// The kind of step: <c>router</c>, <c>splitter</c> or <c>resolver</c>. It tells which one of <c>Routes</c>, <c>Splits</c> and
    /// <c>Resolver</c> is set.
    /// </summary>
    public string Type => Routes is not null ? RouterType : Splits is not null ? SplitterType : ResolverType;

    /// <summary>Key of the node in its chain.</summary>
    public string Key => $"{Type}:{Name}";
}

/// <summary>A route.</summary>
/// <param name="Definition">The conditions and settings of the route, as in the <c>service-router</c> entry.</param>
/// <param name="NextNode">The key in <c>Nodes</c> of the step that matching requests go to.</param>
public sealed record ChainRoute(ServiceRoute Definition, string NextNode);

/// <summary>A part of the requests.</summary>
/// <param name="Definition">
/// The settings of the split, as in the <c>service-splitter</c> entry. Its header changes include those of all splitters on the way.
/// </param>
/// <param name="Weight">The percentage of the requests that take this split, in steps of 0.01.</param>
/// <param name="NextNode">The key in <c>Nodes</c> of the resolver that these requests go to.</param>
public sealed record ChainSplit(ServiceSplit Definition, double Weight, string NextNode);

/// <summary>Leads to a target, and to others when it has no healthy instance.</summary>
/// <param name="Target">The ID in <c>Targets</c> of the instances that get the calls.</param>
/// <param name="IsDefault">True if the service has no <c>service-resolver</c> entry, or one that changes nothing.</param>
/// <param name="ConnectTimeoutNs">How long a proxy may take to connect to an instance. Default: <c>5s</c>.</param>
/// <param name="RequestTimeoutNs">
/// How long a request may take; a negative value means no limit. It is left out if the resolver sets none.
/// </param>
/// <remarks>Both times are in nanoseconds. A time for requests of 0 stands for the default.</remarks>
public sealed record ChainResolver(string Target, bool IsDefault, long ConnectTimeoutNs, long RequestTimeoutNs)
{
    /// <summary>The IDs of the targets that get the calls, in this order, when <c>Target</c> has no healthy instance.</summary>
    /// <remarks>Null if there are none.</remarks>
    public IReadOnlyList<string>? Failover { get; init; }

    /// <summary>
    /// The failover policy of the <c>service-resolver</c>, or else of <c>proxy-defaults</c>. It is shown, but does not change the order of
    /// the targets.
    /// </summary>
    /// <remarks>Optional.</remarks>
    public FailoverPolicy? FailoverPolicy { get; init; }
}

/// <summary>A group of instances that a chain leads to.</summary>
/// <param name="Name">The service, subset, and datacenter or peer that identify the target.</param>
public sealed record ChainTarget(TargetName Name)
{
    /// <summary>The key of the target in <c>Targets</c>, such as <c>v1.web.default.default.dc1</c>.</summary>
    public string Id { get; } = Name.Id;

    /// <summary>How long a proxy may take to connect to an instance of the target.</summary>
    /// <value>5s</value>
    /// <remarks>In nanoseconds.</remarks>
    public long ConnectTimeoutNs { get; init; }

    /// <summary>
    /// The definition of the subset, which selects among the instances of the service. It is empty if the target has all of them.
    /// </summary>
    /// <remarks>Null for all.</remarks>
    public ResolverSubset? Subset { get; init; }

    /// <summary>
    /// How the target is reached if it is in another datacenter: directly with <c>none</c> or no value, through a mesh gateway of the
    /// caller's datacenter with <c>local</c>, or through one of its own datacenter with <c>remote</c>.
    /// </summary>
    public string MeshGatewayMode { get; init; } = "";

    /// <summary>True if callers in transparent mode may also connect to single instances at their own IP addresses.</summary>
    public bool DialedDirectly { get; init; }

    /// <summary>True for a service outside the mesh, whose <c>service-defaults</c> entry sets an <c>ExternalSNI</c>.</summary>
    public bool IsExternal { get; init; }

    /// <summary>The server name that callers send in the TLS handshake. It is left out for the service of a peer.</summary>
    public string Sni { get; init; } = "";

    /// <summary>The name of the target's cluster in the configuration of proxies. It is left out for the service of a peer.</summary>
    public string ClusterName { get; init; } = "";
}

/// <summary>Identifies a group of instances.</summary>
/// <param name="Service">The service whose instances the target has.</param>
/// <param name="Subset">The name of the subset of the service. It is empty if the target has all instances.</param>
/// <param name="Datacenter">The datacenter of the instances. It is empty for the service of a peer.</param>
/// <param name="Peer">The cluster peer that the service is imported from. It is empty for a service of this cluster.</param>
public readonly record struct TargetName(string Service, string Subset, string Datacenter, string Peer)
{
    /// <summary>The id in chains, such as <c>v1.web.default.default.dc1</c>.</summary>
    public string Id => Peer.Length > 0 ? $"{Prefix}{Service}.default.default.external.{Peer}" : $"{Prefix}{Service}.default.default.{Datacenter}";

    private string Prefix => Subset.Length > 0 ? $"{Subset}." : "";

    /// <summary>The service of a peer.</summary>
    public static TargetName InPeer(string service, string peer) => new(service, "", "", peer);

    /// <summary>Server name for TLS inside the mesh, which is also the name of the cluster.</summary>
    public string SniIn(string trustDomain) => Peer.Length > 0 ? "" : $"{Prefix}{Service}.default.{Datacenter}.internal.{trustDomain}";

    /// <summary>The target that an entry names. Empty values leave a part as it is; another service has other subsets.</summary>
    public TargetName With(string service, string subset, string datacenter, string peer)
    {
        TargetName changed = this;
        if (service.Length > 0 && !service.Equals(Service, StringComparison.OrdinalIgnoreCase))
            changed = changed with { Service = service, Subset = "" };
        if (subset.Length > 0)
            changed = changed with { Subset = subset };
        if (datacenter.Length > 0)
            changed = changed with { Datacenter = datacenter };
        return peer.Length > 0 ? changed with { Peer = peer, Datacenter = "" } : changed;
    }
}
