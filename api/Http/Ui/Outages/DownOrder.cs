namespace Praetor.Api.Http.Ui.Outages;

/// <summary>A service that is down.</summary>
/// <param name="Name">Its name.</param>
/// <param name="Dependents">The services that call it, or name its address in their outputs.</param>
/// <param name="Since">When it failed, in milliseconds. Null if that is not known.</param>
/// <param name="Index">Orders failures of the same moment.</param>
internal sealed record DownService(string Name, IReadOnlyCollection<string> Dependents, long? Since, long Index);

/// <summary>Orders the services that are down so that each comes before those that it has taken with it (ui 4.1). Pure.</summary>
internal static class DownOrder
{
    /// <summary>Failures with a longer gap between them are of different outages.</summary>
    private const long GapMs = 5 * 60_000;

    public static List<DownService> Of(IReadOnlyList<DownService> down)
    {
        List<DownService> byTime = ByTime(down);
        Dictionary<string, DownService> left = new(StringComparer.OrdinalIgnoreCase);
        byTime.ForEach(each => left[each.Name] = each);
        HashSet<string> callers = new(down.SelectMany(static each => each.Dependents), StringComparer.OrdinalIgnoreCase);
        var chains = new List<List<DownService>>();
        // A service that calls a down one begins a chain only if the calls form a circle.
        foreach (DownService first in byTime.OrderBy(each => callers.Contains(each.Name)).Where(each => left.Remove(each.Name)))
        {
            List<DownService> chain = [first];
            for (int at = 0; at < chain.Count; at++)
            {
                foreach (string name in chain[at].Dependents)
                {
                    if (left.Remove(name, out DownService? dependent))
                        chain.Add(dependent);
                }
            }

            chains.Add(chain);
        }

        // A gone service that has taken no other with it may be an upstream that nobody uses.
        return [.. chains.OrderByDescending(static chain => (chain.Count, chain is not [{ Since: null }], chain[0].Dependents.Count))
            .SelectMany(static chain => chain)];
    }

    /// <summary>Returns the first of a service's failures in its latest outage. An instance that died long ago does not date it.</summary>
    /// <param name="failures">At least one.</param>
    /// <param name="momentOf">Returns the time of a failure in milliseconds, and its index.</param>
    public static T FirstOfLatest<T>(IEnumerable<T> failures, Func<T, (long Since, long Index)> momentOf)
    {
        var dated = failures.Select(failure => (Failure: failure, Moment: momentOf(failure))).ToList();
        long latest = dated.Max(static each => each.Moment.Since);
        return dated.Where(each => latest - each.Moment.Since <= GapMs).MinBy(static each => each.Moment).Failure;
    }

    /// <summary>Begins with the latest outage, and within each with its first failure. So an old failure does not lead.</summary>
    private static List<DownService> ByTime(IReadOnlyList<DownService> down)
    {
        var outages = new List<List<DownService>>();
        foreach (DownService each in down.OrderBy(static each => (each.Since, each.Index)))
        {
            if (outages.Count > 0 && each.Since - outages[^1][^1].Since <= GapMs)
                outages[^1].Add(each);
            else
                outages.Add([each]);
        }

        outages.Reverse();
        return [.. outages.SelectMany(static outage => outage)];
    }
}
