using static Praetor.Tests.Simulation.ClusterSimulationTests;
using static Praetor.Tests.TestRun;

namespace Praetor.Tests.Simulation;

/// <summary>Clusters whose disks lose data. The variables of <see cref="ClusterSimulationTests"/> select the seeds.</summary>
[Seeded]
public sealed class DiskSimulationTests
{
    [Fact]
    public void One_damaged_disk_at_a_time_loses_no_write_and_stops_no_cluster()
    {
        (int first, int count) = (Setting("PRAETOR_SIM_FROM", 1), Setting("PRAETOR_SIM_SEEDS", 120));
        ITestOutputHelper? output = TestContext.Current.TestOutputHelper;
        Action<string>? trace = Setting("PRAETOR_SIM_TRACE", 0) == 1 ? line => output?.WriteLine(line) : null;

        int faults = Enumerable.Range(first, count).Sum(seed => SimulatedCluster.RunWithDiskFaults(seed, trace: trace));

        output?.WriteLine($"seeds {first} to {first + count - 1}: {faults} disk faults");
        Assert.True(count < 30 || faults > count * 2, $"only {faults} disk faults");
    }

    [Theory]
    [InlineData(Sabotage.LostEntriesIgnored, 9)]
    [InlineData(Sabotage.RecoveringServerVotes, 6)]
    [InlineData(Sabotage.CaughtUpTooEarly, 92)]
    [InlineData(Sabotage.DamageTakenForCrash, 15)]
    [InlineData(Sabotage.DamagedSnapshotKept, 423)]
    public void Every_missing_repair_is_found(Sabotage sabotage, int knownSeed)
    {
        SimulationException found = Assert.Throws<SimulationException>(() =>
        {
            foreach (int seed in SeedsOfSabotage(knownSeed))
                SimulatedCluster.RunWithDiskFaults(seed, sabotage);
        });

        TestContext.Current.TestOutputHelper?.WriteLine($"{sabotage}: {found.Message.Split('\n')[0]}");
    }
}
