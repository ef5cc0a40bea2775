namespace Praetor.Tests.Simulation.Leases;

/// <summary>Leases and fences in clusters with faults. PRAETOR_SIM_FROM and PRAETOR_SIM_SEEDS select the seeds.</summary>
[Seeded]
public sealed class LeaseSimulationTests
{
    private static IEnumerable<int> Seeds =>
        Enumerable.Range(TestRun.Setting("PRAETOR_SIM_FROM", 1), TestRun.Setting("PRAETOR_SIM_SEEDS", 20));

    [Fact]
    public void Leases_end_but_never_early() => Assert.True(Seeds.Average(static seed => new LeaseScenario(seed, LeaseSabotage.None).Run()) > 5);

    [Fact]
    public void Only_the_current_holder_passes_a_fence() => Assert.True(Seeds.Average(static seed => new FenceScenario(seed, LeaseSabotage.None).Run()) > 5);

    [Slow]
    [Theory]
    [InlineData(LeaseSabotage.ExpiredByName, "early expiry")]
    [InlineData(LeaseSabotage.RenewalNotLogged, "early expiry")]
    [InlineData(LeaseSabotage.TimesOutliveTerms, "no time to renew")]
    [InlineData(LeaseSabotage.QueuesLostInSnapshot, "zombie")]
    [InlineData(LeaseSabotage.FenceCheckedOnArrival, "former holder")]
    [InlineData(LeaseSabotage.OnlyLockIndexCompared, "former holder")]
    public void Every_sabotage_is_found(LeaseSabotage sabotage, string violation)
    {
        Scenario Of(int seed) => sabotage >= LeaseSabotage.FenceCheckedOnArrival ? new FenceScenario(seed, sabotage) : new LeaseScenario(seed, sabotage);

        SimulationException found = Assert.Throws<SimulationException>(() => Enumerable.Range(1, 200).Sum(seed => Of(seed).Run()));

        Assert.Contains(violation, found.Message, StringComparison.Ordinal);
    }
}
