using Praetor.Core.Mvcc;
using Praetor.Core.State.Kv;

namespace Praetor.Core.State.Restore;

/// <summary>A table without the keys that its receiver already has. Its tombstones name the keys that must go (http-core 8.4). Pure.</summary>
public static class PartialKeys
{
    /// <summary>Returns the part of a table that a receiver lacks; null if the whole table is about as short.</summary>
    /// <param name="wanted">The whole table.</param>
    /// <param name="present">The table of the receiver.</param>
    /// <param name="haveSameValue">Compares the values of a wanted and a present entry.</param>
    public static KvTable? Of(KvTable wanted, KvTable present, Func<KvEntry, KvEntry, bool> haveSameValue)
    {
        if (present.Count <= wanted.Count / 2)
            return null;
        OrderedIndexBatch<KvEntry> entries = OrderedIndex<KvEntry>.Empty.Begin();
        OrderedIndexBatch<long> tombstones = wanted.Tombstones.Begin();
        int changes = 0;
        present.Pair(wanted, (key, old, next) =>
        {
            if (old is not null && next is not null && CanStay(old) && old with { Version = next.Version } == next && !tombstones.TryGet(key.Span, out _) && haveSameValue(next, old))
                return;
            changes++;
            if (next is not null)
                entries.Set(key.Span, next);
            else if (!tombstones.TryGet(key.Span, out _))
                tombstones.Set(key.Span, wanted.TableIndex);
        });
        return changes > wanted.Count / 2 ? null : new KvTable(entries.Commit(), tombstones.Commit(), wanted.TreeTombstones, wanted.Held, wanted.Indexes);
    }

    /// <summary>Adds the present keys that stay to a part, and frees the values of the others.</summary>
    internal static KvTable Complete(KvTable part, KvTable present, ChangeSet changes)
    {
        OrderedIndexBatch<KvEntry> entries = present.Entries.Begin();
        present.Pair(part, (key, old, next) =>
        {
            if (next is not null)
                entries.Set(key.Span, next);
            else if (!CanStay(old!) || part.Tombstones.TryGet(key.Span, out _))
                entries.Remove(key.Span);
            else
                return;
            changes.Dropped(old?.Version ?? 0);
        });
        return new KvTable(entries.Commit(), part.Tombstones, part.TreeTombstones, part.Held, part.Indexes)
        {
            HeldKeyBytes = part.HeldKeyBytes,
        };
    }

    /// <summary>Sessions and leases are replaced as a whole, and their keys with them.</summary>
    private static bool CanStay(KvEntry entry) => entry.Session is null && entry.Lease.TtlMs == 0;
}
