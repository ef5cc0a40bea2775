using Xunit.Sdk;

namespace Praetor.Tests.Simulation.Supply;

/// <summary>The supply of a proxy under faults. PRAETOR_SIM_FROM and PRAETOR_SIM_SEEDS select the seeds.</summary>
[Seeded]
public sealed class SupplySimulationTests
{
    private const int UsualSeeds = 120;

    private static IEnumerable<int> Seeds => Enumerable.Range(
        TestRun.Setting("PRAETOR_SIM_FROM", 1), TestRun.Setting("PRAETOR_SIM_SEEDS", UsualSeeds));

    [Fact]
    public void A_deny_always_arrives_and_no_failure_takes_endpoints_away() => Run(Seeds, SupplySabotage.None, isFar: false);

    [Fact]
    public void A_failover_happens_when_it_is_needed_and_only_then() => Run(Seeds, SupplySabotage.None, isFar: true);

    [Fact]
    public void A_refused_proxy_admits_no_denied_call_and_closes_only_for_a_deny() => RunRefusals(Seeds, SupplySabotage.None);

    [Theory]
    [InlineData(SupplySabotage.RefusalIgnored, "a denied call is admitted|an allowed call is refused")]
    [InlineData(SupplySabotage.ClosedByTimer, "closed without a change|closed by an addition")]
    [InlineData(SupplySabotage.DownPolicyAsRefusal, "without a server's answer")]
    [InlineData(SupplySabotage.StalePlanAsNew, "taken a deny back")]
    [InlineData(SupplySabotage.OldIntentionsForgotten, "closed by an addition")]
    [InlineData(SupplySabotage.KeyOfProcess, "a denied call is admitted")]
    public void Each_sabotage_of_a_refusal_is_detected(SupplySabotage sabotage, string violation) =>
        Assert.Matches(violation, Assert.Throws<TrueException>(() => RunRefusals(Enumerable.Range(1, UsualSeeds), sabotage)).Message);

    [Theory]
    [InlineData(SupplySabotage.TwoSourcesOfIntentions, false, "an older plan|late intentions|before the deregistration")]
    [InlineData(SupplySabotage.WholePlanUntold, false, "late intentions|an older plan|endpoints removed")]
    [InlineData(SupplySabotage.EndpointsForgotten, false, "served as empty")]
    [InlineData(SupplySabotage.LookCountsAsTaken, false, "late intentions")]
    [InlineData(SupplySabotage.PostponedDropped, false, "late intentions")]
    [InlineData(SupplySabotage.RefusalAsOutage, false, "before the deregistration")]
    [InlineData(SupplySabotage.RestartUntold, false, "late intentions")]
    [InlineData(SupplySabotage.LayoutAsEndpoints, false, "late intentions|no convergence")]
    [InlineData(SupplySabotage.UnknownAsEmpty, false, "served as empty")]
    [InlineData(SupplySabotage.LateResponseTaken, false, "an older plan|before the deregistration")]
    [InlineData(SupplySabotage.OlderWatchTaken, false, "an older plan|before the deregistration")]
    [InlineData(SupplySabotage.LeaderlessWatchTaken, false, "an older plan|before the deregistration")]
    [InlineData(SupplySabotage.LossUntold, true, "no failover")]
    [InlineData(SupplySabotage.SilenceAsLoss, true, "moved without a loss")]
    [InlineData(SupplySabotage.UnknownAsNone, true, "lone target")]
    [InlineData(SupplySabotage.PredecessorUntold, true, "lone target|last known")]
    [InlineData(SupplySabotage.PassedOverAsUnhealthy, true, "old connection")]
    [InlineData(SupplySabotage.ReturnUntold, true, "old connection")]
    [InlineData(SupplySabotage.FarClustersUnstored, true, "last known")]
    [InlineData(SupplySabotage.UnknownAsHealthy, true, "back to a lost")]
    public void Each_sabotage_is_detected(SupplySabotage sabotage, bool isFar, string violation) =>
        Assert.Matches(violation, Assert.Throws<TrueException>(() => Run(Enumerable.Range(1, UsualSeeds), sabotage, isFar)).Message);

    private static void RunRefusals(IEnumerable<int> seeds, SupplySabotage sabotage)
    {
        foreach (int seed in seeds)
            new RefusalScenario(seed, sabotage).Run();
    }

    private static void Run(IEnumerable<int> seeds, SupplySabotage sabotage, bool isFar)
    {
        foreach (int seed in seeds)
        {
            if (isFar)
                new FarScenario(seed, sabotage).Run();
            else
                new PlanScenario(seed, sabotage).Run();
        }
    }
}
