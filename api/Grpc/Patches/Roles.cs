using System.Text.Json.Nodes;
using Praetor.Api.Grpc.Xds;
using Praetor.Core.Mesh.Plans.Envoy;

namespace Praetor.Api.Grpc.Patches;

/// <summary>What each resource is for. Generated names tell it, so the names that overrides have given are kept here.</summary>
internal sealed class Roles(PlanEnvoy envoy)
{
    /// <summary>The generated name of each replaced listener, by its present name.</summary>
    public Dictionary<string, string> GeneratedListeners { get; } = new(StringComparer.Ordinal);

    /// <summary>The present name of each replaced cluster, by its generated name.</summary>
    public Dictionary<string, string> PresentClusters { get; } = new(StringComparer.Ordinal);

    /// <summary>The filters that required extensions have added, as JSON.</summary>
    public HashSet<string> RequiredFilters { get; } = new(StringComparer.Ordinal);

    /// <summary>The called services that have extensions. One that several upstreams call is there several times.</summary>
    public IEnumerable<PlanCalled> Extended => envoy.Called.Where(static called => called.Extensions.Count > 0);

    public static bool IsPublicName(string generated) => generated.StartsWith("public_listener:", StringComparison.Ordinal);

    public bool IsPublic(JsonObject listener) => IsPublicName(GeneratedName(listener));

    /// <summary>The public listener, or the outbound ones. Exposed paths are neither: health checks pass no guard.</summary>
    public IEnumerable<JsonObject> Listeners(EnvoyResources resources, bool isInbound) =>
        resources.Listeners.Where(listener => isInbound ? IsPublic(listener) : listener.Text("trafficDirection") == "OUTBOUND");

    public string GeneratedName(JsonObject listener) => GeneratedListeners.GetValueOrDefault(listener.Text("name"), listener.Text("name"));

    public string PresentName(string cluster) => PresentClusters.GetValueOrDefault(cluster, cluster);

    /// <summary>The present names of the clusters that lead to a service; none if the proxy does not call it.</summary>
    public List<string> ClustersOf(string service) => ClustersOf(service, envoy.Called);

    /// <summary>Those that the extensions of the service are for. A peer's service of the same name has none.</summary>
    public List<string> ExtendedClustersOf(string service) => ClustersOf(service, Extended);

    /// <summary>True if an upstream ID, or a name of a listener or routes that begins with one, is of that service (dataplane 4).</summary>
    public static bool IsOfService(string name, string service) =>
        name.StartsWith(service, StringComparison.OrdinalIgnoreCase)
        && name.AsSpan(service.Length) is [] or [':' or '?', ..] or ['~', >= '0' and <= '9', ..];

    private List<string> ClustersOf(string service, IEnumerable<PlanCalled> among) =>
    [
        .. among.Where(called => called.Service.Equals(service, StringComparison.OrdinalIgnoreCase))
            .SelectMany(static called => called.Clusters)
            .Select(PresentName),
    ];
}
