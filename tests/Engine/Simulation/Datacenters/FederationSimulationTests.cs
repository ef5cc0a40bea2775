namespace Praetor.Tests.Simulation.Datacenters;

/// <summary>Several datacenters on virtual time (datacenters 4). PRAETOR_SIM_FROM and PRAETOR_SIM_SEEDS select the seeds: even ones have two datacenters, odd ones three.</summary>
[Seeded]
public sealed class FederationSimulationTests
{
    [Fact]
    public void Datacenters_lose_no_write_delete_nothing_that_the_primary_has_and_converge()
    {
        FederationTally[] runs = [.. Enumerable.Range(TestRun.Setting("PRAETOR_SIM_FROM", 1), TestRun.Setting("PRAETOR_SIM_SEEDS", 30))
            .Select(static seed => new SimulatedFederation(seed).Run())];

        var total = new FederationTally(runs.Sum(static run => run.Writes), runs.Sum(static run => run.Copies), runs.Sum(static run => run.Cuts), runs.Sum(static run => run.Leaders));
        TestContext.Current.TestOutputHelper?.WriteLine($"{runs.Length} seeds: {total}");
        Assert.True(runs.Length < 30 || (total.Copies > runs.Length * 20 && total.Cuts > runs.Length && total.Leaders > runs.Length * 4), $"hardly anything happened: {total}");
    }

    [Slow]
    [Fact]
    public void A_seed_determines_the_run() => Assert.Equal(new SimulatedFederation(3).Run(), new SimulatedFederation(3).Run());

    [Slow]
    [Theory]
    [InlineData(WanSabotage.StalePrimary, "^(step back|wrong deletion)")]
    [InlineData(WanSabotage.DeposedLeaderCopies, "^(step back|wrong deletion|applied twice)", 50)]
    [InlineData(WanSabotage.ChangeMissed, "^no convergence")]
    [InlineData(WanSabotage.DeletedForItsName, "^(step back|wrong deletion)", 46)]
    [InlineData(WanSabotage.LostWriteRepeated, "^applied twice")]
    [InlineData(WanSabotage.AckedBeforeCommit, "^lost write")]
    public void Every_sabotage_is_found(WanSabotage sabotage, string violation, int firstSeed = 1)
    {
        SimulationException found = Assert.Throws<SimulationException>(() =>
        {
            for (int seed = firstSeed; seed <= 200; seed++)
                new SimulatedFederation(seed, sabotage).Run();
        });

        TestContext.Current.TestOutputHelper?.WriteLine($"{sabotage}: {found.Message.Split('\n')[0]}");
        Assert.Matches(violation, found.InnerException!.Message);
    }
}
