using Praetor.Core.Codec;
using Praetor.Core.State.Catalog;

namespace Praetor.Core.Import;

/// <summary>Converts the fields of nodes, services and checks (consul-snapshot 4.1).</summary>
internal static partial class CatalogRecords
{
    [Mapping(Except = "PeerName", Names = "Meta=NodeMeta")]
    public static partial NodeRecord Node(PackMap from);

    [Mapping(Except = "PeerName")]
    public static partial ServiceRecord Service(string node, PackMap from);

    [Mapping(Except = "PeerName")]
    public static partial CheckRecord Check(string node, PackMap from);

    [Mapping]
    private static partial ServiceProxy Proxy(PackMap from);

    [Mapping]
    private static partial ServiceUpstream Upstream(PackMap from);

    private static string NameOfNode(PackMap from) => from.Required("Node");

    private static string IdOfService(PackMap from) => from.Required("ID");

    private static string NameOfService(PackMap from) => from.Required("Service");

    private static string CheckIdOfCheck(PackMap from) => from.Required("CheckID");

    private static ServiceProxy? ProxyOfService(PackMap from) =>
        Proxy(from.Inner("Proxy")) is var proxy && proxy != new ServiceProxy() ? proxy : null;

    private static ServiceUpstream[]? UpstreamsOfProxy(PackMap from) =>
        from.Objects("Upstreams", static upstream => Upstream(upstream.Without("CentrallyConfigured", "IngressHosts")));
}
