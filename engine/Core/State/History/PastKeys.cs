using Praetor.Core.State.Kv;

namespace Praetor.Core.State.History;

/// <summary>The last deletion of a key.</summary>
/// <param name="Value">The value that was deleted, with the index and the writer of the deletion.</param>
/// <param name="ExistsAgain">True if the key has been written since.</param>
public readonly record struct KeyDeletion(PastValue Value, bool ExistsAgain);

/// <summary>The past of a prefix, from the history in the state (http-core 5.6). A walk visits only the keys of its prefix. Pure.</summary>
public static class PastKeys
{
    /// <summary>Walks through the keys that existed at an index, or may have, beginning with a key.</summary>
    public static PastScan<KeyThen> At(StateRoot root, byte[] prefix, byte[] from, long index) =>
        Merge<KeyThen>(root.Kv, root.History, prefix, from, (_, now, versions) =>
        {
            KeyThen then = KeyThen.At(index, now, versions?.All ?? []);
            return then.Past is KeyPast.Missing or KeyPast.Unheard ? null : then;
        });

    /// <summary>Walks through the keys whose deletion is kept, beginning with a key.</summary>
    public static PastScan<KeyDeletion> Deleted(StateRoot root, byte[] prefix, byte[] from) =>
        Merge<KeyDeletion>(KvTable.Empty, root.History, prefix, from, (key, _, versions) =>
        {
            root.Kv.TryGet(key, out KvEntry? now);
            return LastDeletion(now, versions!.All);
        });

    /// <summary>
    /// True if <see cref="At"/> meets every key that a prefix had at an index. That needs a proof: the prefix has not changed since,
    /// or the history has lost nothing since.
    /// </summary>
    /// <param name="root">The state.</param>
    /// <param name="prefix">The prefix.</param>
    /// <param name="index">An index up to the current one.</param>
    /// <param name="maxValueBytes">The longest value that clients may write.</param>
    public static bool AreAllMet(StateRoot root, byte[] prefix, long index, long maxValueBytes)
    {
        // A restore has replaced the history with that of its archive.
        if (index < root.RestoredAt)
            return false;
        return index >= root.Kv.PrefixIndex(prefix) || (index >= root.History.WholeSince && root.History.KeepsValuesOf(maxValueBytes));
    }

    private static KeyDeletion? LastDeletion(KvEntry? now, PastVersion[] versions)
    {
        KvEntry? next = now;
        for (int i = versions.Length - 1; i >= 0; i--)
        {
            var past = (PastValue)versions[i];
            if (past.IsDeletion(next))
                return new KeyDeletion(past, ExistsAgain: now is not null);
            next = past.Entry;
        }

        return null;
    }

    private static MergedScan<KeptVersions, TRow> Merge<TRow>(
        KvTable keys, HistoryTable history, byte[] prefix, byte[] from, MergedScan<KeptVersions, TRow>.Judge judge) where TRow : struct =>
        new(keys.ScanFrom(prefix, from), history.Versions.ScanFrom(HistoryKey.OfKey(prefix), HistoryKey.OfKey(from)),
            tag: HistoryKey.OfKey([]), judge);
}
