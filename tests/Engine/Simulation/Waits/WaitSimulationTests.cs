using Praetor.Core.State;
using static Praetor.Tests.TestRun;

namespace Praetor.Tests.Simulation.Waits;

/// <summary>Blocking queries. The variables of <see cref="ClusterSimulationTests"/> select the seeds.</summary>
[Seeded]
public sealed class WaitSimulationTests
{
    [Fact]
    public void No_watcher_sleeps_through_a_change_and_every_index_comes_to_rest()
    {
        Exception? found = Record.Exception(() => Run(Setting("PRAETOR_SIM_FROM", 1), Setting("PRAETOR_SIM_SEEDS", 10_000)));

        Assert.Null(found);
    }

    [Theory]
    [InlineData(WaitSabotage.TrustsLaggingState, "asleep")]
    [InlineData(WaitSabotage.ComparesInnerIndex, "restless")]
    [InlineData(WaitSabotage.WakesForAllRights, "needless")]
    [InlineData(WaitSabotage.IgnoresRights, "asleep")]
    [InlineData(WaitSabotage.ForgetsIndexOfRights, "restless")]
    public void Every_missing_repair_is_found(WaitSabotage sabotage, string demand)
    {
        SimulationException found = Assert.Throws<SimulationException>(() => Run(first: 1, count: 10_000, sabotage));

        Assert.StartsWith(demand, found.InnerException!.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_stream_waits_for_a_table_that_was_never_written() =>
        Assert.NotNull(new QueryWait(Asked: 0).After(new QuerySight(ResultIndex: 0, StateIndex: 5, RestoredAt: 0), content: null));

    private static void Run(int first, int count, WaitSabotage sabotage = WaitSabotage.None)
    {
        foreach (int seed in Enumerable.Range(first, count))
            new WaitScenario(seed, sabotage).Run();
    }
}
