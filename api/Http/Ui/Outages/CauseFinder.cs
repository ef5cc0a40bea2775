using System.Globalization;
using Praetor.Core.State;
using Praetor.Core.State.Catalog;
using Praetor.Core.State.Catalog.Rows;

namespace Praetor.Api.Http.Ui.Outages;

/// <summary>Groups failures by what they have in common (ui 4.1). All counts are of what the reader may see. Pure.</summary>
/// <param name="root">The state, as the reader may see it.</param>
/// <param name="failures">What fails in its local catalog.</param>
internal sealed class CauseFinder(StateRoot root, Failures failures)
{
    /// <summary>Fewer instances with one output are no group.</summary>
    private const int LeastAlike = 3;

    /// <summary>Fewer nodes that only share an output keep a line each, since all failed agents have the same one.</summary>
    private const int LeastAlikeNodes = 10;

    /// <summary>The line of a service says enough about fewer of its instances.</summary>
    private const int LeastAlikeOfOneService = 5;

    /// <summary>A rack or a tag says more than an output, so it wins over a somewhat larger group by output.</summary>
    private const double WeightOfPlace = 1.25;

    private int? _allInstances;

    private MetaGroups Groups => field ??= MetaGroups.Of(root);

    private int AllInstances => _allInstances ??= root.Catalog.CountInstances(static each => each.Kind != ServiceKinds.ConnectProxy);

    /// <summary>Returns the causes: first those that take the most services down, then the larger ones.</summary>
    public List<Cause> Find()
    {
        var explained = new HashSet<Failure>();
        List<NodeFailure> down = failures.Nodes.FindAll(static node => node.Harm == Harm.Down);
        List<Cause> causes = Apart(BestFirst(ByMeta(down, static nodes => $"{nodes} are down")), explained);
        causes.AddRange(Apart(NodesAlike(down.FindAll(node => !explained.Contains(node))), explained));
        causes.AddRange(down.Where(node => node.Hurt.Count > 1 && !explained.Contains(node))
            .Select(static node => new Cause($"Node {node.Node.Name} is down", [node])));

        List<InstanceFailure> instances = failures.Instances;
        IEnumerable<Cause> places = instances.GroupBy(static each => each.Service).SelectMany(ByTag)
            .Concat(ByMeta(instances, static nodes => $"Instances fail on {nodes}").Where(static cause => cause.Services.Count > 1));
        IEnumerable<Cause> bySize = Apart(BestFirst(places), [])
            .Select(static cause => (Cause: cause, Weight: cause.Members.Count * WeightOfPlace))
            .Concat(BySpecificOutput(instances).Select(static cause => (Cause: cause, Weight: (double)cause.Members.Count)))
            .OrderByDescending(static each => each.Weight).Select(static each => each.Cause);
        causes.AddRange(Apart(bySize, explained));
        causes.AddRange(ByPattern(instances.Where(each => !explained.Contains(each))));
        return [.. causes.OrderBy(static cause => (-cause.DownServices, -cause.Instances, -cause.Members.Count))];
    }

    /// <summary>A rack that has failed whole comes before its zone if half of that has failed, and after it if all has.</summary>
    private static IEnumerable<Cause> BestFirst(IEnumerable<Cause> places) =>
        places.OrderByDescending(static cause => cause.Members.Count * Math.Pow(cause.Share, 3));

    /// <summary>Returns each cause of which most members are not explained yet, and adds its members to those.</summary>
    private static List<Cause> Apart(IEnumerable<Cause> candidates, HashSet<Failure> explained)
    {
        var kept = new List<Cause>();
        foreach (Cause cause in candidates.Where(cause => 2 * cause.Members.Count(explained.Contains) < cause.Members.Count))
        {
            kept.Add(cause);
            explained.UnionWith(cause.Members);
        }

        return kept;
    }

    private static string Number(int value) => value.ToString("N0", CultureInfo.InvariantCulture);

    /// <summary>Unrelated services often share a text without an address. So that counts only if it is most of an outage.</summary>
    private static IEnumerable<Cause> BySpecificOutput(List<InstanceFailure> instances) =>
        instances.Where(static each => each.Pattern.Specific is not null).GroupBy(static each => each.Pattern.Specific)
            .Select(Alike).OfType<Cause>()
            .Where(cause => cause.Members[0].Pattern.OtherAddress is not null
                || (2 * cause.Members.Count > instances.Count && 2 * cause.DownServices > cause.Services.Count));

    /// <summary>Returns the cause of instances with one output; null if they are too few.</summary>
    private static Cause? Alike(IEnumerable<InstanceFailure> same)
    {
        if (same.Count() < LeastAlike)
            return null;
        List<InstanceFailure> members = [.. same];
        (HurtService first, int services) = (members[0].Service, members.DistinctBy(static each => each.Service).Count());
        if (services > 1)
            return new Cause($"{Number(members.Count)} instances of {Number(services)} services fail alike", members);
        if (members.Count < LeastAlikeOfOneService)
            return null;
        return new Cause($"{Number(members.Count)} of {Number(first.Instances)} instances of {first.Name} fail alike", members);
    }

    private IEnumerable<Cause> NodesAlike(IEnumerable<NodeFailure> nodes) =>
        from same in nodes.GroupBy(static node => (node.Check.Name, node.Pattern.Specific ?? node.Pattern.General))
        where same.Count() >= LeastAlikeNodes
        select new Cause($"{Number(same.Count())} of {Number(Groups.NodeCount)} nodes are down, in no pattern of their meta",
            [.. same]);

    /// <summary>Returns the pairs of node meta whose nodes stand out. The failures of one node come together.</summary>
    private IEnumerable<Cause> ByMeta(IReadOnlyList<Failure> all, Func<string, string> sentenceAbout)
    {
        if (all.Count < 2)
            return [];
        (int[] failingNodes, int allFailingNodes) = (new int[Groups.All.Length], 0);
        for (int at = 0; at < all.Count; at++)
        {
            if (at > 0 && ReferenceEquals(all[at].Node, all[at - 1].Node))
                continue;
            allFailingNodes++;
            foreach (MetaGroup group in Groups.OfNode(all[at].Node))
                failingNodes[group.Number]++;
        }

        Dictionary<int, List<Failure>> members = Groups.All
            .Where(group => Coincidence.StandsOut(failingNodes[group.Number], group.Size, allFailingNodes, Groups.NodeCount))
            .ToDictionary(static group => group.Number, static _ => new List<Failure>());
        foreach (Failure failure in members.Count == 0 ? [] : all)
        {
            foreach (MetaGroup group in Groups.OfNode(failure.Node))
                members.GetValueOrDefault(group.Number)?.Add(failure);
        }

        return members.Select(pair =>
        {
            (MetaGroup group, int failing) = (Groups.All[pair.Key], failingNodes[pair.Key]);
            string nodes = $"{Number(failing)} of {Number(group.Size)} nodes with {group.Key}={group.Value}";
            return new Cause(sentenceAbout(nodes), pair.Value) { Meta = (group.Key, group.Value), Share = (double)failing / group.Size };
        });
    }

    /// <summary>Returns the tags of a service whose instances stand out, while those without the tag are mostly well.</summary>
    private IEnumerable<Cause> ByTag(IGrouping<HurtService, InstanceFailure> failing)
    {
        (HurtService service, int allFailing) = (failing.Key, failing.Count());
        // A tag has at least the instances of the smallest variant, and half of them must fail.
        if (allFailing < 2 || service.Variants.Count < 2 || 2 * allFailing < service.Variants.Min(static each => each.Count))
            return [];
        Dictionary<string, int> sizes = service.Variants.SelectMany(static each => each.Tags.Distinct().Select(tag => (tag, each.Count)))
            .AggregateBy(static each => each.tag, 0, static (sum, each) => sum + each.Count).ToDictionary();
        return from same in failing.SelectMany(static each => each.Tags.Distinct().Select(tag => (tag, each)))
                   .GroupBy(static pair => pair.tag, static pair => pair.each)
               let count = same.Count()
               let size = sizes.GetValueOrDefault(same.Key)
               where size < service.Instances && 4.0 * (allFailing - count) / (service.Instances - size) <= (double)count / size
               where Coincidence.StandsOut(count, size, failures.Instances.Count, AllInstances)
               let text = $"{Number(count)} of {Number(size)} instances of {service.Name} with tag {same.Key} fail"
               select new Cause(text, [.. same]) { Share = (double)count / size };
    }

    /// <summary>Returns the patterns that take whole services. Single instances say "connection refused" any day.</summary>
    private IEnumerable<Cause> ByPattern(IEnumerable<InstanceFailure> instances)
    {
        foreach (Cause cause in instances.GroupBy(static each => each.Pattern.General).Select(Alike).OfType<Cause>())
        {
            // Each of these services has one member by definition, so only the further ones are evidence.
            (int first, int size) = (cause.Services.Count, cause.Services.Sum(static service => service.Instances));
            int further = cause.Members.Count - first;
            int allFailing = failures.Instances.Count - first;
            if (2 * further >= first && Coincidence.StandsOut(further, size - first, allFailing, AllInstances - first))
                yield return cause;
        }
    }
}
