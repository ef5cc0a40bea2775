using Praetor.Core.Views;

namespace Praetor.Tests.Simulation.Views;

/// <summary>Views of agents in a cluster with faults. PRAETOR_SIM_FROM and PRAETOR_SIM_SEEDS select the seeds.</summary>
[Seeded]
public sealed class ViewSimulationTests
{
    private const int UsualSeeds = 16;

    [Fact]
    public void Views_of_every_kind_equal_the_state_of_their_server()
    {
        int seeds = TestRun.Setting("PRAETOR_SIM_SEEDS", UsualSeeds);
        Dictionary<string, int> counts = [];

        foreach (int seed in Enumerable.Range(TestRun.Setting("PRAETOR_SIM_FROM", 1), seeds))
            new ViewScenario(seed, ViewSabotage.None, counts).Run();

        TestContext.Current.TestOutputHelper?.WriteLine(string.Join(", ", counts));
        string[] cases = ["compared", "with hidden rows", "confirmed", "resumed", "converged", "Rights", "Replaced", "Evicted", "TooLarge"];
        if (seeds < UsualSeeds)
            return;
        Assert.All(cases, each => Assert.True(counts.GetValueOrDefault(each) > seeds, $"too few cases of {each}"));
        Assert.All(["pushed", "polled"], each => Assert.True(counts.GetValueOrDefault(each) > seeds, $"too few deliveries were {each}"));
        Assert.All(["source Watch", "source Requests"], each => Assert.True(counts.GetValueOrDefault(each) > seeds, $"too rarely {each}"));
        Assert.True(counts.GetValueOrDefault("in pieces") > seeds, "too few views have travelled in pieces");
        // Only every fourth seed has streams that last long enough for this.
        Assert.True(counts.GetValueOrDefault("out of credit") > seeds / 16, "too few agents have run out of credit");
        Assert.True(counts.GetValueOrDefault("left") > seeds / 2, "too few agents have left a server");
        Assert.All(Enum.GetValues<ViewKind>(), kind =>
            Assert.True(counts.GetValueOrDefault($"changed {kind}") > seeds / 4, $"too few changes of views of the kind {kind}"));
    }

    [Slow]
    [Theory]
    [InlineData(ViewSabotage.ChangeDropped, "wrong (rows|index)")]
    [InlineData(ViewSabotage.DigestIgnored, "wrong rows")]
    [InlineData(ViewSabotage.BarrierNotAwaited, "stale read")]
    [InlineData(ViewSabotage.ResumeIndexIgnored, "index went back")]
    [InlineData(ViewSabotage.RestoreUnnoticed, "wrong index|index went back")]
    [InlineData(ViewSabotage.RightsKept, "wrong rights|hidden row")]
    [InlineData(ViewSabotage.RowsUnfiltered, "hidden row")]
    [InlineData(ViewSabotage.ChangeNotReported, "unreported change")]
    [InlineData(ViewSabotage.WritesWakeNobody, "no convergence|old answer")]
    [InlineData(ViewSabotage.CutServerKept, "old answer|no convergence after")]
    [InlineData(ViewSabotage.SilenceIgnored, "moved in an election")]
    [InlineData(ViewSabotage.GrantIgnored, "no convergence|old answer")]
    [InlineData(ViewSabotage.PushIsFree, "beyond the credit")]
    [InlineData(ViewSabotage.RefusedPushIgnored, "delivery is missing|no convergence")]
    [InlineData(ViewSabotage.LateResponseTaken, "taken back")]
    public void Every_sabotage_is_found(ViewSabotage sabotage, string violation)
    {
        SimulationException found = Assert.Throws<SimulationException>(() =>
        {
            for (int seed = 1; seed <= 50; seed++)
                new ViewScenario(seed, sabotage, []).Run();
        });

        Assert.Matches(violation, found.Message);
    }
}
