using System.Text;
using Praetor.Core.Mvcc;
using Praetor.Core.State;
using Praetor.Core.State.Kv;

namespace Praetor.Core.Views.Following;

/// <summary>Makes the state of a view of keys from an earlier one, so that a change does not cost all its keys. Pure.</summary>
internal static class KeyRows
{
    /// <summary>Returns the new state.</summary>
    /// <param name="before">The earlier keys.</param>
    /// <param name="head">The state of the new head, without keys.</param>
    /// <param name="changed">The keys that were set or removed since.</param>
    /// <param name="rows">The new rows.</param>
    public static StateRoot Update(KvTable before, StateRoot head, IEnumerable<string> changed, ViewRows rows)
    {
        OrderedIndexBatch<KvEntry> entries = before.Entries.Begin();
        foreach (string key in changed)
        {
            if (rows.Find(key) is KvEntry entry)
                entries.Set(Encoding.Latin1.GetBytes(key), entry);
            else
                entries.Remove(Encoding.Latin1.GetBytes(key));
        }

        return head with { Kv = new KvTable(entries.Commit(), head.Kv.Tombstones, head.Kv.TreeTombstones, head.Kv.Held, head.Kv.Indexes) };
    }
}
