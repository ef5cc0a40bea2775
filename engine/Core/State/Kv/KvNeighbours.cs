namespace Praetor.Core.State.Kv;

/// <summary>The keys whose changes end a wait on a prefix that has none of its own (http-core 2.3). Pure.</summary>
public static class KvNeighbours
{
    /// <summary>A request must not cost as much as a large folder beside its own.</summary>
    private const int MaxExamined = 4096;

    /// <summary>True if a prefix has neither keys nor deletions of its own. Its index is then that of the whole table.</summary>
    public static bool IsUnused(KvTable table, byte[] prefix)
    {
        if (prefix.Length == 0 || table.Scan(prefix).Any())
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
            (shared, most) = table.Scan(prefix[..middle]).Any() ? (middle, most) : (shared, middle - 1);
        }

        return prefix[..shared];
    }

    /// <summary>True if a neighbour has changed after an index. With too many to tell it is false, so that the wait sleeps.</summary>
    public static bool HaveChanged(KvTable table, byte[] prefix, long index)
    {
        if (table.TableIndex <= index)
            return false;
        byte[] shared = PrefixOf(table, prefix);
        var keys = table.Entries.Scan(shared).GetEnumerator();
        for (int count = 0; shared.Length > 0 && keys.MoveNext(); count++)
        {
            if (count == MaxExamined)
                return false;
        }

        return table.PrefixIndex(shared) > index;
    }
}
