using System.Text;
using Praetor.Core.State.Peering;

namespace Praetor.Core.State;

/// <summary>Kind of a watch topic.</summary>
public enum WatchKind : byte
{
    /// <summary>One KV key.</summary>
    KvKey,

    /// <summary>All KV keys with a prefix.</summary>
    KvPrefix,

    /// <summary>A service name: its instances with their checks and nodes.</summary>
    Service,

    /// <summary>As above, but changes of checks do not wake it.</summary>
    ServiceWithoutChecks,

    /// <summary>A service name: its endpoints in the mesh with their checks and nodes.</summary>
    Endpoints,

    /// <summary>As above, but changes of checks do not wake it.</summary>
    EndpointsWithoutChecks,

    /// <summary>A node and everything on it.</summary>
    Node,

    /// <summary>As above, but changes of checks do not wake it.</summary>
    NodeWithoutChecks,

    /// <summary>A whole table.</summary>
    Table,

    /// <summary>A token of access control, by accessor.</summary>
    Token,

    /// <summary>One config entry, by <c>kind/name</c>.</summary>
    ConfigEntry,

    /// <summary>All config entries of a kind.</summary>
    ConfigEntryKind,

    /// <summary>
    /// A service name as its callers need it: virtual address, links of terminating gateways, and the entries of its chain.
    /// One topic covers all that, because a proxy has hundreds of upstreams. Changed instances do not wake it.
    /// </summary>
    Upstream,

    /// <summary>The destinations that intentions allow to one source, or those that they deny.</summary>
    IntentionSource,

    /// <summary>The registration of one proxy or gateway, by <c>node/id</c>, or those of all mesh gateways, by their kind.</summary>
    Proxy,

    /// <summary>A service name: the peers that it is exported to, and the routers, splitters and resolvers that lead to it.</summary>
    Links,
}

/// <summary>The topic of a watch. Two topics are equal if their kind and bytes are equal.</summary>
public readonly struct WatchTopic : IEquatable<WatchTopic>
{
    private WatchTopic(WatchKind kind, byte[] key)
    {
        Kind = kind;
        Key = key;
    }

    /// <summary>Kind of the topic.</summary>
    public WatchKind Kind { get; }

    /// <summary>Name as bytes, in lower case for services and nodes.</summary>
    public byte[] Key { get; }

    /// <summary>One of 64 bits. Their union stands for a set of topics: a topic whose bit is clear is not in the set.</summary>
    public ulong Bit => 1UL << GetHashCode();

    /// <summary>One KV key.</summary>
    public static WatchTopic KvKey(byte[] key) => new(WatchKind.KvKey, key);

    /// <summary>A KV prefix.</summary>
    public static WatchTopic KvPrefix(byte[] prefix) => new(WatchKind.KvPrefix, prefix);

    /// <summary>A service; the case of the name does not matter.</summary>
    public static WatchTopic Service(string name) => Named(WatchKind.Service, name);

    /// <summary>A node; the case of the name does not matter.</summary>
    public static WatchTopic Node(string name) => Named(WatchKind.Node, name);

    /// <summary>The registration of a proxy or gateway.</summary>
    public static WatchTopic Proxy(string node, string id) => Named(WatchKind.Proxy, $"{node}/{id}");

    /// <summary>A name in the catalog, for any kind with names; the case does not matter.</summary>
    public static WatchTopic Named(WatchKind kind, string name) => new(kind, Encoding.UTF8.GetBytes(name.ToLowerInvariant()));

    /// <summary>A whole table.</summary>
    public static WatchTopic Table(WatchTable table) => new(WatchKind.Table, [(byte)table]);

    /// <summary>The same topic of the catalog in that of a peer; the topic itself if the name is empty.</summary>
    public WatchTopic OfPeer(string peer) =>
        peer.Length == 0 ? this : Kind == WatchKind.Table ? Table(WatchTable.Imports) : Named(Kind, PeeringTable.Qualified(peer, Encoding.UTF8.GetString(Key)));

    /// <inheritdoc/>
    public bool Equals(WatchTopic other) => Kind == other.Kind && Key.AsSpan().SequenceEqual(other.Key);

    /// <inheritdoc/>
    public override bool Equals(object? obj) => obj is WatchTopic other && Equals(other);

    /// <inheritdoc/>
    public override int GetHashCode()
    {
        HashCode hash = default;
        hash.Add((byte)Kind);
        hash.AddBytes(Key);
        return hash.ToHashCode();
    }

    /// <inheritdoc/>
    public static bool operator ==(WatchTopic left, WatchTopic right) => left.Equals(right);

    /// <inheritdoc/>
    public static bool operator !=(WatchTopic left, WatchTopic right) => !left.Equals(right);
}
