using System.Text.Json.Nodes;
using Praetor.Api.Grpc.Schema;
using Praetor.Core.Mesh.Chains;
using Praetor.Core.Mesh.Xds;

namespace Praetor.Api.Grpc.Proxyless;

/// <summary>The encoded resources for calls to one service. Immutable.</summary>
/// <param name="Layout">Listener, routes and clusters. The list stays the same object while only endpoints change.</param>
/// <param name="Endpoints">Those of each cluster.</param>
internal sealed record ServiceResources(IReadOnlyList<XdsResource> Layout, IReadOnlyList<XdsResource> Endpoints)
{
    /// <summary>Takes the place of the layout for clients that cannot have a ring. Null if the layout has none.</summary>
    public IReadOnlyList<XdsResource>? WithoutRings { get; init; }
}

/// <summary>A layout that is encoded, and waits for the instances of its targets. It keeps no JSON.</summary>
internal sealed class EncodedService
{
    private readonly SharedResources _shared;
    private readonly List<XdsResource> _layout;
    private readonly List<XdsResource>? _withoutRings;
    private readonly List<Cluster> _clusters = [];

    /// <summary>Translates a chain. Without one, all calls fail.</summary>
    public EncodedService(string service, DiscoveryChain? chain, SharedResources shared)
    {
        var layout = new ServiceLayout(service, chain);
        (_shared, Chain, Problems) = (shared, chain, layout.Problems);
        _layout =
        [
            shared.Share(Encode(XdsType.Listener, service, layout.Listener, layout.Name)),
            shared.Share(Encode(XdsType.Route, layout.Name, layout.Routes)),
        ];
        foreach (ServiceCluster cluster in layout.Clusters)
        {
            _layout.Add(shared.Share(Encode(XdsType.Cluster, cluster.Name, cluster.Resource, cluster.Name)));
            _clusters.Add(new Cluster(cluster.Name, cluster.IsHashed, cluster.Targets));
        }

        if (!_clusters.Exists(static cluster => cluster.IsHashed))
            return;
        _withoutRings = _layout.ConvertAll(each => each.Type != XdsType.Cluster
            ? each
            : shared.Share(Encode(each.Type, each.Name, ServiceLayout.RoundRobin(each.Name), each.Name)));
    }

    public DiscoveryChain? Chain { get; }

    public IEnumerable<string> Problems { get; }

    /// <summary>The targets of all clusters. One may be there twice.</summary>
    public IEnumerable<ChainTarget> Targets => _clusters.SelectMany(static cluster => cluster.Targets);

    /// <summary>Adds the endpoints. Those that any token has in the same form are not encoded again.</summary>
    public ServiceResources With(Func<ChainTarget, TargetInstances> instancesOf) =>
        new(_layout, _clusters.ConvertAll(cluster => EndpointsOf(cluster, instancesOf))) { WithoutRings = _withoutRings };

    private XdsResource EndpointsOf(Cluster cluster, Func<ChainTarget, TargetInstances> instancesOf)
    {
        TargetInstances[] found = [.. cluster.Targets.Select(instancesOf)];
        string source = $"{cluster.IsHashed} {string.Join(' ', found.Select(static each => each.Hash))}";
        return _shared.Get(XdsType.Endpoints, cluster.Name, source, () =>
            Encode(XdsType.Endpoints, cluster.Name, Localities.Of(cluster.Name, cluster.IsHashed, found)));
    }

    private static XdsResource Encode(XdsType type, string name, JsonObject message, params IReadOnlyList<string> children) =>
        new(type, name, ProtoJson.Encode(type.Url().Split('/')[1], message), children);

    private sealed record Cluster(string Name, bool IsHashed, IReadOnlyList<ChainTarget> Targets);
}
