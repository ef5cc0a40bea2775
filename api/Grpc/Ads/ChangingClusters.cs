using System.Text.Json.Nodes;
using Praetor.Api.Grpc.Patches;
using Praetor.Api.Grpc.Xds;
using Praetor.Core.Mesh.Plans;
using Praetor.Core.State.Catalog;

namespace Praetor.Api.Grpc.Ads;

/// <summary>
/// Lets a cluster change its target or its protocol without a lost call (dataplane 5.6). It comes after the user's changes, which know
/// endpoints by the name of their cluster, and go before what is set here.
/// </summary>
internal static class ChangingClusters
{
    /// <summary>
    /// Returns the name of a cluster's endpoints. They also reach the older version of the cluster that is still at work, and that
    /// demands the older identity. So where the name of the cluster does not tell the identity, that of the endpoints does.
    /// </summary>
    public static string EndpointsOf(PlanCluster cluster) =>
        cluster.Tls is { } tls
        && (cluster.Query.Length > 0 || tls.Peer.Length > 0 || cluster.IsFailoverMember)
            ? $"{cluster.Name}#{GuardedRoutes.Digest(string.Join(' ', [tls.ServerName, tls.Peer, .. tls.Identities]))}"
            : cluster.Name;

    public static void Prepare(EnvoyResources all, ProxyPlan plan)
    {
        ILookup<string, JsonObject> clusters = all.Clusters.ToLookup(static each => each.Text("name"));
        ILookup<string, JsonObject> endpoints = all.Endpoints.ToLookup(static each => each.Text("clusterName"));
        HashSet<string> routed = [.. all.Listeners.SelectMany(Patches.Shapes.Managers)
            .Select(static each => each["routeConfig"] as JsonObject).Concat(all.Routes).SelectMany(AdsResources.ClustersOf)];
        foreach (PlanCluster cluster in plan.Clusters)
        {
            if (clusters[cluster.Name].FirstOrDefault() is not { } made)
                continue;
            if (EndpointsOf(cluster) is var name && name != cluster.Name && endpoints[cluster.Name].FirstOrDefault() is { } assignment
                && made["edsClusterConfig"] is JsonObject source && source["serviceName"] is null)
            {
                (source["serviceName"], assignment["clusterName"]) = (name, name);
            }

            // After a change to tcp, the open connections of the old listener still send requests here, perhaps of gRPC.
            if (cluster is { Protocol: "tcp", Members.Count: 0, IsOriginalDestination: false } && plan.Kind != ServiceKinds.MeshGateway
                && !routed.Contains(cluster.Name) && !((IDictionary<string, JsonNode?>)made).Keys.Any(IsAboutProtocols))
            {
                made["typedExtensionProtocolOptions"] = ClusterResources.Http2Options(followsCaller: true);
            }
        }
    }

    private static bool IsAboutProtocols(string field) => field.Contains("protocol", StringComparison.OrdinalIgnoreCase);
}
