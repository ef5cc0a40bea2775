using Praetor.Core.State.Catalog;

namespace Praetor.Core.Mesh.Plans.Envoy;

/// <summary>The settings of a proxy that only Envoy applies (dataplane 7 to 10). Immutable.</summary>
public sealed record PlanEnvoy
{
    /// <summary>The proxy's free-form settings, merged with the central ones, as a JSON object.</summary>
    public string ConfigJson { get; init; } = "{}";

    /// <summary>The upstreams that have listeners of their own.</summary>
    public IReadOnlyList<PlanUpstream> Upstreams { get; init; } = [];

    /// <summary>The extensions of the proxy itself, in the order in which they apply.</summary>
    public IReadOnlyList<EnvoyExtension> Extensions { get; init; } = [];

    /// <summary>The services that it calls or, as a gateway, leads to.</summary>
    public IReadOnlyList<PlanCalled> Called { get; init; } = [];
}

/// <summary>An upstream with a listener of its own.</summary>
/// <param name="Listener">Name of that listener.</param>
/// <param name="Cluster">Name of its only cluster. Empty if a router, splitter or resolver decides.</param>
/// <param name="ConfigJson">Its free-form settings, merged with the central ones, as a JSON object.</param>
public sealed record PlanUpstream(string Listener, string Cluster, string ConfigJson);

/// <summary>A service that a proxy calls.</summary>
/// <param name="Service">Its name.</param>
/// <param name="Clusters">Names of the clusters that lead to it; the first one is where its chain starts.</param>
/// <param name="Extensions">Those of its extensions that callers apply.</param>
public sealed record PlanCalled(string Service, IReadOnlyList<string> Clusters, IReadOnlyList<EnvoyExtension> Extensions);
