using Praetor.Core.State.Catalog;
using static Praetor.Api.Http.Ui.Outages.Cause;

namespace Praetor.Api.Http.Ui.Outages;

/// <summary>Finds the tags whose instances fail while the others of their service are well (ui 4.1). Pure.</summary>
/// <param name="catalog">The catalog.</param>
/// <param name="failures">What fails in it.</param>
/// <param name="nodes">Tells which instances can be compared.</param>
internal sealed class BadTags(CatalogTables catalog, Failures failures, LivingNodes nodes)
{
    /// <summary>The others of the service fail at most at this share of the tag's rate.</summary>
    private const double MostOfOthers = 0.25;

    public IEnumerable<Cause> Find() => failures.Instances.GroupBy(static each => each.Service).Where(MayHaveOne).SelectMany(Of);

    private static string KeyOf(string node, string id) => $"{node}\0{id}";

    /// <summary>Tells from the counts alone whether the instances of a service are worth reading.</summary>
    private bool MayHaveOne(IGrouping<HurtService, InstanceFailure> failing)
    {
        HurtService service = failing.Key;
        if (service.Running is not { Failing: >= Coincidence.LeastFailing, Well: > 0 } || service.Variants.Count < 2)
            return false;
        int absent = service.Instances - service.Running.Size;
        // A tag has at least the instances of the smallest variant, and half of them must fail.
        if (2 * service.Running.Failing < service.Variants.Min(static each => each.Count) - absent)
            return false;
        Dictionary<string, int> sizes = service.Variants.SelectMany(static each => each.Tags.Distinct().Select(tag => (tag, each.Count)))
            .AggregateBy(static each => each.tag, 0, static (sum, each) => sum + each.Count).ToDictionary();
        return failing.SelectMany(static each => each.Tags.Distinct()).CountBy(static tag => tag)
            .Any(pair => failures.StandsOut(new Sample(pair.Value, Math.Max(pair.Value, sizes.GetValueOrDefault(pair.Key) - absent))));
    }

    /// <summary>An instance on a node where other services fail too says nothing about its tags.</summary>
    private bool Counts(string node, ServiceRecord instance, HurtService service) =>
        nodes.Runs(node, instance) && !(nodes.Failing[node].Any(other => other.Service != service) && nodes.IsSick(node));

    private IEnumerable<Cause> Of(IGrouping<HurtService, InstanceFailure> failing)
    {
        HurtService service = failing.Key;
        List<(string Key, string[] Tags)> instances = [.. catalog.Service(service.Name).Instances
            .Where(each => Counts(each.Node.Name, each.Service, service))
            .Select(static each => (KeyOf(each.Node.Name, each.Service.Id), each.Service.Tags ?? []))];
        HashSet<string> failingKeys = [.. failing.Select(static each => KeyOf(each.Node.Name, each.Id))];
        failingKeys.IntersectWith(instances.Select(static each => each.Key));
        List<Suspect<string>> tags = [.. instances.SelectMany(static each => each.Tags.Distinct().Select(tag => (tag, each.Key)))
            .GroupBy(static pair => pair.tag, static pair => pair.Key).Select(static same => new Suspect<string>(same.Key, [.. same]))
            .Where(tag => tag.Members.Count >= Coincidence.LeastFailing && tag.Members.Count < instances.Count)];
        var all = new Sample(failingKeys.Count, instances.Count);
        return from tag in new Suspects(Coincidence.OfInstances, failingKeys, instances.Count, tags.Count).Choose(tags)
               let own = new Sample(tag.Members.Count(failingKeys.Contains), tag.Members.Count)
               where (all - own).Share <= MostOfOthers * own.Share && failures.StandsOut(own)
               let members = failing.Where(each => each.Tags.Contains(tag.Label)).ToList()
               let size = service.Variants.Where(each => each.Tags.Contains(tag.Label)).Sum(static each => each.Count)
               let text = $"{Number(members.Count)} of {Number(size)} instances of {service.Name} with tag {tag.Label} fail"
               select new Cause(text, members);
    }
}
