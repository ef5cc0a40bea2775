using static Praetor.Tests.TestRun;

namespace Praetor.Tests.Simulation.Memory;

/// <summary>Admission by a majority. The variables of <see cref="ClusterSimulationTests"/> select the seeds.</summary>
[Seeded]
public sealed class MemorySimulationTests
{
    [Fact]
    public void No_majority_dies_no_write_is_refused_without_need_and_a_delete_ends_a_refusal()
    {
        Exception? found = Record.Exception(() => Run(Setting("PRAETOR_SIM_FROM", 1), Setting("PRAETOR_SIM_SEEDS", 300)));

        Assert.Null(found);
    }

    [Theory]
    [InlineData(MemorySabotage.OnlyLeaderAdmits, "dead")]
    [InlineData(MemorySabotage.AllMustAdmit, "needless")]
    [InlineData(MemorySabotage.SilenceIsRoom, "dead")]
    [InlineData(MemorySabotage.WorkOnlyAtLeader, "dead")]
    [InlineData(MemorySabotage.OnlyWritesLook, "dead")]
    [InlineData(MemorySabotage.FixedBounds, "needless")]
    [InlineData(MemorySabotage.CachesStay, "needless")]
    [InlineData(MemorySabotage.OldRootsStay, "needless")]
    [InlineData(MemorySabotage.DeletesUnnoticed, "needless")]
    public void Every_missing_repair_is_found(MemorySabotage sabotage, string demand)
    {
        SimulationException found = Assert.Throws<SimulationException>(() => Run(first: 1, count: 1000, sabotage));

        Assert.StartsWith(demand, found.InnerException!.Message, StringComparison.Ordinal);
    }

    private static void Run(int first, int count, MemorySabotage sabotage = MemorySabotage.None)
    {
        foreach (int seed in Enumerable.Range(first, count))
            new MemoryScenario(seed, sabotage).Run();
    }
}
