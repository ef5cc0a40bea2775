using Praetor.Api.Http.Reads;
using Praetor.Core.Filtering;
using Praetor.Core.Json;
using Praetor.Core.State;
using Praetor.Core.State.Catalog;

namespace Praetor.Api.Http.Catalog;

/// <summary>catalog/services: every service name with the tags of its instances, in the order in which they are first met.</summary>
internal sealed class ServiceNamesQuery(QueryParameters parameters, Filter<ServiceNodeRow> filter, string shareKey) : BlockingQuery
{
    /// <summary>Below this many tags of a service, searching their list is faster than building a set.</summary>
    private const int FewTags = 16;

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

    private SortedList<string, List<string>> Collect(CatalogTables catalog)
    {
        var tagsByName = new Dictionary<string, List<string>>(StringComparer.Ordinal);
        var seen = new Dictionary<string, HashSet<string>>(StringComparer.Ordinal);
        NodeRecord? node = null;
        foreach (ServiceRecord service in catalog.Services())
        {
            // Services come node by node.
            if (node is null || node.Name != service.Node)
                node = catalog.FindNode(service.Node);
            if (node is null || !_nodeMeta.Matches(node) || !filter.Matches(new ServiceNodeRow(node, service)))
                continue;
            if (!tagsByName.TryGetValue(service.Name, out List<string>? tags))
                tagsByName[service.Name] = tags = [];
            foreach (string tag in service.Tags ?? [])
            {
                if (tags.Count < FewTags ? !tags.Contains(tag) : SetOf(service.Name, tags).Add(tag))
                    tags.Add(tag);
            }
        }

        return new SortedList<string, List<string>>(tagsByName, StringComparer.Ordinal);

        HashSet<string> SetOf(string name, List<string> tags) =>
            seen.TryGetValue(name, out HashSet<string>? set) ? set : seen[name] = new HashSet<string>(tags, StringComparer.Ordinal);
    }
}
