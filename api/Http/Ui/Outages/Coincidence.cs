namespace Praetor.Api.Http.Ui.Outages;

/// <summary>Tells a group that fails together from one whose members fail by chance (ui 4.1). Pure.</summary>
internal static class Coincidence
{
    /// <summary>How often unrelated failures may give a group of one size that stands out.</summary>
    private const double MaxChance = 0.01;

    /// <summary>True if at least two and at least half of a group fail, and the share that fails outside does not explain that.</summary>
    /// <param name="failing">Its members that fail.</param>
    /// <param name="size">All of its members.</param>
    /// <param name="allFailing">All that fail, also outside it.</param>
    /// <param name="all">All that there are.</param>
    public static bool StandsOut(int failing, int size, int allFailing, int all)
    {
        if (failing < 2 || 2 * failing < size || size >= all)
            return false;
        // Half a failure is added, because a few healthy others do not prove that others never fail.
        double shareOutside = (allFailing - failing + 0.5) / (all - size + 1);
        double groupsOfThisSize = (double)all / size;
        return Math.Log(groupsOfThisSize) + LogOfChoices(size, failing) + (failing * Math.Log(shareOutside)) < Math.Log(MaxChance);
    }

    /// <summary>The logarithm of the binomial coefficient.</summary>
    private static double LogOfChoices(int size, int chosen)
    {
        double sum = 0;
        for (int i = 1; i <= size - chosen; i++)
            sum += Math.Log((double)(chosen + i) / i);
        return sum;
    }
}
