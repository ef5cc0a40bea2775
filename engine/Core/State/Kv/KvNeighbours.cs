namespace Praetor.Core.State.Kv;

/// <summary>The keys whose changes end a wait on a prefix that has none of its own (http-core 2.3). Pure.</summary>
public static class KvNeighbours
{
    /// <summary>True if a prefix has neither keys nor deletions of its own. Its index is then that of the whole table.</summary>
    public static bool IsUnused(KvTable table, byte[] prefix)
    {
        if (prefix.Length == 0 || HasKeys(table, prefix))
            return false;
        table.LastChangeBelow(prefix, out bool isUnused);
        return isUnused;
    }

    /// <summary>Returns the longest beginning of a prefix that a key has. All keys with it are the neighbours.</summary>
    public static byte[] PrefixOf(KvTable table, byte[] prefix)
    {
        (int shared, int most) = (0, prefix.Length);
        while (shared < most)
        {
            int middle = (shared + most + 1) / 2;
            (shared, most) = HasKeys(table, prefix[..middle]) ? (middle, most) : (shared, middle - 1);
        }

        return prefix[..shared];
    }

    private static bool HasKeys(KvTable table, byte[] prefix) => table.Entries.Scan(prefix).GetEnumerator().MoveNext();
}
