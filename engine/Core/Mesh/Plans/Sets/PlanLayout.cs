using Praetor.Core.Acl;
using Praetor.Core.State;
using Praetor.Core.State.Catalog;

namespace Praetor.Core.Mesh.Plans.Sets;

/// <summary>A plan that names its endpoint sets, and does not contain them. Immutable.</summary>
/// <param name="Service">What the proxy stands for; null if the caller knows of no such proxy.</param>
/// <param name="Plan">Null unless the caller may act as the proxy.</param>
/// <param name="Sets">For each cluster, the name of its set; empty if the cluster has its endpoints.</param>
public sealed record PlanLayout(string? Service, ProxyPlan? Plan, IReadOnlyList<string> Sets) : IComputed
{
    /// <summary>Changes with the intentions, the required tokens, and the listeners that have them.</summary>
    public string AccessHash => field ??= Plan is null ? "" : PlanJson.HashOf(json => PlanJson.Write(json, Plan with
    {
        Listeners = [.. Plan.Listeners.Where(each => Plan.Kind != ServiceKinds.ConnectProxy || each.IsInbound)],
        Clusters = [],
        Problems = [],
        Envoy = null,
    }));

    internal static PlanLayout Make(StateRoot root, PlanRequest request, out PlanAnswer[] answers)
    {
        ProxyPlan? plan = ProxyPlanner.Make(root, request, out answers);
        if (plan is null || !(root.Viewer?.Rights ?? Authorizer.Everything).Allows(ProxyRights.Needed(plan.Service)))
            return new(plan?.Service, null, []);
        string[] sets = [.. plan.Clusters.Select(static each => each.Source?.Name ?? "")];
        Array.ForEach(sets, set => request.Admit(EndpointSource.FilterIn(set)));
        return new(plan.Service, plan with { Clusters = [.. plan.Clusters.Select(static each => each with { Source = null })] }, sets);
    }
}
