namespace Praetor.Api.Http.Ui.Outages;

/// <summary>The nodes or instances with one label.</summary>
internal sealed record Suspect<TLabel>(TLabel Label, IReadOnlyList<string> Members);

/// <summary>Chooses among labels that overlap, such as a zone and its racks, those that explain the failures best (ui 4.1). Pure.</summary>
/// <param name="coincidence">Knows what chance does.</param>
/// <param name="failing">The nodes or instances that fail.</param>
/// <param name="size">How many there are, with those that are well.</param>
/// <param name="tried">How many labels there are.</param>
internal sealed class Suspects(Coincidence coincidence, IReadOnlySet<string> failing, int size, int tried)
{
    private Sample All => new(failing.Count, size);

    /// <summary>Returns the labels that stand out. Of equal ones, the first is taken.</summary>
    public List<Suspect<TLabel>> Choose<TLabel>(IEnumerable<Suspect<TLabel>> suspects)
    {
        List<Counted<TLabel>> counted = [.. suspects.Select(each => new Counted<TLabel>(each, SampleOf(each.Members)))
            .Where(each => Coincidence.CanStandOut(each.Sample, All))];
        // A zone of which most has failed is either one cause, or some whole racks.
        List<Counted<TLabel>> wide = InTurn(counted.OrderByDescending(each => coincidence.Gain(each.Sample, All, tried)));
        List<Counted<TLabel>> pure = InTurn(counted.OrderByDescending(static each => each.Sample.Failing * Math.Pow(each.Sample.Share, 3)));
        return (LikelihoodOf(pure) > LikelihoodOf(wide) ? pure : wide).ConvertAll(static each => each.Suspect);
    }

    private Sample SampleOf(IReadOnlyList<string> members) => new(members.Count(failing.Contains), members.Count);

    private Sample Without<TLabel>(List<Counted<TLabel>> taken) => taken.Aggregate(All, static (rest, each) => rest - each.Sample);

    private double LikelihoodOf<TLabel>(List<Counted<TLabel>> taken) =>
        taken.Sum(each => Coincidence.Together(each.Sample) - Math.Log(tried)) + coincidence.Unrelated(Without(taken));

    /// <summary>Takes each label for the members that no earlier one has. Several lost racks must not hide each other.</summary>
    private List<Counted<TLabel>> InTurn<TLabel>(IEnumerable<Counted<TLabel>> ordered)
    {
        var covered = new HashSet<string>(StringComparer.Ordinal);
        var taken = new List<Counted<TLabel>>();
        Sample rest = All;
        foreach (Counted<TLabel> each in ordered)
        {
            Sample own = SampleOf([.. each.Suspect.Members.Where(member => !covered.Contains(member))]);
            if (2 * own.Failing <= each.Sample.Failing || !Coincidence.CanStandOut(own, rest) || coincidence.Gain(own, rest, tried: 1) <= 0)
                continue;
            taken.Add(each with { Sample = own });
            covered.UnionWith(each.Suspect.Members);
            rest -= own;
        }

        // Each must stand out against what none of them has, and that grows by each one that does not.
        while (taken.RemoveAll(each => !coincidence.StandsOut(each.Sample, rest + each.Sample, tried)) > 0)
            rest = Without(taken);
        return taken;
    }

    private sealed record Counted<TLabel>(Suspect<TLabel> Suspect, Sample Sample);
}
