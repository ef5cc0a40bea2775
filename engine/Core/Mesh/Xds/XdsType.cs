namespace Praetor.Core.Mesh.Xds;

/// <summary>The types of resources, in the order in which a change sends them (dataplane 2.3).</summary>
public enum XdsType
{
    Secret,
    Cluster,
    Endpoints,
    Listener,
    Route,
}

/// <summary>The names of the types on the wire.</summary>
public static class XdsTypes
{
    private static readonly string[] s_urls =
    [
        "type.googleapis.com/envoy.extensions.transport_sockets.tls.v3.Secret",
        "type.googleapis.com/envoy.config.cluster.v3.Cluster",
        "type.googleapis.com/envoy.config.endpoint.v3.ClusterLoadAssignment",
        "type.googleapis.com/envoy.config.listener.v3.Listener",
        "type.googleapis.com/envoy.config.route.v3.RouteConfiguration",
    ];

    public static string Url(this XdsType type) => s_urls[(int)type];

    /// <summary>Null for a type that is not served.</summary>
    public static XdsType? Of(string url) => Array.IndexOf(s_urls, url) is >= 0 and int index ? (XdsType)index : null;

    /// <summary>Listeners and clusters are removed by the server. The others end when no parent names them.</summary>
    internal static bool IsParent(this XdsType type) => type is XdsType.Cluster or XdsType.Listener;
}
