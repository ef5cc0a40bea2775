using Praetor.Api.Http.Forwarding;
using Praetor.Api.Http.Reads;
using Praetor.Api.Shapes;
using Praetor.Core.Filtering;
using Praetor.Core.Json;
using Praetor.Core.State;
using Praetor.Core.State.Catalog;
using Praetor.Core.State.Catalog.Selecting;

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
        if (Rows(root) is { } rows)
            return rows.Render(json);
        NodeRecord? node = root.Catalog.FindNodeByNameOrId(nodeOrIdPrefix);
        if (node is null && !asList)
        {
            json.Null();
            return ReadOutcome.Found;
        }

        WriteHead(json, node);
        json.Null();
        json.EndObject();
        return ReadOutcome.Found;
    }

    /// <summary>As in Consul, a list is <c>null</c> if the node has no services, but <c>[]</c> if rights or a filter leave none.</summary>
    public override RowList? Rows(StateRoot root)
    {
        if (root.Catalog.FindNodeByNameOrId(nodeOrIdPrefix) is not { } node)
            return null;
        var selection = RowSelection.Of(filter);
        IEnumerable<LazyRow> services = new CatalogScan(root.Catalog, RowKind.Service) { Node = node.Name }.Rows(selection);
        if (asList && filter.IsEmpty && !services.Any() && root.Viewer?.HasHidden != true)
            return null;
        if (!asList)
        {
            services = services.Select(static row => new KeyedRow(row.ServiceId, row))
                .OrderBy(static row => row.Key, StringComparer.Ordinal).Select(static row => row.Open());
        }

        var rows = RowList.Of(services, selection.Keeps, Write);
        rows.Open = json => WriteHead(json, node);
        rows.Open += asList ? static json => json.BeginArray() : static json => json.BeginObject();
        rows.Close = asList ? static json => json.EndArray() : static json => json.EndObject();
        rows.Close += static json => json.EndObject();
        return rows;

        void Write(GoJsonWriter json, LazyRow row)
        {
            ServiceRecord service = row.Decode<ServiceRecord>();
            if (!asList)
                json.Name(service.Id);
            else if (IsMerged)
                service = CentralConfigRead.Merge(root, service);
            service = IsForWan ? WanAddresses.Of(service) : service;
            CatalogJson.NodeService(json, service, service.Tags ?? [], CatalogJson.ListedPort(service));
        }
    }

    private void WriteHead(GoJsonWriter json, NodeRecord? node)
    {
        json.BeginObject();
        json.Name("Node"u8);
        if (node is null)
            json.Null();
        else
            CatalogJson.Node(json, IsForWan ? WanAddresses.Of(node) : node);
        json.Name("Services"u8);
    }
}
