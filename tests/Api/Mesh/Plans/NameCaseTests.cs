using Praetor.Core.Mesh.Plans;
using Praetor.Tests.Grpc.Xds;

namespace Praetor.Tests.Mesh.Plans;

/// <summary>Entries that spell a service in another case than its callers (mesh 6.2).</summary>
public sealed class NameCaseTests
{
    [Fact]
    public void A_split_to_its_own_service_is_followed_once()
    {
        ProxyPlan plan = Scene.Sidecar().Speaks("http").InMesh("next", "10.10.2.1")
            .Entry("service-splitter", "DB", "'Splits':[{'Weight':50,'Service':'DB'},{'Weight':50,'Service':'next'}]").Setup().Plan;

        Assert.Equal([5000, 5000], plan.Listeners[0].Entrances[0].Hosts![0].Routes[0].Shares.Select(static share => share.Weight));
    }

    [Fact]
    public void A_failover_to_its_own_service_keeps_the_subset()
    {
        ProxyPlan plan = Scene.Sidecar().Resolver("DB", """
            'DefaultSubset':'a','Subsets':{'a':{},'b':{}},'Failover':{'b':{'Service':'DB','Datacenters':['dc2']}}
            """).Speaks("http").Entry("service-splitter", "DB", "'Splits':[{'Weight':100,'ServiceSubset':'b'}]").Setup().Plan;

        Assert.Equal("b.db.default.dc2.internal.td.consul", plan.Clusters.Single(static each => each.Remote is not null).Tls!.ServerName);
    }
}
