using Praetor.Core.Json;
using Praetor.Core.Mvcc;
using Praetor.Core.State;
using Praetor.Core.State.Catalog;
using Praetor.Core.State.Peering;
using Praetor.Runtime.Changes;

namespace Praetor.Api.Http.Ui.Live;

/// <summary>One row for each name in the local catalog and in those of peers. Only rows that can have changed are rendered again.</summary>
internal abstract class CatalogTopic : LiveTopic
{
    public override IReadOnlyList<WatchTopic> Watches { get; } = [WatchTopic.Table(WatchTable.Services), .. AllCatalogs.FurtherWatches];

    public override long IndexOf(StateRoot root) => AllCatalogs.IndexOf(root);

    public override OrderedIndex<LiveRow> Render(StateRoot root, LiveRows? before, RecentChanges changes)
    {
        OrderedIndexBatch<LiveRow> rows = (before?.Rows ?? OrderedIndex<LiveRow>.Empty).Begin();
        StateRoot old = before?.Root ?? StateRoot.Empty;
        foreach (string peer in AllCatalogs.Names(root).Union(AllCatalogs.Names(old)))
        {
            StateRoot now = root.OfPeer(peer);
            foreach (string name in Changed(old.OfPeer(peer).Catalog, now.Catalog))
            {
                string key = peer.Length == 0 ? name : PeeringTable.Qualified(peer, name);
                if (ColumnsOf(name, now, changes) is { } columns)
                    Put(rows, KeyOf(key), LiveRow.Of(key, columns));
                else
                    rows.Remove(KeyOf(key));
            }
        }

        return rows.Commit();
    }

    /// <summary>The names whose rows can differ.</summary>
    protected abstract IEnumerable<string> Changed(CatalogTables before, CatalogTables now);

    /// <summary>What writes the columns after the name; null if the name has no row.</summary>
    protected abstract Action<GoJsonWriter>? ColumnsOf(string name, StateRoot root, RecentChanges changes);
}
