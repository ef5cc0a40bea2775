using Praetor.Core.State;

namespace Praetor.Api.Http.Ui.Outages;

/// <summary>Groups failures by what they have in common (ui 4.1). All counts are of what the reader may see. Pure.</summary>
/// <param name="root">The state, as the reader may see it.</param>
/// <param name="failures">What fails in its local catalog.</param>
internal sealed class CauseFinder(StateRoot root, Failures failures)
{
    /// <summary>A rack or a tag with a control says more than an address, so it wins over a somewhat larger group by address.</summary>
    private const double WeightOfLabel = 1.25;

    /// <summary>Returns the causes: first those that take the most services down, then the larger ones.</summary>
    public List<Cause> Find()
    {
        var groups = new Lazy<MetaGroups>(() => MetaGroups.Of(root));
        var living = new LivingNodes(root.Catalog, failures);
        var outputs = new AlikeOutputs(failures);
        IEnumerable<Cause> bySize = new SickPlaces(failures, living, groups).Find()
            .Concat(new BadTags(root.Catalog, failures, living).Find())
            .Select(static cause => (Cause: cause, Weight: cause.Members.Count * WeightOfLabel))
            .Concat(outputs.ByAddress().Select(static cause => (Cause: cause, Weight: (double)cause.Members.Count)))
            .OrderByDescending(static each => each.Weight).Select(static each => each.Cause);

        List<Cause> causes = new LostNodes(root.Catalog, failures, groups).Find();
        var explained = new HashSet<Failure>();
        foreach (Cause cause in bySize.Where(cause => 2 * cause.Members.Count(explained.Contains) < cause.Members.Count))
        {
            causes.Add(cause);
            explained.UnionWith(cause.Members);
        }

        causes.AddRange(outputs.ByWords(failures.Instances.FindAll(each => !explained.Contains(each))));
        return [.. causes.OrderBy(static cause => (-cause.DownServices, -cause.Instances, -cause.Members.Count))];
    }
}
