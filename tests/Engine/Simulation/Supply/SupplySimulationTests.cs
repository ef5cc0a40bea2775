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

    [Theory]
    [InlineData(SupplySabotage.TwoSourcesOfIntentions, false, "an older plan|late intentions|before the deregistration")]
    [InlineData(SupplySabotage.WholePlanUntold, false, "late intentions|an older plan|endpoints removed")]
    [InlineData(SupplySabotage.EndpointsForgotten, false, "endpoints removed|has not waited")]
    [InlineData(SupplySabotage.LookCountsAsTaken, false, "late intentions")]
    [InlineData(SupplySabotage.PostponedDropped, false, "late intentions")]
    [InlineData(SupplySabotage.RefusalAsOutage, false, "before the deregistration")]
    [InlineData(SupplySabotage.RestartUntold, false, "late intentions")]
    [InlineData(SupplySabotage.LossUntold, true, "no failover")]
    [InlineData(SupplySabotage.SilenceAsLoss, true, "moved without a loss")]
    [InlineData(SupplySabotage.UnknownAsNone, true, "lone target")]
    [InlineData(SupplySabotage.PredecessorUntold, true, "lone target")]
    public void Each_sabotage_is_detected(SupplySabotage sabotage, bool isFar, string violation) =>
        Assert.Matches(violation, Assert.Throws<TrueException>(() => Run(Enumerable.Range(1, UsualSeeds), sabotage, isFar)).Message);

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
