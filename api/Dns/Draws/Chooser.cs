using Praetor.Api.Dns.Answers;
using Praetor.Api.Dns.Lookups;
using Praetor.Api.Dns.Names;
using Praetor.Core.State.Catalog;
using Praetor.Core.State.Catalog.Rosters;

namespace Praetor.Api.Dns.Draws;

/// <summary>Offers instances to a <see cref="Selection"/> in the order of an answer (dns 5). One per answering loop.</summary>
internal sealed class Chooser(Shuffler shuffler)
{
    private readonly UrnDraw _draw = new(shuffler);

    /// <summary>Draws from a service of the catalog. False if no instance matches, or the scope needs a build.</summary>
    public bool Draw(LookupScope scope, ServiceView view, in Wish wish, Selection selection)
    {
        if (!scope.MayRead(view) || view.Count == 0)
            return false;
        var kept = ServiceAnswers.Of(view.Roster, scope.Zone);
        if (kept.Find(view, wish, scope.IsInHurry, out Outline outline) is { } pool)
        {
            pool.Fill(selection, _draw);
            return pool.Count > 0;
        }

        scope.NeedsBuild = scope.IsInHurry;
        scope.IsTooLarge = kept.IsTooLarge || !view.Budget.Fits(view.Roster.Bytes);
        return !scope.IsInHurry && DrawFromRows(view, scope.Zone, wish, outline, selection);
    }

    /// <summary>Orders the shuffled result of a prepared query by weight, if the instances that are not critical differ in it.</summary>
    public IEnumerable<ServiceInstance> ByWeight(IReadOnlyList<ServiceInstance> found)
    {
        var weights = new List<int>(found.Count);
        (int least, int most) = (int.MaxValue, 0);
        foreach (ServiceInstance instance in found)
        {
            var health = InstanceHealth.Of(instance);
            weights.Add(InstanceAnswers.WeightOf(instance.Service, health));
            if (!health.IsCritical)
                (least, most) = (Math.Min(least, weights[^1]), Math.Max(most, weights[^1]));
        }

        int[]? order = least < most ? OrderOf(weights) : null;
        for (int i = 0; i < weights.Count; i++)
            yield return found[order?[i] ?? i];
    }

    /// <summary>Orders the healthy instances of a view that was put together for one question.</summary>
    public IEnumerable<InstanceAnswers> Shuffled(ServiceView view, DnsZone zone, DrawRule rule)
    {
        (List<RosterEntry> healthy, List<int> weights) = ([], []);
        foreach ((_, RosterEntry entry) in view.Roster.Entries.Scan([]))
        {
            if (!rule.IsHealthy(entry))
                continue;
            healthy.Add(entry);
            weights.Add(rule.IsOfAddresses ? InstanceAnswers.WeightOf(view.ServiceOf(entry), InstanceHealth.Of(view, entry)) : 1);
        }

        var preparer = new InstancePreparer(zone);
        foreach (int next in OrderOf(weights))
            yield return preparer.Prepare(view, healthy[next], keep: true);
    }

    private int[] OrderOf(List<int> weights)
    {
        // Positive floats sort as their bits do.
        long[] waits = new long[weights.Count];
        for (int i = 0; i < waits.Length; i++)
            waits[i] = ((long)BitConverter.SingleToInt32Bits((float)shuffler.Wait(weights[i])) << 32) | (uint)i;
        waits.AsSpan().Sort();
        return Array.ConvertAll(waits, static wait => (int)(wait & int.MaxValue));
    }

    /// <summary>
    /// Draws from a service that is too large to keep. Each instance waits as if it had the highest weight, and is decoded at its turn.
    /// A lighter one then waits the rest of its time.
    /// </summary>
    private bool DrawFromRows(ServiceView view, DnsZone zone, in Wish wish, Outline outline, Selection selection)
    {
        var waiting = new PriorityQueue<(RosterEntry Entry, bool IsWeighed), double>(view.Count);
        foreach ((_, RosterEntry entry) in view.Roster.Entries.Scan([]))
        {
            if (wish.Rule.IsHealthy(entry))
                waiting.Enqueue((entry, !wish.Rule.IsOfAddresses), shuffler.Wait(outline.MostWeight));
        }

        selection.Expect(wish.Port.ToString(), outline.Kinds);
        bool hasRecords = selection.TakesRecords && outline.MayHave(wish.Rule.Type), isFound = false;
        if (!hasRecords)
            selection.SeekHost();
        var preparer = new InstancePreparer(zone);
        while (!selection.IsFull && waiting.TryDequeue(out (RosterEntry Entry, bool IsWeighed) next, out double wait))
        {
            InstanceAnswers instance = preparer.Prepare(view, next.Entry);
            if (!wish.Matches(instance))
                continue;
            isFound = true;
            if (!hasRecords && !outline.MayHaveHost)
                break;
            if (next.IsWeighed || instance.Weight == outline.MostWeight)
                selection.Offer(instance);
            else
                waiting.Enqueue((next.Entry, true), wait * outline.MostWeight / Shuffler.RateOf(instance.Weight));
        }

        return isFound;
    }
}
