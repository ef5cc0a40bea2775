using static Praetor.Tests.Simulation.ClusterSimulationTests;
using static Praetor.Tests.TestRun;

namespace Praetor.Tests.Simulation;

/// <summary>Slow links, large entries and little memory. The variables of <see cref="ClusterSimulationTests"/> select the seeds.</summary>
[Seeded]
public sealed class SizeSimulationTests
{
    [Fact]
    public void Every_server_catches_up_within_its_memory_while_the_writes_go_on()
    {
        (int first, int count) = (Setting("PRAETOR_SIM_FROM", 1), Setting("PRAETOR_SIM_SEEDS", 40));
        ITestOutputHelper? output = TestContext.Current.TestOutputHelper;
        Action<string>? trace = Setting("PRAETOR_SIM_TRACE", 0) == 1 ? line => output?.WriteLine(line) : null;

        int releases = Enumerable.Range(first, count).Sum(seed => SimulatedCluster.RunWithSizes(seed, trace: trace));

        output?.WriteLine($"seeds {first} to {first + count - 1}: {releases} states released");
        Assert.True(count < 30 || releases >= count / 10, $"only {releases} states were released");
    }

    [Slow]
    [Theory]
    [InlineData(Sabotage.CompactedBehindSnapshot, 3, "progress")]
    [InlineData(Sabotage.OldStateKept, 3, "memory")]
    [InlineData(Sabotage.BacklogKept, 3, "memory")]
    [InlineData(Sabotage.SnapshotsByCount, 3, "disk")]
    public void Every_missing_repair_is_found(Sabotage sabotage, int knownSeed, string invariant)
    {
        SimulationException found = Assert.Throws<SimulationException>(() =>
        {
            foreach (int seed in SeedsOfSabotage(knownSeed))
                SimulatedCluster.RunWithSizes(seed, sabotage);
        });

        TestContext.Current.TestOutputHelper?.WriteLine($"{sabotage}: {found.Message.Split('\n')[0]}");
        Assert.StartsWith(invariant, found.InnerException!.Message, StringComparison.Ordinal);
    }
}
