using Praetor.Api.Grpc.Ads;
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

/// <summary>The encoded layout of a service, to which endpoints are added. It keeps no JSON.</summary>
internal sealed class EncodedService
{
    private readonly AdsResources _shared;
    private readonly List<XdsResource> _layout;
    private readonly List<XdsResource>? _withoutRings;
    private readonly List<Cluster> _clusters = [];

    /// <summary>Translates a chain. Without one, all calls fail.</summary>
    public EncodedService(string service, DiscoveryChain? chain, AdsResources shared)
    {
        var layout = new ServiceLayout(service, chain);
        (_shared, Chain, Problems) = (shared, chain, layout.Problems);
        _layout = [shared.Share(XdsType.Listener, layout.Listener), shared.Share(XdsType.Route, layout.Routes)];
        foreach (ServiceCluster cluster in layout.Clusters)
        {
            _layout.Add(shared.Share(XdsType.Cluster, cluster.Resource));
            _clusters.Add(new Cluster(cluster.Name, cluster.IsHashed, cluster.Targets));
        }

        if (!_clusters.Exists(static cluster => cluster.IsHashed))
            return;
        _withoutRings = _layout.ConvertAll(each => each.Type != XdsType.Cluster
            ? each
            : shared.Share(each.Type, ServiceLayout.RoundRobin(each.Name)));
    }

    public DiscoveryChain? Chain { get; }

    public IEnumerable<string> Problems { get; }

    /// <summary>The targets of all clusters. One may be there twice.</summary>
    public IEnumerable<ChainTarget> Targets => _clusters.SelectMany(static cluster => cluster.Targets);

    /// <summary>Adds the endpoints. Equal ones are encoded once, also for different tokens.</summary>
    public ServiceResources With(Func<ChainTarget, TargetInstances> instancesOf) =>
        new(_layout, _clusters.ConvertAll(cluster => EndpointsOf(cluster, instancesOf))) { WithoutRings = _withoutRings };

    private XdsResource EndpointsOf(Cluster cluster, Func<ChainTarget, TargetInstances> instancesOf)
    {
        TargetInstances[] found = [.. cluster.Targets.Select(instancesOf)];
        string source = $"{cluster.IsHashed} {string.Join(' ', found.Select(static each => each.Hash))}";
        return _shared.Endpoints(cluster.Name, source, () => Localities.Of(cluster.Name, cluster.IsHashed, found));
    }

    private sealed record Cluster(string Name, bool IsHashed, IReadOnlyList<ChainTarget> Targets);
}
