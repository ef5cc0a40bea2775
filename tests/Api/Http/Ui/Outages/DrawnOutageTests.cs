namespace Praetor.Tests.Http.Ui.Outages;

/// <summary>The causes in drawn outages (ui 9). The seeds are fixed, since chance fools any rule now and then.</summary>
[Slow]
public sealed class DrawnOutageTests
{
    [Theory]
    [InlineData(1)]
    [InlineData(5_000_001)]
    public void In_a_thousand_outages_no_false_cause_is_named_and_nine_of_ten_planted_ones_are(int firstSeed)
    {
        var tally = new CauseTally(firstSeed, seeds: 1000);
        TestContext.Current.TestOutputHelper!.WriteLine(tally.ToString());

        Assert.Empty(tally.False);
        Assert.True(tally.NamedShare >= 0.9, tally.ToString());
    }
}
