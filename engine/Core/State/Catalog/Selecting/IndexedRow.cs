using System.Text;
using Praetor.Core.Mvcc;

namespace Praetor.Core.State.Catalog.Selecting;

/// <summary>
/// A row as an index finds it. Its lists take a node and a service in any case, or null for all, and are sorted by (node, id). They
/// ignore the caller's rights.
/// </summary>
internal sealed class IndexedRow(CatalogTables catalog, RowKind kind, long version, RowKeeping keeping, ReadOnlyMemory<byte> key)
    : LazyRow(catalog, kind, version, keeping)
{
    private LazyRow? _node;

    internal override LazyRow? Node => _node;

    /// <summary>The key of a service or check begins with that of its node.</summary>
    private ReadOnlySpan<byte> NodeKey => CatalogKey.FirstNameOf(key.Span);

    public static IEnumerable<LazyRow> Nodes(CatalogTables catalog, string? node, string? service)
    {
        if (node is not null)
            return FindNode(catalog, CatalogKey.Of(node)) is { } one ? [one] : [];
        return service is null ? AllNodes(catalog) : NodesWith(catalog, service);
    }

    public static IEnumerable<IndexedRow> Services(CatalogTables catalog, string? node, string? service, RowKeeping keeping) =>
        In(catalog, RowKind.Service, service is null ? catalog.ServiceTable.ByNode : catalog.ByName.Members, node, service, keeping);

    /// <summary>Returns the rows of an index by (node, id), or with a service of one by (service, node, id).</summary>
    public static IEnumerable<IndexedRow> In(
        CatalogTables catalog, RowKind kind, OrderedIndex<long> index, string? node, string? service, RowKeeping keeping)
    {
        byte[] first = PrefixOf(service);
        foreach ((ReadOnlyMemory<byte> whole, long found) in index.Scan([.. first, .. PrefixOf(node)]))
            yield return new IndexedRow(catalog, kind, found, keeping, whole[first.Length..]);
    }

    /// <summary>
    /// Returns an index by (node, check id) with all checks that carry the name of a service, and all other checks of its instances.
    /// </summary>
    public static OrderedIndex<long> ChecksAround(CatalogTables catalog, string? node, string service)
    {
        byte[] first = PrefixOf(service);
        byte[] prefix = [.. first, .. PrefixOf(node)];
        OrderedIndexBatch<long> found = OrderedIndex<long>.Empty.Begin();
        foreach ((ReadOnlyMemory<byte> stray, long check) in catalog.CheckTable.Strays.Scan(prefix))
            found.Set(stray.Span[first.Length..], check);
        foreach ((ReadOnlyMemory<byte> member, long instance) in catalog.ByName.Members.Scan(prefix))
        {
            byte[] below = BelowInstance(catalog, member.Span[first.Length..], instance);
            foreach ((ReadOnlyMemory<byte> own, long check) in catalog.CheckTable.ByInstance.Scan(below))
                found.Set([.. CatalogKey.FirstOf(below), .. own.Span[below.Length..]], check);
        }

        return found.Commit();
    }

    /// <summary>True if both rows belong to one node.</summary>
    public bool SharesNodeWith(IndexedRow other) => NodeKey.SequenceEqual(other.NodeKey);

    /// <summary>Finds its node, or shares that of the row before. False if the node is missing or hidden.</summary>
    public bool JoinNode(IndexedRow? before)
    {
        _node = before is not null && before.NodeKey.SequenceEqual(NodeKey) ? before._node
            : FindNode(Catalog, NodeKey) is { } found && found.IsVisible() ? found : null;
        return _node is not null;
    }

    private static byte[] PrefixOf(string? name) => name is null ? [] : CatalogKey.Below(name);

    /// <summary>Outside ASCII, the keys of an instance and of its checks may spell the id differently.</summary>
    private static byte[] BelowInstance(CatalogTables catalog, ReadOnlySpan<byte> instanceKey, long instance)
    {
        if (Ascii.IsValid(instanceKey))
            return CatalogKey.Below(instanceKey);
        var row = new LazyRow(catalog, RowKind.Service, instance, RowKeeping.Nothing);
        return CatalogKey.BelowInstance(row.NodeName, row.ServiceId);
    }

    private static WholeNode? FindNode(CatalogTables catalog, ReadOnlySpan<byte> nodeKey) =>
        catalog.NodesByName.TryGet(nodeKey, out NodeEntry entry) ? new WholeNode(catalog, entry.Version, RowKeeping.Record) : null;

    private static IEnumerable<LazyRow> AllNodes(CatalogTables catalog)
    {
        foreach ((_, NodeEntry entry) in catalog.NodesByName.Scan([]))
            yield return new WholeNode(catalog, entry.Version, RowKeeping.Nothing);
    }

    private static IEnumerable<LazyRow> NodesWith(CatalogTables catalog, string service)
    {
        IndexedRow? before = null;
        foreach (IndexedRow instance in Services(catalog, node: null, service, RowKeeping.Nothing))
        {
            if ((before is null || !before.NodeKey.SequenceEqual(instance.NodeKey)) && FindNode(catalog, instance.NodeKey) is { } node)
                yield return node;
            before = instance;
        }
    }

    /// <summary>A node, which leads to the services and checks on it that the caller may read.</summary>
    private sealed class WholeNode(CatalogTables catalog, long version, RowKeeping keeping)
        : LazyRow(catalog, RowKind.Node, version, keeping)
    {
        internal override LazyRow Node => this;

        /// <summary>They are read again for each term of a filter: those of a large node may not fit into memory together.</summary>
        internal override IEnumerable<LazyRow> Below(RowKind kind) => new CatalogScan(Catalog, kind) { Node = NodeName }.Rows();
    }
}
