namespace Praetor.Api.Http.Ui.Outages;

/// <summary>Some nodes or instances, and how many of them fail.</summary>
internal readonly record struct Sample(int Failing, int Size)
{
    public int Well => Size - Failing;

    public double Share => (double)Failing / Size;

    /// <summary>True if at least one and at least half of them fail.</summary>
    public bool MostlyFails => Failing > 0 && 2 * Failing >= Size;

    public static Sample operator +(Sample one, Sample other) => new(one.Failing + other.Failing, one.Size + other.Size);

    public static Sample operator -(Sample all, Sample part) => new(all.Failing - part.Failing, all.Size - part.Size);
}

/// <summary>Tells a group that fails together from one whose members fail by chance (ui 4.1). Pure.</summary>
/// <remarks>All results are logarithms of likelihoods, or of their ratios.</remarks>
/// <param name="widespread">How often a large share fails without any pattern. Otherwise about one of sixty fails.</param>
internal sealed class Coincidence(double widespread)
{
    /// <summary>Any two may share a label.</summary>
    public const int LeastFailing = 3;

    /// <summary>Among many small groups, three nodes with one label still fail by chance now and then.</summary>
    public const int LeastFailingNodes = 4;

    /// <summary>A common cause must explain a group so many times better than chance does, in any of the groups that were tried.</summary>
    private const double LeastOdds = 1000;

    /// <summary>A bad place multiplies the odds of a failure by this.</summary>
    private const double OddsAtBadPlace = 100;

    /// <summary>Hosts are lost in numbers when a provider has trouble, or by a restart of all.</summary>
    public static Coincidence OfLostNodes { get; } = new(0.05);

    /// <summary>That most instances of a living node fail is rare.</summary>
    public static Coincidence OfSickNodes { get; } = new(0.002);

    /// <summary>A service under too much load loses any share of its instances.</summary>
    public static Coincidence OfInstances { get; } = new(0.03);

    /// <summary>The likelihood of a group under a cause of its own, which takes nearly all.</summary>
    public static double Together(Sample group) => WithUnknownRate(group, failing: 2, well: 0.5);

    /// <summary>
    /// How much better a bad place explains which instances of one service fail, than a blind draw of as many does. It is 0 for a service
    /// that fails everywhere, or runs only there.
    /// </summary>
    public static double OfPlace(Sample inside, Sample all)
    {
        double sum = double.NegativeInfinity;
        for (int drawn = Math.Max(0, inside.Size - all.Well); drawn <= Math.Min(inside.Size, all.Failing); drawn++)
        {
            double ways = Choices(all.Failing, drawn) + Choices(all.Well, inside.Size - drawn);
            sum = Plus(sum, ways + ((drawn - inside.Failing) * Math.Log(OddsAtBadPlace)));
        }

        return Choices(all.Size, inside.Size) - sum;
    }

    /// <summary>The likelihood of failures that have nothing to do with each other.</summary>
    public double Unrelated(Sample all) => Plus(
        Math.Log(1 - widespread) + WithUnknownRate(all, failing: 0.5, well: 30),
        Math.Log(widespread) + WithUnknownRate(all, failing: 1, well: 1));

    /// <summary>How much better a cause of one group explains all failures than chance does.</summary>
    /// <param name="group">The group.</param>
    /// <param name="all">The group with all others.</param>
    /// <param name="tried">Among how many groups it was picked.</param>
    public double Gain(Sample group, Sample all, double tried) =>
        Together(group) + Unrelated(all - group) - Unrelated(all) - Math.Log(tried);

    /// <summary>True if a group mostly fails, and the others are so well that chance does not explain it.</summary>
    public bool StandsOut(Sample group, Sample all, double tried) =>
        CanStandOut(group, all) && Gain(group, all, tried) >= Math.Log(LeastOdds);

    public static bool CanStandOut(Sample group, Sample all) =>
        group is { Failing: >= LeastFailing, MostlyFails: true } && (all - group) is { Well: > 0, Failing: >= 0 };

    /// <summary>The likelihood at a rate of failure that is known only as well as from so many earlier ones.</summary>
    private static double WithUnknownRate(Sample sample, double failing, double well) =>
        Beta(failing + sample.Failing, well + sample.Well) - Beta(failing, well);

    private static double Plus(double one, double other) => Math.Max(one, other) + Math.Log(1 + Math.Exp(-Math.Abs(one - other)));

    private static double Choices(int size, int chosen) => Gamma(size + 1) - Gamma(chosen + 1) - Gamma(size - chosen + 1);

    private static double Beta(double one, double other) => Gamma(one) + Gamma(other) - Gamma(one + other);

    /// <summary>Stirling's series, which is exact enough from 8 on.</summary>
    private static double Gamma(double value)
    {
        double skipped = 1;
        for (; value < 8; value++)
            skipped *= value;
        return ((value - 0.5) * Math.Log(value)) - value + (Math.Log(Math.Tau) / 2) + (1 / (12 * value)) - Math.Log(skipped);
    }
}
