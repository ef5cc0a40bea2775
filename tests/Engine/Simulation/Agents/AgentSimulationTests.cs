using Praetor.Tests.Support;

namespace Praetor.Tests.Simulation.Agents;

/// <summary>
/// Agents, their leader and the catalog on virtual time (http-agent 4). PRAETOR_SIM_FROM and PRAETOR_SIM_SEEDS select the seeds;
/// PRAETOR_SIM_TRACE=1 prints all events.
/// </summary>
[Collection(Alone.Name)]
[Seeded]
public sealed class AgentSimulationTests
{
    [Fact]
    public async Task The_catalog_follows_the_checks_or_the_doctor_names_the_difference()
    {
        int first = TestRun.Setting("PRAETOR_SIM_FROM", 1), count = TestRun.Setting("PRAETOR_SIM_SEEDS", 40);
        ITestOutputHelper? output = TestContext.Current.TestOutputHelper;
        Action<string>? trace = TestRun.Setting("PRAETOR_SIM_TRACE", 0) == 1 ? line => output?.WriteLine(line) : null;

        AgentTally total = await RunAsync(first, count, trace: trace);

        output?.WriteLine($"{count} seeds: {total}");
        Assert.True(count < 30 || (total.Checks > count * 10 && total.Differences > count && total.Renames > count),
            $"hardly anything happened: {total}");
    }

    [Fact]
    public async Task A_seed_determines_the_run() => Assert.Equal(await RunAsync(3, 1), await RunAsync(3, 1));

    [Fact]
    public async Task A_check_that_fails_after_a_start_does_not_wait_for_another_one_of_its_service() =>
        Assert.Equal(3, (await RunAsync(1928, 1)).Sessions);

    [Theory]
    [InlineData(AgentSabotage.RefusalIsFinal, "^(stale good news|found late)")]
    [InlineData(AgentSabotage.RefusalUntold, "^(unnamed difference|left over)")]
    [InlineData(AgentSabotage.GoneNamesakeDecides, "^(wrong node|changed by a restart|unnamed difference)")]
    [InlineData(AgentSabotage.ResultsForgotten, "^(changed by a restart|found late)")]
    [InlineData(AgentSabotage.LateFirstRun, "^found late")]
    [InlineData(AgentSabotage.ReloadRenewsTtls, "^stale good news", 32)]
    [InlineData(AgentSabotage.RepeatedIdUntold, "^(unnamed difference|left over)")]
    public async Task Every_sabotage_is_found(AgentSabotage sabotage, string violation, int firstSeed = 1)
    {
        SimulationException found = await Assert.ThrowsAsync<SimulationException>(() => RunAsync(firstSeed, 300, sabotage));

        TestContext.Current.TestOutputHelper?.WriteLine($"{sabotage}: {found.Message}");
        Assert.Matches(violation, found.InnerException!.Message);
    }

    private static Task<AgentTally> RunAsync(int first, int count, AgentSabotage sabotage = default, Action<string>? trace = null) =>
        OneThread.RunAsync(async () =>
        {
            var total = new AgentTally();
            for (int seed = first; seed < first + count; seed++)
                total = total.Add(await new AgentScenario(seed, sabotage, trace).RunAsync());
            return total;
        });
}
