namespace Praetor.Tests.Http.Ui.Outages;

/// <summary>The causes of the overview in drawn outages (ui 4.1). PRAETOR_SIM_FROM and PRAETOR_SIM_SEEDS select the seeds.</summary>
public sealed class DrawnOutageTests
{
    [Fact]
    public void No_false_cause_is_named_and_nine_of_ten_planted_ones_are()
    {
        var tally = new CauseTally(TestRun.Setting("PRAETOR_SIM_FROM", 1), TestRun.Setting("PRAETOR_SIM_SEEDS", 1000));
        TestContext.Current.TestOutputHelper!.WriteLine(tally.ToString());

        Assert.Empty(tally.False);
        Assert.True(tally.NamedShare >= 0.9, tally.ToString());
    }
}
