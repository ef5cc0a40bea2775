using Praetor.Core.Mesh.Plans;

namespace Praetor.Core.Mesh.Supply;

/// <summary>Turns the marks of lost clusters into the health of endpoints, which data planes act on (dataplane 12.5). Pure.</summary>
public static class Failovers
{
    /// <summary>
    /// Returns the plan in which each lost member is unhealthy, if a later one is healthy and not lost. Otherwise it stays in use: its
    /// instances may work without their servers.
    /// </summary>
    public static ProxyPlan PassOverLost(ProxyPlan plan)
    {
        if (!plan.Clusters.Any(static cluster => cluster.IsLost))
            return plan;
        ILookup<string, PlanCluster> byName = plan.Clusters.ToLookup(static cluster => cluster.Name);
        HashSet<string> passed = [];
        foreach (PlanCluster failover in plan.Clusters)
        {
            bool hasLater = false;
            foreach (PlanCluster member in failover.Members.Reverse().SelectMany(name => byName[name]))
            {
                if (member.IsLost && hasLater)
                    passed.Add(member.Name);
                hasLater |= !member.IsLost && member.Endpoints.Any(static endpoint => endpoint.IsHealthy);
            }
        }

        PlanCluster Judged(PlanCluster cluster) =>
            passed.Contains(cluster.Name) ? cluster with { Endpoints = Unhealthy(cluster.Endpoints), IsUnknown = false } : cluster;
        return plan with { Clusters = [.. plan.Clusters.Select(Judged)] };
    }

    internal static PlanEndpoint[] Unhealthy(IReadOnlyList<PlanEndpoint> endpoints) =>
        [.. endpoints.Select(static endpoint => endpoint with { IsHealthy = false })];
}
