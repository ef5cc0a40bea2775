namespace Praetor.Core.State.Catalog.Rosters;

/// <summary>Lets a reader find and check what it has made from a row, without reading the row.</summary>
public static class RowVersions
{
    /// <summary>Returns the version id of a node by its lower-case UTF-8 name, or 0. It ignores the caller's rights.</summary>
    public static long VersionOfNode(this CatalogTables tables, ReadOnlySpan<byte> lowerName) =>
        tables.NodesByName.TryGet(lowerName, out NodeEntry entry) ? entry.Version : 0;

    /// <summary>Returns the version id of an entry's service row; 0 for a computed instance, and for none.</summary>
    public static long VersionOfService(this RosterEntry entry) => entry.ServiceVersion;

    /// <summary>True if both are stored instances with the same row of a node.</summary>
    public static bool HasSameNode(this RosterEntry entry, RosterEntry other) =>
        entry.NodeVersion != 0 && entry.NodeVersion == other.NodeVersion;
}
