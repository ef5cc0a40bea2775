using static Praetor.Tests.Simulation.ClusterSimulationTests;
using static Praetor.Tests.TestRun;

namespace Praetor.Tests.Simulation.Addresses;

/// <summary>Ways in which a remembered address is taken for its member.</summary>
public enum AddressSabotage
{
    None,

    /// <summary>An exchange merges with any agent that answers at the address of a member.</summary>
    AnyAnswerIsMerged,

    /// <summary>Any agent at the address of a member takes the rumours that are sent there.</summary>
    PacketsNameNoMember,

    /// <summary>The addresses of the previous run are joined like those of the configuration.</summary>
    FileIsJoined,
}

/// <summary>Clusters that reuse each other's addresses. The variables of <see cref="ClusterSimulationTests"/> select the seeds.</summary>
[Seeded]
public sealed class AddressSimulationTests
{
    [Fact]
    public void Every_agent_finds_its_own_cluster_and_no_other()
    {
        int first = Setting("PRAETOR_SIM_FROM", 1);
        int count = Setting("PRAETOR_SIM_SEEDS", 120);
        ITestOutputHelper? output = TestContext.Current.TestOutputHelper;
        Action<string>? trace = Setting("PRAETOR_SIM_TRACE", 0) == 1 ? line => output?.WriteLine(line) : null;
        int strangers = 0;

        foreach (int seed in Enumerable.Range(first, count))
        {
            var scenario = new AddressScenario(seed, trace: trace);
            scenario.Run();
            strangers += scenario.Strangers;
        }

        output?.WriteLine($"seeds {first} to {first + count - 1}: {strangers} strangers took an address");
        Assert.True(count < 30 || strangers > count, $"only {strangers} strangers took an address");
    }

    [Theory]
    [InlineData(AddressSabotage.AnyAnswerIsMerged, 1)]
    [InlineData(AddressSabotage.PacketsNameNoMember, 1)]
    [InlineData(AddressSabotage.FileIsJoined, 1)]
    public void Every_missing_repair_is_found(AddressSabotage sabotage, int knownSeed)
    {
        SimulationException found = Assert.Throws<SimulationException>(() =>
        {
            foreach (int seed in SeedsOfSabotage(knownSeed))
                new AddressScenario(seed, sabotage).Run();
        });

        TestContext.Current.TestOutputHelper?.WriteLine($"{sabotage}: {found.Message}");
        Assert.Contains(" lists ", found.Message.Split('\n')[0], StringComparison.Ordinal);
    }
}
