using Praetor.Api.Http.Forwarding;
using Praetor.Api.Http.Reads;
using Praetor.Api.Shapes;
using Praetor.Core.Filtering;
using Praetor.Core.Json;
using Praetor.Core.State;
using Praetor.Core.State.Catalog;

namespace Praetor.Api.Http.Catalog;

/// <summary>
/// One node with its services: catalog/node (services by id) and catalog/node-services (as a list). The node is named, or told by a unique
/// prefix of its id (http-agent 5.4). No checks are shown, so their changes do not wake a watcher.
/// </summary>
internal sealed class NodeServicesQuery(string nodeOrIdPrefix, bool asList, Filter<ServiceRecord> filter) : BlockingQuery
{
    /// <summary>True to show the settings of config entries, too.</summary>
    public bool IsMerged { get; init; }

    /// <summary>True to show WAN addresses.</summary>
    public bool IsForWan { get; init; }

    public override WatchTopic Topic => TopicOf(nodeOrIdPrefix);

    /// <summary>A node that is told by its id is woken under its name; one that is not there yet may come under any name.</summary>
    public override IReadOnlyList<WatchTopic> FurtherTopics(StateRoot root) => IsMerged ? [.. TopicsOfNode(root), .. CentralConfigRead.Topics] : TopicsOfNode(root);

    private IReadOnlyList<WatchTopic> TopicsOfNode(StateRoot root)
    {
        if (root.Catalog.FindNodeByNameOrId(nodeOrIdPrefix) is not { } node)
            return NodeIds.MayBePrefix(nodeOrIdPrefix) ? [WatchTopic.Table(WatchTable.Nodes)] : [];
        return string.Equals(node.Name, nodeOrIdPrefix, StringComparison.OrdinalIgnoreCase) ? [] : [TopicOf(node.Name)];
    }

    public override long IndexOf(StateRoot root) => Math.Max(
        root.Catalog.NodeIndexWithoutChecks(root.Catalog.FindNodeByNameOrId(nodeOrIdPrefix)?.Name ?? nodeOrIdPrefix), IsMerged ? CentralConfigRead.IndexOf(root) : 0);

    private static WatchTopic TopicOf(string node) => WatchTopic.Named(WatchKind.NodeWithoutChecks, node);

    public override ReadOutcome Render(StateRoot root, GoJsonWriter json)
    {
        NodeRecord? node = root.Catalog.FindNodeByNameOrId(nodeOrIdPrefix);
        if (node is null && !asList)
        {
            json.Null();
            return ReadOutcome.Found;
        }

        json.BeginObject();
        json.Name("Node"u8);
        if (node is null)
            json.Null();
        else
            CatalogJson.Node(json, IsForWan ? WanAddresses.Of(node) : node);
        json.Name("Services"u8);
        if (asList)
            WriteList(root, node, json);
        else
            WriteMap(root.Catalog, node!, json);
        json.EndObject();
        return ReadOutcome.Found;
    }

    private ServiceRecord Shown(ServiceRecord service) => IsForWan ? WanAddresses.Of(service) : service;

    /// <summary>By id; <c>{}</c> if there are none.</summary>
    private void WriteMap(CatalogTables catalog, NodeRecord node, GoJsonWriter json)
    {
        json.BeginObject();
        foreach (ServiceRecord service in catalog.ServicesOfNode(node.Name).OrderBy(static s => s.Id, StringComparer.Ordinal))
        {
            if (!filter.Matches(service))
                continue;
            json.Name(service.Id);
            CatalogJson.RegisteredService(json, Shown(service));
        }

        json.EndObject();
    }

    /// <summary>As in Consul: <c>null</c> if the node has none, but <c>[]</c> if rights or a filter leave none.</summary>
    private void WriteList(StateRoot root, NodeRecord? node, GoJsonWriter json)
    {
        List<ServiceRecord> services = node is null ? [] : [.. root.Catalog.ServicesOfNode(node.Name)];
        if (node is null || (services.Count == 0 && filter.IsEmpty && root.Viewer?.HasHidden != true))
        {
            json.Null();
            return;
        }

        json.BeginArray();
        foreach (ServiceRecord service in services)
        {
            if (filter.Matches(service))
                CatalogJson.RegisteredService(json, Shown(IsMerged ? CentralConfigRead.Merge(root, service) : service));
        }

        json.EndArray();
    }
}
