using System.Text;

namespace Praetor.Core.Views;

/// <summary>What a view can follow. Wire format: existing values never change.</summary>
public enum ViewKind : byte
{
    /// <summary>The instances of a service, with their nodes and checks.</summary>
    Service = 1,

    /// <summary>One key.</summary>
    Key = 2,

    /// <summary>All keys with a prefix.</summary>
    Prefix = 3,

    /// <summary>The endpoints of a service in the mesh, with the terminating gateways that lead to it.</summary>
    Endpoints = 4,

    /// <summary>The ingress gateways that lead to a service.</summary>
    Ingress = 5,

    /// <summary>The names of all services, with their tags.</summary>
    ServiceTags = 6,

    /// <summary>A node with its services.</summary>
    NodeServices = 7,

    /// <summary>A node with its checks.</summary>
    NodeChecks = 8,

    /// <summary>One config entry, by <c>kind/name</c>.</summary>
    ConfigEntry = 9,

    /// <summary>The config entries of a kind.</summary>
    ConfigEntries = 10,

    /// <summary>The root certificates of the mesh.</summary>
    Roots = 11,

    /// <summary>The names of all services.</summary>
    ServiceNames = 12,

    /// <summary>One node, without services and checks.</summary>
    Node = 13,

    /// <summary>All nodes, without services and checks.</summary>
    Nodes = 14,

    /// <summary>The names of all nodes.</summary>
    NodeNames = 15,

    /// <summary>The plan of a proxy, with the names of its endpoint sets.</summary>
    Plan = 16,

    /// <summary>An endpoint set that a plan names.</summary>
    EndpointSet = 17,

    /// <summary>The discovery chain of a service.</summary>
    Chain = 18,

    /// <summary>The intentions for calls to a service.</summary>
    Intentions = 19,

    /// <summary>Who may call the services behind a sidecar or a terminating gateway.</summary>
    Access = 20,
}

/// <summary>The subject of a view.</summary>
/// <param name="Kind">The kind.</param>
/// <param name="Name">A name of the catalog in lower case, or a key with one character for each byte.</param>
public readonly record struct ViewTopic(ViewKind Kind, string Name)
{
    /// <summary>Longer names are not followed.</summary>
    public const int MaxNameLength = 512;

    /// <summary>The topic of a name in the catalog, whose case does not matter.</summary>
    public static ViewTopic Named(ViewKind kind, string name) => new(kind, name.ToLowerInvariant());

    /// <summary>The topic of a proxy's plan.</summary>
    public static ViewTopic OfPlan(string node, string id, bool isForEnvoy) =>
        new(ViewKind.Plan, $"{(isForEnvoy ? "envoy" : "")}\0{node}\0{id}");

    /// <summary>The topic of a key or a prefix.</summary>
    public static ViewTopic Keyed(ViewKind kind, ReadOnlySpan<byte> key) => new(kind, Encoding.Latin1.GetString(key));
}

/// <summary>Why a view is no longer followed. Wire format: existing values never change.</summary>
public enum ViewEnd : byte
{
    /// <summary>It has not ended.</summary>
    None = 0,

    /// <summary>The agent is too far behind. It keeps its rows, and asks for what differs.</summary>
    Lagged = 1,

    /// <summary>The token is unknown or has expired, its rights have changed, or they do not allow the read.</summary>
    Rights = 2,

    /// <summary>The view, or one of its values, is too large.</summary>
    TooLarge = 3,

    /// <summary>The agent or the server has as many views or tokens as it may.</summary>
    TooMany = 4,

    /// <summary>The server has no such views, or cannot give exact rows for this one.</summary>
    Unsupported = 5,

    /// <summary>The state was restored, or is that of another cluster.</summary>
    Replaced = 6,

    /// <summary>Nobody has read it for a long time.</summary>
    Idle = 7,

    /// <summary>It has made room for views that were read later.</summary>
    Evicted = 8,

    /// <summary>Nothing has this name, and nobody waits for it.</summary>
    Unknown = 9,

    /// <summary>Its datacenter is unknown, has no views, or does not answer.</summary>
    Unreachable = 10,

    /// <summary>It has a filter with a regular expression, which could delay all other views.</summary>
    SlowFilter = 11,

    /// <summary>Its first rows did not arrive in time. The follower cannot tell a silent server from a slow transfer.</summary>
    Late = 12,
}
