using Praetor.Core.Mesh.Plans;

namespace Praetor.Core.Mesh.Supply;

/// <summary>Turns the marks of lost and unknown clusters into the endpoints that data planes get (dataplane 12.5). Pure.</summary>
public static class Failovers
{
    /// <summary>True if what a data plane gets of a cluster depends on the health of the other members of its failover.</summary>
    public static bool IsInDoubt(PlanCluster cluster) => cluster.IsLost || cluster is { IsUnknown: true, Endpoints.Count: > 0 };

    /// <summary>
    /// Returns the plan in which a lost or unknown member has no endpoints, if a later one can serve. Otherwise it stays in use: its
    /// instances may work without their servers. To call them unhealthy would not do, since Envoy keeps its connections to those.
    /// </summary>
    public static ProxyPlan PassOverLost(ProxyPlan plan)
    {
        if (!plan.Clusters.Any(IsInDoubt))
            return plan;
        ILookup<string, PlanCluster> byName = plan.Clusters.ToLookup(static cluster => cluster.Name);
        HashSet<string> passed = [];
        foreach (PlanCluster failover in plan.Clusters)
        {
            PlanCluster[] members = [.. failover.Members.SelectMany(name => byName[name])];
            int last = Array.FindLastIndex(members, CanServe);
            passed.UnionWith(members.Take(last).Where(static each => each.IsLost).Select(NameOf));
            // Healthy gateways to instances that are just as unknown are no reason to leave one that is not lost.
            int lastKnown = Array.FindLastIndex(members, static each => CanServe(each) && !each.IsUnknown);
            passed.UnionWith(members.Take(lastKnown).Select(NameOf));
            // One that stands behind all that serve may have connections from an earlier failover. These end before it counts as back.
            if (last >= 0)
                passed.UnionWith(members.Where(static each => each is { IsReturning: true, IsUnknown: false }).Select(NameOf));
        }

        PlanCluster Given(PlanCluster cluster) => IsInDoubt(cluster) ? Judged(cluster, passed.Contains(cluster.Name)) : cluster;
        return plan with { Clusters = [.. plan.Clusters.Select(Given)] };
    }

    private static string NameOf(PlanCluster member) => member.Name;

    private static bool CanServe(PlanCluster member) => !member.IsLost && member.Endpoints.Any(static endpoint => endpoint.IsHealthy);

    private static PlanCluster Judged(PlanCluster member, bool isPassed)
    {
        if (isPassed && member.IsLost)
            return member with { Endpoints = [], IsUnknown = false };
        // It stays unknown, so a running Envoy keeps what it has, and no call moves.
        if (isPassed && CanServe(member))
            return member with { Endpoints = [] };
        return member with { IsUnknown = member.IsUnknown && member.Endpoints.Count == 0 };
    }
}
