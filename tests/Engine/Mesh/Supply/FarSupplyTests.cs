using Praetor.Core.Mesh.Plans;
using Praetor.Core.Mesh.Supply;
using static Praetor.Tests.Simulation.Supply.Plans;

namespace Praetor.Tests.Mesh.Supply;

/// <summary>A failover from dc2, through local gateways, to local instances. The supply has just started, and dc2 is silent.</summary>
public sealed class FarSupplyTests
{
    private const string Far = PlanCluster.MemberPrefix + "far", Near = PlanCluster.MemberPrefix + "near";

    private static readonly FarReport s_silent = new(Contact.Silent, Instances: null);
    private static readonly PlanEndpoint[] s_critical = [Healthy(1)[0] with { IsHealthy = false }];

    [Fact]
    public void Gateways_to_unknown_instances_are_not_offered_while_a_later_member_serves()
    {
        PlanCluster far = Given(Step(s_silent));

        Assert.Equal((true, 0), (far.IsUnknown, far.Endpoints.Count));
    }

    [Fact]
    public void Gateways_to_unknown_instances_are_used_while_no_later_member_serves()
    {
        PlanCluster far = Given(Step(s_silent, near: s_critical));

        Assert.Equal((false, true), (far.IsUnknown, far.Endpoints.Single().IsHealthy));
    }

    [Fact]
    public void Gateways_to_unknown_instances_are_not_left_for_others_that_are_just_as_unknown()
    {
        ProxyPlan plan = Step(s_silent);
        plan = plan with { Clusters = [plan.Clusters[0], plan.Clusters[1], plan.Clusters[1] with { Name = Near }] };

        Assert.True(Given(plan).Endpoints.Single().IsHealthy);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public void A_running_Envoy_learns_that_no_gateway_to_unknown_instances_is_left(int critical) =>
        Assert.False(Given(Step(s_silent, gateways: s_critical[..critical])).IsUnknown);

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Gateways_are_as_healthy_as_the_last_known_instances(bool isHealthy)
    {
        ProxyPlan before = Step(new(Contact.Answers, isHealthy ? Healthy(1) : s_critical));

        Assert.Equal(isHealthy, Given(Step(s_silent, before)).Endpoints.Single().IsHealthy);
    }

    private static PlanCluster Given(ProxyPlan plan) => Failovers.PassOverLost(plan).Clusters[1];

    private static ProxyPlan Step(FarReport report, ProxyPlan? inUse = null, PlanEndpoint[]? gateways = null, PlanEndpoint[]? near = null)
    {
        ProxyPlan plan = Of(
        [
            new("api") { Members = [Far, Near] },
            new(Far) { Remote = new("dc2", "api", null, "local"), Endpoints = gateways ?? Healthy(8443) },
            new(Near) { Endpoints = near ?? Healthy(2) },
        ]);
        return plan with { Clusters = new FarSupply().Step(new(plan, [null, report, null], inUse), nowMs: 0) };
    }
}
