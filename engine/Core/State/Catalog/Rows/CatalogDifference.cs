using Praetor.Core.Mvcc;

namespace Praetor.Core.State.Catalog.Rows;

/// <summary>
/// The rows that differ between two catalogs, at the cost of the writes between them. One of a pair is null if it came or went.
/// </summary>
internal static class CatalogDifference
{
    public static IEnumerable<(NodeRecord? Before, NodeRecord? After)> Nodes(CatalogTables was, CatalogTables now)
    {
        foreach ((_, NodeEntry old, NodeEntry entry) in OrderedIndexDifference.Between(was.NodesByName, now.NodesByName))
        {
            if (old.Version != entry.Version)
                yield return (Read<NodeRecord>(was, old.Version), Read<NodeRecord>(now, entry.Version));
        }
    }

    /// <summary>Returns the names of the nodes that differ, or on which a service or check does.</summary>
    public static IEnumerable<string> TouchedNodes(CatalogTables was, CatalogTables now)
    {
        foreach ((_, NodeEntry old, NodeEntry entry) in OrderedIndexDifference.Between(was.NodesByName, now.NodesByName))
            yield return (Read<NodeRecord>(now, entry.Version) ?? Read<NodeRecord>(was, old.Version))!.Name;
    }

    public static IEnumerable<(ServiceRecord? Before, ServiceRecord? After)> Services(CatalogTables was, CatalogTables now)
    {
        foreach ((_, long old, long version) in OrderedIndexDifference.Between(was.ServiceTable.ByNode, now.ServiceTable.ByNode))
            yield return (Read<ServiceRecord>(was, old), Read<ServiceRecord>(now, version));
    }

    public static IEnumerable<(CheckRecord? Before, CheckRecord? After)> Checks(CatalogTables was, CatalogTables now)
    {
        foreach ((_, long old, long version) in OrderedIndexDifference.Between(was.CheckTable.ByNode, now.CheckTable.ByNode))
            yield return (Read<CheckRecord>(was, old), Read<CheckRecord>(now, version));
    }

    /// <summary>
    /// True if two records of one key are the same row. They may be two objects, whose lists record equality would tell apart.
    /// </summary>
    public static bool IsSameRow(object? one, object? other) => ReferenceEquals(one, other) || (one, other) switch
    {
        (NodeRecord a, NodeRecord b) => (a.ModifyIndex, a.CreateIndex, a.LeaseMs) == (b.ModifyIndex, b.CreateIndex, b.LeaseMs)
            && CatalogCodec.SameContent(a, b),
        (ServiceRecord a, ServiceRecord b) => (a.ModifyIndex, a.CreateIndex, a.LeaseMs) == (b.ModifyIndex, b.CreateIndex, b.LeaseMs)
            && CatalogCodec.SameContent(a, b),
        (CheckRecord a, CheckRecord b) => (a.ModifyIndex, a.CreateIndex) == (b.ModifyIndex, b.CreateIndex)
            && CatalogCodec.SameContent(a, b),
        _ => Equals(one, other),
    };

    private static T? Read<T>(CatalogTables catalog, long version) where T : class =>
        version == 0 ? null : (T)catalog.Rows.Read(version, keep: false);
}
