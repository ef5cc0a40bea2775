using static Praetor.Tests.Simulation.ClusterSimulationTests;
using static Praetor.Tests.TestRun;

namespace Praetor.Tests.Simulation.Sickness;

/// <summary>Servers that are alive but sick. The variables of <see cref="ClusterSimulationTests"/> select the seeds.</summary>
[Seeded]
public sealed class SicknessSimulationTests
{
    [Fact]
    public void No_seed_finds_a_sickness_that_stops_progress()
    {
        int first = Setting("PRAETOR_SIM_FROM", 1);
        int count = Setting("PRAETOR_SIM_SEEDS", 120);
        ITestOutputHelper? output = TestContext.Current.TestOutputHelper;
        Action<string>? trace = Setting("PRAETOR_SIM_TRACE", 0) == 1 ? line => output?.WriteLine(line) : null;

        HashSet<Ailment> drawn = [.. Enumerable.Range(first, count).Select(seed => SicknessScenario.Run(seed, trace: trace).Ailment)];

        Assert.True(count < 120 || drawn.Count == Enum.GetValues<Ailment>().Length, $"only {drawn.Count} ailments were drawn");
    }

    [Slow]
    [Theory]
    [InlineData(MissingRepair.AgeByHeartbeat, 5, "age")]
    [InlineData(MissingRepair.AsideAmongEquals, 60, "election|move")]
    [InlineData(MissingRepair.HandoverToAnyone, 114, "election")]
    [InlineData(MissingRepair.FixedElectionDeadline, 104, "election: no leader is elected")]
    [InlineData(MissingRepair.GossipTrusted, 4, "members: a healthy host")]
    [InlineData(MissingRepair.GivesWayAgain, 14, "election: leadership circles")]
    [InlineData(MissingRepair.StaysWhileBehind, 29, "write")]
    [InlineData(MissingRepair.LossUnnoticed, 6, "write|healing")]
    [InlineData(MissingRepair.StaysWithoutCalls, 7, "write")]
    [InlineData(MissingRepair.BlameWithoutWitnesses, 3, "election")]
    [InlineData(MissingRepair.KeepsAgentsWithoutCalls, 88, "write")]
    public void Every_missing_repair_is_found(MissingRepair missing, int knownSeed, string demand)
    {
        SimulationException found = Assert.Throws<SimulationException>(() =>
        {
            foreach (int seed in SeedsOfSabotage(knownSeed))
                SicknessScenario.Run(seed, missing);
        });

        TestContext.Current.TestOutputHelper?.WriteLine($"{missing}: {found.Message.Split('\n')[0]}");
        Assert.Matches($"^({demand})", found.InnerException!.Message);
    }
}
