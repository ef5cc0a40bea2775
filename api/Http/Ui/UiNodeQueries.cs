using Praetor.Api.Http.Reads;
using Praetor.Api.Shapes;
using Praetor.Core.Filtering;
using Praetor.Core.Json;
using Praetor.Core.State;
using Praetor.Core.State.Catalog;
using Praetor.Core.State.Catalog.Selecting;

namespace Praetor.Api.Http.Ui;

/// <summary>internal/ui/nodes: all nodes with everything on them.</summary>
internal sealed class UiNodesQuery(Filter<NodeView> filter) : UiRead
{
    public override RowList Rows(StateRoot root)
    {
        var selection = RowSelection.Of(filter);
        bool isWanted = false;
        return RowList.Of(
            Catalogs(root).SelectMany(each => selection.WholeNodes(each.Catalog).SelectMany(node => NodeParts.Of(each.Catalog, node))),
            part => part.Node is { } node ? isWanted = selection.Keeps(node) : isWanted,
            static (json, part) => part.Write(json));
    }
}

/// <summary>internal/ui/node: one of them.</summary>
internal sealed class UiNodeQuery(string name) : UiRead
{
    public override ReadOutcome Render(StateRoot root, GoJsonWriter json) => Rows(root)?.Render(json) ?? ReadOutcome.NotFoundEmpty;

    public override RowList? Rows(StateRoot root)
    {
        CatalogTables catalog = root.OfPeer(Peer).Catalog;
        if (catalog.FindNode(name) is not { } node)
            return null;
        var rows = RowList.Of(NodeParts.Below(catalog, node.Name), static (json, part) => part.Write(json));
        rows.Open = json => NodeParts.WriteHead(json, node);
        rows.Close = static _ => { };
        return rows;
    }
}

/// <summary>A node as several rows of a list, because catalog sync puts a whole cluster on one.</summary>
file static class NodeParts
{
    private static readonly Part s_checksBegin = new(static json =>
    {
        json.EndArray();
        json.Name("Checks"u8);
        json.BeginArray();
    });

    private static readonly Part s_end = new(static json =>
    {
        json.EndArray();
        json.EndObject();
    });

    public static IEnumerable<Part> Of(CatalogTables catalog, LazyRow row)
    {
        NodeRecord node = row.Decode<NodeRecord>();
        return Below(catalog, node.Name).Prepend(new(json => WriteHead(json, node), row));
    }

    /// <summary>What follows the head.</summary>
    public static IEnumerable<Part> Below(CatalogTables catalog, string node)
    {
        foreach (LazyRow service in new CatalogScan(catalog, RowKind.Service) { Node = node }.Rows(RowSelection.All))
            yield return new(json => CatalogJson.NodeService(json, service.Decode<ServiceRecord>()));
        yield return s_checksBegin;
        foreach (LazyRow check in new CatalogScan(catalog, RowKind.Check) { Node = node }.Rows(RowSelection.All))
            yield return new(json => CatalogJson.HealthCheck(json, check.Decode<CheckRecord>()));
        yield return s_end;
    }

    public static void WriteHead(GoJsonWriter json, NodeRecord node)
    {
        json.BeginObject();
        json.Member("ID"u8, node.Id);
        json.Member("Node"u8, node.Name);
        json.MemberIfNotEmpty("PeerName"u8, node.PeerName);
        json.Member("Address"u8, node.Address);
        json.Name("TaggedAddresses"u8);
        json.StringMap(node.TaggedAddresses);
        json.Name("Meta"u8);
        json.StringMap(node.Meta);
        json.Name("Services"u8);
        json.BeginArray();
    }

    /// <summary>Only the first part has the node, by which a filter decides for all.</summary>
    public sealed record Part(Action<GoJsonWriter> Write, LazyRow? Node = null);
}
