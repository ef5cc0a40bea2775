using static Praetor.Tests.TestRun;

namespace Praetor.Tests.Simulation.Sickness;

/// <summary>Servers whose state differs. The variables of <see cref="ClusterSimulationTests"/> select the seeds.</summary>
[Seeded]
public sealed class SetAsideSimulationTests
{
    [Fact]
    public void A_good_server_leads_again_also_if_one_that_is_set_aside_has_the_longest_log()
    {
        int count = Setting("PRAETOR_SIM_SEEDS", 120);

        int hard = Enumerable.Range(Setting("PRAETOR_SIM_FROM", 1), count).Count(static seed => SetAsideScenario.Run(seed));

        Assert.True(count < 120 || hard >= count / 10, $"only {hard} seeds needed a server that is set aside");
    }

    [Theory]
    [InlineData(SetAsideSabotage.NeverLeads, "stuck")]
    [InlineData(SetAsideSabotage.KeepsLeading, "stuck")]
    [InlineData(SetAsideSabotage.LeadsAsUsual, "writes|eager")]
    public void Every_missing_rule_is_found(SetAsideSabotage sabotage, string demand)
    {
        SimulationException found = Assert.Throws<SimulationException>(() =>
        {
            for (int seed = 1; seed <= 120; seed++)
                SetAsideScenario.Run(seed, sabotage);
        });

        Assert.Matches($"^({demand})", found.InnerException!.Message);
    }
}
