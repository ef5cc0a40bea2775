using Praetor.Api.Http.Reads;
using Praetor.Core.Filtering;
using Praetor.Core.Json;
using Praetor.Core.State;
using Praetor.Core.State.Catalog;
using Praetor.Core.State.Catalog.Rows;
using Praetor.Core.State.Catalog.Selecting;

namespace Praetor.Api.Http.Catalog;

/// <summary>catalog/services: every service name with the tags of its instances, in the order in which they are first met.</summary>
internal sealed class ServiceNamesQuery(QueryParameters parameters, Filter<ServiceNodeRow> filter, string shareKey) : BlockingQuery
{
    /// <summary>A collected name with a few tags.</summary>
    private const int NameBytes = 200;

    private readonly NodeMetaFilter _nodeMeta = NodeMetaFilter.Read(parameters);

    /// <summary>True if node metadata or a filter selects the instances. A change of a node may then change the answer, too.</summary>
    private bool DependsOnNodes { get; } = parameters.Has("node-meta") || parameters.HasValue("filter");

    public override WatchTopic Topic => WatchTopic.Table(WatchTable.Services);

    public override bool Cacheable => true;

    public override string ShareKey => shareKey;

    public override long IndexOf(StateRoot root) =>
        DependsOnNodes ? Math.Max(root.Catalog.ServicesIndex, root.Catalog.NodesIndex) : root.Catalog.ServicesIndex;

    public override IReadOnlyList<WatchTopic> FurtherTopics(StateRoot root) =>
        DependsOnNodes ? [WatchTopic.Table(WatchTable.Nodes)] : [];

    public override DerivedAnswers Shared(StateRoot root) => root.Catalog.ServicesDerived;

    public override long PassBytes(StateRoot root) => (long)NameBytes * root.Catalog.ServiceNameCount;

    public override ReadOutcome Render(StateRoot root, GoJsonWriter json)
    {
        json.BeginObject();
        foreach ((string name, List<string> tags) in root.ComputedTags ?? Collect(root.Catalog))
        {
            json.Name(name);
            json.StringList(tags);
        }

        json.EndObject();
        return ReadOutcome.Found;
    }

    private SortedList<string, List<string>> Collect(CatalogTables catalog) =>
        new(DependsOnNodes ? CatalogSummaries.TagsOf(Selected(catalog)) : catalog.TagsByName(), StringComparer.Ordinal);

    private IEnumerable<ServiceVariant> Selected(CatalogTables catalog)
    {
        RowSelection selection = _nodeMeta.And(RowSelection.Of(filter));
        var scan = new CatalogScan(catalog, RowKind.Service) { WithNodes = true };
        return scan.Rows(selection).Where(selection.Keeps).Select(static row => row.Variant);
    }
}
