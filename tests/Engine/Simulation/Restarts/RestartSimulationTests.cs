using static Praetor.Tests.Simulation.ClusterSimulationTests;
using static Praetor.Tests.TestRun;

namespace Praetor.Tests.Simulation.Restarts;

/// <summary>Faults that stopping and joining must not have.</summary>
public enum RestartSabotage
{
    None,

    /// <summary>A signal removes a server as the command <c>leave</c> does.</summary>
    SignalLeavesLikeCommand,

    /// <summary>A leader that is leaving changes the configuration like any other.</summary>
    LeavingLeaderRemoves,

    /// <summary>A leaving server loses its vote, whatever min_quorum says.</summary>
    MinQuorumIgnored,

    /// <summary>A leaving server loses its vote before the leader can know who stops with it.</summary>
    DemotedAtOnce,

    /// <summary>A former voter waits for the stabilization time.</summary>
    FormerVoterWaits,

    /// <summary>A client agent that knows failed servers does not join again.</summary>
    FailedServersCount,

    /// <summary>A server joins only until its first success.</summary>
    ServersJoinOnce,
}

/// <summary>Servers that stop together and return. The variables of <see cref="ClusterSimulationTests"/> select the seeds.</summary>
[Seeded]
public sealed class RestartSimulationTests
{
    [Fact]
    public void Any_majority_of_the_original_disks_has_a_leader_again()
    {
        (int first, int count) = (Setting("PRAETOR_SIM_FROM", 1), Setting("PRAETOR_SIM_SEEDS", 60));
        ITestOutputHelper? output = TestContext.Current.TestOutputHelper;
        Action<string>? trace = Setting("PRAETOR_SIM_TRACE", 0) == 1 ? line => output?.WriteLine(line) : null;

        int demotions = Enumerable.Range(first, count).Sum(seed => new RestartScenario(seed, trace: trace).Run());

        output?.WriteLine($"seeds {first} to {first + count - 1}: {demotions} servers gave up their vote");
        Assert.True(count < 60 || demotions > count / 20, $"only {demotions} servers gave up their vote");
    }

    [Slow]
    [Theory]
    [InlineData(RestartSabotage.SignalLeavesLikeCommand, 17)]
    [InlineData(RestartSabotage.LeavingLeaderRemoves, 23)]
    [InlineData(RestartSabotage.MinQuorumIgnored, 23)]
    [InlineData(RestartSabotage.DemotedAtOnce, 47)]
    [InlineData(RestartSabotage.FormerVoterWaits, 3)]
    [InlineData(RestartSabotage.FailedServersCount, 9)]
    [InlineData(RestartSabotage.ServersJoinOnce, 11)]
    public void Every_missing_repair_is_found(RestartSabotage sabotage, int knownSeed)
    {
        SimulationException found = Assert.Throws<SimulationException>(() =>
        {
            foreach (int seed in SeedsOfSabotage(knownSeed))
                new RestartScenario(seed, sabotage).Run();
        });

        TestContext.Current.TestOutputHelper?.WriteLine($"{sabotage}: {found.Message.Split('\n')[0]}");
    }
}
