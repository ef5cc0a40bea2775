using Praetor.Core.Mesh.Plans;

namespace Praetor.Core.Mesh.Supply;

/// <summary>Compares plans without writing them. Parts that a server has sent again count as changed. Pure.</summary>
public static class PlanDifference
{
    /// <summary>Returns the clusters with other endpoints, if nothing else differs. Otherwise null.</summary>
    public static List<PlanCluster>? EndpointsOnly(ProxyPlan old, ProxyPlan plan)
    {
        ProxyPlan rest = plan with { Listeners = old.Listeners, Clusters = old.Clusters, TokenProviders = old.TokenProviders };
        bool isSame = rest with { Problems = old.Problems } == old
            && old.Clusters.Count == plan.Clusters.Count
            && Same(old.Listeners, plan.Listeners) && Same(old.TokenProviders, plan.TokenProviders) && Same(old.Problems, plan.Problems);
        List<PlanCluster> changed = [];
        for (int i = 0; isSame && i < plan.Clusters.Count; i++)
        {
            isSame = HaveSameSettings(old.Clusters[i], plan.Clusters[i]);
            if (!Same(old.Clusters[i].Endpoints, plan.Clusters[i].Endpoints))
                changed.Add(plan.Clusters[i]);
        }

        return isSame ? changed : null;
    }

    /// <summary>Each result of a prepared query has a new list of identities.</summary>
    private static bool HaveSameSettings(PlanCluster old, PlanCluster next) => ReferenceEquals(old, next)
        || (next with { Endpoints = old.Endpoints, Tls = old.Tls } == old && (old.Tls is null || next.Tls is null
            ? old.Tls == next.Tls
            : next.Tls with { Identities = old.Tls.Identities } == old.Tls && Same(old.Tls.Identities, next.Tls.Identities)));

    private static bool Same<T>(IReadOnlyList<T> left, IReadOnlyList<T> right) where T : class =>
        ReferenceEquals(left, right) || left.SequenceEqual(right);
}
