using Praetor.Core.Mesh.Plans;
using Praetor.Core.Mesh.Proxies;

namespace Praetor.Api.ProxyConfig;

/// <summary>One way through a proxy: from a listener to a cluster with instances. Immutable.</summary>
/// <param name="Listener">Where it begins.</param>
/// <param name="Entrance">Its entrance there.</param>
/// <param name="Route">Null without requests.</param>
/// <param name="Cluster">Where it ends.</param>
internal sealed record PlanWay(PlanListener Listener, PlanEntrance Entrance, PlanRoute? Route, PlanCluster Cluster)
{
    /// <summary>The name of a cluster in reports. A member of a failover has the name of its service only as server name.</summary>
    public static string NameOf(PlanCluster cluster) =>
        Short(cluster.Name.Contains('~', StringComparison.Ordinal) && cluster.Tls is { } tls ? tls.ServerName : cluster.Name);

    /// <summary>The name of a target's cluster in reports.</summary>
    public static string Short(string cluster) => cluster.Split(".internal.")[0];

    /// <summary>Finds a way to a cluster by its name in reports. Exposed paths, which lead to the local service, do not count.</summary>
    public static PlanWay? To(ProxyPlan plan, string cluster) =>
        All(plan).FindLast(way => NameOf(way.Cluster) == cluster && (cluster != MeshPorts.LocalApp || way.Entrance.Tls is not null));

    /// <summary>Returns all ways of a plan, except those that a client chooses by server name.</summary>
    public static List<PlanWay> All(ProxyPlan plan)
    {
        var clusters = new Dictionary<string, PlanCluster>(StringComparer.Ordinal);
        foreach (PlanCluster cluster in plan.Clusters)
            clusters[cluster.Name] = cluster;
        var ways = new List<PlanWay>();
        foreach (PlanListener listener in plan.Listeners)
        {
            foreach (PlanEntrance entrance in listener.Entrances)
            {
                Add(listener, entrance, null, entrance.Cluster);
                foreach (PlanRoute route in (entrance.Hosts ?? []).SelectMany(static host => host.Routes))
                {
                    foreach (PlanShare share in route.Shares)
                        Add(listener, entrance, route, share.Cluster);
                }
            }
        }

        return ways;

        void Add(PlanListener listener, PlanEntrance entrance, PlanRoute? route, string name)
        {
            if (!clusters.TryGetValue(name, out PlanCluster? cluster))
                return;
            if (cluster.Members.Count == 0)
                ways.Add(new PlanWay(listener, entrance, route, cluster));
            foreach (string member in cluster.Members)
                Add(listener, entrance, route, member);
        }
    }
}
