using System.Text;
using Praetor.Api.Shapes;
using Praetor.Core.Json;
using Praetor.Core.Mvcc;
using Praetor.Core.State;
using Praetor.Core.State.Catalog;
using Praetor.Runtime.Changes;

namespace Praetor.Api.Http.Ui.Live;

/// <summary>The instances of a service, or all that a node has, with their checks and full outputs.</summary>
/// <param name="name">Name of the service or node.</param>
/// <param name="isNode">True for a node. Its own checks come in a row without a service.</param>
/// <param name="peer">The peer that it is imported from; empty for a local one.</param>
internal sealed class InstancesTopic(string name, bool isNode, string peer = "") : LiveTopic
{
    public override IReadOnlyList<WatchTopic> Watches { get; } =
        isNode ? [WatchTopic.Node(name).OfPeer(peer)] : [WatchTopic.Service(name).OfPeer(peer), WatchTopic.Named(WatchKind.Endpoints, name).OfPeer(peer)];

    public override string[] Columns { get; } =
    [
        "key", "id", "node", "service", "nodeAddress", "address", "port", "tags", "meta", "nodeMeta", "weights", "maintenance", "proxy",
        "peer", "checks", "ports", "shared",
    ];

    public override long IndexOf(StateRoot root)
    {
        CatalogTables catalog = root.OfPeer(peer).Catalog;
        return isNode ? catalog.NodeIndex(name) : Math.Max(catalog.Service(name).Index, catalog.EndpointsOf(name).Index);
    }

    public override OrderedIndex<LiveRow> Render(StateRoot root, LiveRows? before, RecentChanges changes)
    {
        root = root.OfPeer(peer);
        return ReplaceAll(before, isNode ? OfNode(root, changes) : OfService(root, changes));
    }

    private IEnumerable<(byte[] Key, LiveRow Row)> OfService(StateRoot root, RecentChanges changes)
    {
        Func<ServiceInstance, IEnumerable<CheckRecord>> checksOf = InstanceStatus.ChecksOf(name, root);
        foreach (ServiceInstance instance in root.Catalog.Service(name).Instances)
            yield return RowOf(instance.Node, instance.Service, [.. checksOf(instance)], [], changes);
    }

    private IEnumerable<(byte[] Key, LiveRow Row)> OfNode(StateRoot root, RecentChanges changes)
    {
        if (root.Catalog.FindNode(name) is not { } node)
            yield break;
        var instances = new NodeInstances(root.Catalog, name);
        yield return RowOf(node, null, [.. instances.OwnChecksOf(null)], [], changes);
        foreach (ServiceRecord service in instances.Services)
        {
            // Other rows have these checks, so their ids suffice.
            string[] shared = [.. instances.SharedChecksOf(service).Select(static check => check.CheckId)];
            yield return RowOf(node, service, [.. instances.OwnChecksOf(service)], shared, changes);
        }
    }

    private static (byte[] Key, LiveRow Row) RowOf(
        NodeRecord node, ServiceRecord? service, CheckRecord[] checks, string[] shared, RecentChanges changes)
    {
        string key = $"{node.Name}\n{service?.Id}";
        return (Encoding.UTF8.GetBytes(key), LiveRow.Of(key, json =>
        {
            json.String(service?.Id ?? "");
            json.String(node.Name);
            json.String(service?.Name ?? "");
            json.String(node.Address);
            json.String(service?.Address ?? "");
            json.Number(service?.Port ?? 0);
            json.StringListOrEmpty(service?.Tags);
            json.StringMapOrEmpty(service?.Meta);
            json.StringMapOrEmpty(node.Meta);
            json.BeginArray();
            json.Number(service?.Weights.Passing ?? 1);
            json.Number(service?.Weights.Warning ?? 1);
            json.EndArray();
            json.Bool(Array.Exists(checks, static check => check.IsMaintenance));
            json.String(service?.Proxy?.DestinationServiceName ?? "");
            json.String(node.PeerName);
            json.List(checks, (json, check) => Write(json, check, changes));
            CatalogJson.Ports(json, service?.Ports ?? []);
            json.StringListOrEmpty(shared);
        }));
    }

    private static void Write(GoJsonWriter json, CheckRecord check, RecentChanges changes)
    {
        json.BeginObject();
        json.Member("id"u8, check.CheckId);
        json.Member("name"u8, check.Name);
        json.Member("status"u8, check.Status);
        json.Member("since"u8, InstanceStatus.SinceOf(check, changes));
        json.Member("output"u8, InstanceStatus.OutputOf(check));
        json.Member("service"u8, check.ServiceId);
        json.Member("type"u8, check.Type);
        json.Member("target"u8, check.Definition is { } definition ? CheckTargets.Of(definition) : "");
        json.Member("interval"u8, InstanceStatus.Duration(check.Interval, check.Definition?.IntervalNs ?? 0));
        json.Member("timeout"u8, InstanceStatus.Duration(check.Timeout, check.Definition?.TimeoutNs ?? 0));
        json.Member("notes"u8, check.IsMaintenance ? "" : check.Notes);
        json.EndObject();
    }
}
