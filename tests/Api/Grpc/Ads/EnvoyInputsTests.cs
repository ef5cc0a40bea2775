using Grpc.Core;
using Praetor.Api.Grpc.Ads;
using Praetor.Api.ProxyFeed;
using Praetor.Core.Mesh.Plans;

namespace Praetor.Tests.Grpc.Ads;

public sealed class EnvoyInputsTests
{
    [Fact]
    public void The_plan_of_a_server_that_knows_no_Envoy_is_never_used()
    {
        var plan = new ProxyPlan
        {
            Node = "n",
            Id = "web",
            Kind = "connect-proxy",
            Service = "web",
            Datacenter = "dc1",
            TrustDomain = "td.consul",
            Identity = "",
            Roots = [],
            Listeners = [],
            Clusters = [],
        };

        RpcException end = Assert.Throws<RpcException>(() => EnvoyInputs.PlanOf(new(plan)));

        Assert.Equal(StatusCode.Unavailable, end.StatusCode);
        Assert.Contains("a server of an older release", end.Status.Detail, StringComparison.Ordinal);
    }
}
