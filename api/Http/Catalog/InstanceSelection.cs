using Praetor.Core.Filtering;
using Praetor.Core.State.Catalog;
using Praetor.Core.State.Catalog.Rosters;

namespace Praetor.Api.Http.Catalog;

/// <summary>
/// Which instances of a service an answer keeps, in their order (http-agent 1.4): tags, node metadata, filter, passing. Immutable.
/// </summary>
/// <param name="tags">Tags that an instance must have, in any case.</param>
/// <param name="nodeMeta">Metadata its node must have.</param>
/// <param name="filter">The compiled filter.</param>
/// <param name="onlyPassing">Whether instances with a check that is not passing go.</param>
public sealed class InstanceSelection(IReadOnlyList<string> tags, NodeMetaFilter nodeMeta, Predicate<ServiceInstance> filter, bool onlyPassing)
{
    private readonly TagSelection _tags = new(tags);

    /// <summary>Returns the entries that may stay, in order.</summary>
    public IEnumerable<RosterEntry> Candidates(ServiceView view) => view.Roster.Entries.Scan([]).Values();

    /// <summary>True if an entry of a view stays.</summary>
    public bool Keeps(ServiceView view, RosterEntry entry) => (!onlyPassing || entry.AllPassing) && Keeps(view.InstanceOf(entry));

    /// <summary>True if the instance stays.</summary>
    public bool Keeps(ServiceInstance instance) =>
        _tags.Matches(instance.Service.Tags)
        && nodeMeta.Matches(instance.Node)
        && filter(instance)
        && (!onlyPassing || instance.AllPassing);
}
