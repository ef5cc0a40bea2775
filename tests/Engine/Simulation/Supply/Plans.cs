using Praetor.Core.Mesh.Plans;

namespace Praetor.Tests.Simulation.Supply;

/// <summary>The small plans of the scenarios.</summary>
internal static class Plans
{
    public static PlanEndpoint[] Healthy(int port) => [new("10.0.0.1", port, IsHealthy: true, Weight: 1)];

    public static ProxyPlan Of(IEnumerable<PlanCluster> clusters) => new()
    {
        Node = "n",
        Id = "web",
        Kind = "connect-proxy",
        Service = "web",
        Datacenter = "dc1",
        TrustDomain = "td",
        Identity = "",
        Roots = [],
        Listeners = [],
        Clusters = [.. clusters],
    };

    /// <summary>Returns the plan that a proxy runs after an offer. An Envoy keeps its own version of an unknown cluster.</summary>
    public static ProxyPlan Applied(ProxyPlan plan, ProxyPlan? held)
    {
        PlanCluster Kept(PlanCluster next) => next.IsUnknown ? held?.Clusters.FirstOrDefault(old => old.Name == next.Name) ?? next : next;
        return plan with { Clusters = [.. plan.Clusters.Select(Kept)] };
    }
}
