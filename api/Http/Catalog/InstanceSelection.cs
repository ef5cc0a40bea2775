using Praetor.Core.Filtering;
using Praetor.Core.State.Catalog;
using Praetor.Core.State.Catalog.Rosters;
using Praetor.Core.State.Catalog.Selecting;

namespace Praetor.Api.Http.Catalog;

/// <summary>
/// Which instances of a service an answer keeps, in their order (http-agent 1.4): tags, node metadata, filter, passing. Immutable.
/// </summary>
/// <param name="tags">Tags that an instance must have, in any case.</param>
/// <param name="nodeMeta">Metadata its node must have.</param>
/// <param name="filter">The compiled filter.</param>
/// <param name="onlyPassing">Whether instances with a check that is not passing go.</param>
public sealed class InstanceSelection(IReadOnlyList<string> tags, NodeMetaFilter nodeMeta, RowSelection filter, bool onlyPassing)
{
    private readonly RowSelection _rows = nodeMeta.And(tags.Count == 0 ? filter : filter.WithTags(new TagSelection(tags)));

    /// <summary>Returns the names of the services of which an instance may stay, in order.</summary>
    public IEnumerable<string> ServiceNames(CatalogTables catalog) => _rows.ServiceNames(catalog);

    /// <summary>Returns the entries that may stay, in order.</summary>
    public IEnumerable<RosterEntry> Candidates(ServiceView view) => _rows.Candidates(view);

    /// <summary>True if an entry of a view stays.</summary>
    public bool Keeps(ServiceView view, RosterEntry entry) => (!onlyPassing || entry.AllPassing) && _rows.Keeps(view, entry);
}
