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

    /// <summary>The service that is called.</summary>
    public required string Service { get; init; }

    /// <summary>Datacenter of the caller.</summary>
    public required string Datacenter { get; init; }

    /// <summary>Identifies the overrides that had an effect; empty if none had.</summary>
    public string CustomizationHash { get; init; } = "";

    /// <summary>True if no entry changes the way to the service: one target, its own instances.</summary>
    public bool IsDefault { get; init; }

    /// <summary>tcp, http, http2 or grpc.</summary>
    public required string Protocol { get; init; }

    /// <summary>Pairs of the service-defaults entry; null if there are none.</summary>
    public IReadOnlyDictionary<string, string>? ServiceMeta { get; init; }

    /// <summary>Extensions of Envoy for the service, those of all services first.</summary>
    public IReadOnlyList<EnvoyExtensionSettings> EnvoyExtensions { get; init; } = [];

    /// <summary>Key of the first node.</summary>
    public required string StartNode { get; init; }

    /// <summary>All nodes by key.</summary>
    public required IReadOnlyDictionary<string, ChainNode> Nodes { get; init; }

    /// <summary>All targets by id.</summary>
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
/// <param name="Name">The service, or the id of the target of a resolver.</param>
public sealed record ChainNode(string Name)
{
    private const string RouterType = "router";
    private const string SplitterType = "splitter";
    private const string ResolverType = "resolver";

    /// <summary>Routes in the order in which they are tried. The last one takes all requests.</summary>
    public IReadOnlyList<ChainRoute>? Routes { get; init; }

    /// <summary>Parts of the requests.</summary>
    public IReadOnlyList<ChainSplit>? Splits { get; init; }

    /// <summary>Leads to targets.</summary>
    public ChainResolver? Resolver { get; init; }

    /// <summary>How requests are divided among instances. Optional.</summary>
    public LoadBalancer? LoadBalancer { get; init; }

    /// <summary>router, splitter or resolver.</summary>
    public string Type => Routes is not null ? RouterType : Splits is not null ? SplitterType : ResolverType;

    /// <summary>Key of the node in its chain.</summary>
    public string Key => $"{Type}:{Name}";
}

/// <summary>A route.</summary>
/// <param name="Definition">Conditions and settings from the entry.</param>
/// <param name="NextNode">Key of the next node.</param>
public sealed record ChainRoute(ServiceRoute Definition, string NextNode);

/// <summary>A part of the requests.</summary>
/// <param name="Definition">Settings from the entry. The headers are those of all splitters on the way.</param>
/// <param name="Weight">Per cent of the requests, in steps of 0.01.</param>
/// <param name="NextNode">Key of the next node, which is a resolver.</param>
public sealed record ChainSplit(ServiceSplit Definition, double Weight, string NextNode);

/// <summary>Leads to a target, and to others when it has no healthy instance.</summary>
/// <param name="Target">Id of the target.</param>
/// <param name="IsDefault">True if there is no entry, or one without effect.</param>
/// <param name="ConnectTimeoutNs">Time to connect to an instance, in nanoseconds.</param>
/// <param name="RequestTimeoutNs">Time for a request in nanoseconds; 0 for the default, negative for no limit.</param>
public sealed record ChainResolver(string Target, bool IsDefault, long ConnectTimeoutNs, long RequestTimeoutNs)
{
    /// <summary>Ids of the other targets in order; null if there are none.</summary>
    public IReadOnlyList<string>? Failover { get; init; }

    /// <summary>Order of failover. Optional.</summary>
    public FailoverPolicy? FailoverPolicy { get; init; }
}

/// <summary>A group of instances that a chain leads to.</summary>
/// <param name="Name">What identifies it.</param>
public sealed record ChainTarget(TargetName Name)
{
    /// <summary>Its id in the chain.</summary>
    public string Id { get; } = Name.Id;

    /// <summary>Time to connect to an instance, in nanoseconds.</summary>
    public long ConnectTimeoutNs { get; init; }

    /// <summary>Which instances of the service; null for all.</summary>
    public ResolverSubset? Subset { get; init; }

    /// <summary>Gateways on the way to other datacenters: empty, none, local or remote.</summary>
    public string MeshGatewayMode { get; init; } = "";

    /// <summary>True if callers may also use the addresses of single instances.</summary>
    public bool DialedDirectly { get; init; }

    /// <summary>True for a service outside the mesh, which has an SNI of its own.</summary>
    public bool IsExternal { get; init; }

    /// <summary>Server name for TLS; empty for the service of a peer.</summary>
    public string Sni { get; init; } = "";

    /// <summary>Name of the cluster; empty for the service of a peer.</summary>
    public string ClusterName { get; init; } = "";
}

/// <summary>Identifies a group of instances.</summary>
/// <param name="Service">The service.</param>
/// <param name="Subset">A subset of it. Optional.</param>
/// <param name="Datacenter">Its datacenter; empty for the service of a peer.</param>
/// <param name="Peer">The peer that it belongs to. Optional.</param>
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
