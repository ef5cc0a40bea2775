namespace Praetor.Api.Http.Ui.Outages;

/// <summary>Finds the pairs of node meta where services fail that are well elsewhere, although the nodes live (ui 4.1). Pure.</summary>
internal sealed class SickPlaces(Failures failures, LivingNodes nodes, Lazy<MetaGroups> groups)
{
    /// <summary>The place must explain which instances of the services fail so many times better than chance does.</summary>
    private const double LeastOdds = 1000;

    /// <summary>The same without the service that speaks most for it. One service alone may fail by its version.</summary>
    private const double LeastOddsOfOthers = 10;

    public IEnumerable<Cause> Find()
    {
        if (nodes.Failing.Count < Coincidence.LeastFailing)
            return [];
        List<Suspect<MetaGroup>> suspects = [.. Crowded().Where(group => AreEnough(group.Nodes.Count(nodes.IsSick)))
            .Select(group => new Suspect<MetaGroup>(group, group.Nodes.FindAll(node => nodes.ServicesOn(node).Any())))];
        if (suspects.Count == 0)
            return [];
        // The instances of one node fail together, so nodes are counted first.
        HashSet<string> sick = [.. nodes.Failing.Select(static same => same.Key).Where(nodes.IsSick)];
        return new Suspects(Coincidence.OfSickNodes, sick, groups.Value.NodeCount - nodes.AbsentCount, groups.Value.Tried)
            .Choose(suspects).Select(static each => each.Label).Select(CauseOf).OfType<Cause>();
    }

    /// <summary>Three nodes are enough if they are a quarter of all, as the zone of a small cluster is.</summary>
    private bool AreEnough(int sick) =>
        sick >= Coincidence.LeastFailingNodes || (sick >= Coincidence.LeastFailing && 4 * sick >= groups.Value.NodeCount);

    /// <summary>Returns the groups with twice as many failures for each node as the others have. Only these are worth reading.</summary>
    private IEnumerable<MetaGroup> Crowded()
    {
        long all = nodes.Failing.Sum(static same => same.Count());
        return nodes.Failing.SelectMany(same => groups.Value.OfNode(same.First().Node).Select(group => (Group: group, Count: same.Count())))
            .AggregateBy(static each => each.Group, 0L, static (sum, each) => sum + each.Count)
            .Where(pair => pair.Value * (groups.Value.NodeCount - pair.Key.Nodes.Count) > 2 * (all - pair.Value) * pair.Key.Nodes.Count)
            .Select(static pair => pair.Key);
    }

    /// <summary>Compares each service inside the group with itself outside. Returns null if the place makes no difference.</summary>
    private Cause? CauseOf(MetaGroup group)
    {
        List<HurtService?> running = [.. group.Nodes.SelectMany(nodes.ServicesOn)];
        ILookup<HurtService, InstanceFailure> failing = group.Nodes.SelectMany(node => nodes.Failing[node])
            .ToLookup(static each => each.Service);
        List<Part> parts = [.. running.OfType<HurtService>().CountBy(static service => service)
            .Select(pair => new Part(pair.Key, new Sample(failing[pair.Key].Count(), pair.Value)))];
        int controlled = parts.Where(static part => part.IsWellOutside).Sum(static part => part.Inside.Failing);
        int comparable = running.Count - parts.Where(static part => !part.IsWellOutside).Sum(static part => part.Inside.Size);
        if (!new Sample(controlled, comparable).MostlyFails)
            return null;
        List<double> evidence = parts.ConvertAll(static part => Coincidence.OfPlace(part.Inside, part.Service.Running));
        if (evidence.Sum() < Math.Log(LeastOdds) || evidence.Sum() - evidence.Max() < Math.Log(LeastOddsOfOthers))
            return null;

        // What runs only here has no control of its own, but has failed with the others.
        HashSet<string> names = [.. group.Nodes];
        List<InstanceFailure> members = [.. failures.Instances.GroupBy(static each => each.Service).SelectMany(same =>
            same.Where(each => names.Contains(each.Node.Name)).ToList() is var inside && IsOfPlace(same.Key, inside.Count) ? inside : [])];
        return new Cause($"Instances fail on {group.Some(members.DistinctBy(static each => each.Node.Name).Count())}", members)
        {
            Meta = (group.Key, group.Value),
        };
    }

    /// <summary>True if a service has no more failures outside the group than instances that are well.</summary>
    private static bool IsOfPlace(HurtService service, int failingInside) =>
        service.Running.Failing - failingInside <= service.Running.Well;

    /// <summary>The instances of one service in a group.</summary>
    private sealed record Part(HurtService Service, Sample Inside)
    {
        public bool IsWellOutside => Service.Running - Inside is { Size: > 0 } outside && outside.Failing <= outside.Well;
    }
}
