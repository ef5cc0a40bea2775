using Praetor.Core.State.Catalog;
using Praetor.Tests.Simulation;
using static Praetor.Tests.TestRun;

namespace Praetor.Tests.ReadModel;

/// <summary>What clients read, against the catalog's model. PRAETOR_SIM_FROM and PRAETOR_SIM_SEEDS select the seeds.</summary>
[Seeded]
public sealed class ReadModelTests
{
    [Fact]
    public async Task Servers_and_views_answer_as_the_model()
    {
        (int all, int inViews) = (0, 0);
        List<string> found = [];
        foreach (int seed in Enumerable.Range(Setting("PRAETOR_SIM_FROM", 1), Setting("PRAETOR_SIM_SEEDS", 20)))
        {
            if (await Record.ExceptionAsync(new ReadScenario(seed) { BeforeAsking = Count }.RunAsync) is { } fault)
                found.Add(found.Count == 0 ? fault.ToString() : fault.Message);
        }

        TestContext.Current.TestOutputHelper!.WriteLine($"{all} answers, {inViews} of them from views");
        Assert.True(found.Count == 0, $"{found.Count} seeds fail:\n{string.Join('\n', found.Take(20))}");
        Assert.NotEqual(0, inViews);

        void Count(ModelQuestion question, Moment moment) => (all, inViews) = (all + 1, inViews + (moment.View is null ? 0 : 1));
    }

    [Theory]
    [InlineData("server")]
    [InlineData("view")]
    public Task A_stale_piece_is_found(string place) => FindAsync("health/service/", place, PlantedFaults.KeepStalePiece);

    [Theory]
    [InlineData("server")]
    [InlineData("view")]
    public Task A_stale_record_of_DNS_is_found(string place) => FindAsync(".service.consul", place, PlantedFaults.MissChange);

    /// <summary>Looks for a seed that gets a wrong answer with the fault, and none without.</summary>
    private static async Task FindAsync(string target, string place, Action<CatalogTables> plant)
    {
        string[] signs = [target, $"({place},", "wrong content"];
        for (int seed = 1; seed <= 100; seed++)
        {
            if (await Record.ExceptionAsync(new ReadScenario(seed) { BeforeAsking = PlantThere }.RunAsync) is SimulationException found
                && signs.All(found.Message.Contains))
            {
                TestContext.Current.TestOutputHelper!.WriteLine(found.Message);
                await new ReadScenario(seed).RunAsync();
                return;
            }
        }

        Assert.Fail("no seed finds the planted fault");

        void PlantThere(ModelQuestion question, Moment moment)
        {
            if ($"{question}".Contains(target, StringComparison.Ordinal) && (moment.View is null) == (place == "server"))
                plant(moment.Root.Catalog);
        }
    }
}
