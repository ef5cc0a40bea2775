namespace Praetor.Tests.Simulation;

/// <summary>Conditional restores in clusters with faults. PRAETOR_SIM_FROM and PRAETOR_SIM_SEEDS select the seeds.</summary>
[Seeded]
public sealed class RestoreSimulationTests
{
    [Fact]
    public void A_conditional_restore_undoes_no_write() =>
        Assert.True(Run(TestRun.Setting("PRAETOR_SIM_FROM", 1), TestRun.Setting("PRAETOR_SIM_SEEDS", 10), isCheckedOnArrival: false) > 3);

    [Fact]
    public void A_stamp_that_is_compared_outside_the_log_is_found() =>
        Assert.Contains("lost write", Assert.Throws<SimulationException>(() => Run(1, 50, isCheckedOnArrival: true)).Message, StringComparison.Ordinal);

    private static double Run(int first, int count, bool isCheckedOnArrival) => Enumerable.Range(first, count).Average(seed => new RestoreScenario(seed, isCheckedOnArrival).Run());
}
