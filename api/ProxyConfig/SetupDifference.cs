using Praetor.Api.Proxy;
using Praetor.Core.Mesh.Plans;
using Praetor.Core.Mesh.Supply;

namespace Praetor.Api.ProxyConfig;

/// <summary>Compares setups without writing them. Parts that a server has sent again count as changed.</summary>
internal static class SetupDifference
{
    /// <summary>Returns the clusters with other endpoints, if nothing else differs. Otherwise null.</summary>
    public static List<PlanCluster>? EndpointsOnly(ProxySetup before, ProxySetup after) =>
        before.Roots.SequenceEqual(after.Roots) && before.Certificates.Count == after.Certificates.Count
        && before.Certificates.Keys.All(name => before.Certificates[name] == after.Certificates.GetValueOrDefault(name))
            ? PlanDifference.EndpointsOnly(before.Plan, after.Plan)
            : null;
}
