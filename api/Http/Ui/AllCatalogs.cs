using Praetor.Core.State;
using Praetor.Core.State.Catalog;

namespace Praetor.Api.Http.Ui;

/// <summary>The lists of the UI have the local catalog first, and then that of each peer (datacenters 6.5). Pure.</summary>
internal static class AllCatalogs
{
    /// <summary>What wakes a reader of all of them, beside the table of services.</summary>
    public static IReadOnlyList<WatchTopic> FurtherWatches { get; } =
        [WatchTopic.Table(WatchTable.Nodes), WatchTopic.Table(WatchTable.Checks), WatchTopic.Table(WatchTable.Imports), WatchTopic.Table(WatchTable.Peerings)];

    /// <summary>Their names for <see cref="StateRoot.OfPeer"/>; that of the local one is empty.</summary>
    public static IEnumerable<string> Names(StateRoot root) => root.Peerings.All().Select(static peering => peering.Name).Prepend("");

    /// <summary>Index of the last change in any of them.</summary>
    public static long IndexOf(StateRoot root)
    {
        long index = root.Peerings.Index;
        foreach (string peer in Names(root))
        {
            CatalogTables catalog = root.OfPeer(peer).Catalog;
            index = Math.Max(Math.Max(index, catalog.ServicesIndex), Math.Max(catalog.NodesIndex, catalog.ChecksIndex));
        }

        return index;
    }
}
