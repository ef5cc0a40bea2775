using Praetor.Core.State;

namespace Praetor.Runtime.Datacenters.Replication;

/// <summary>What a datacenter must change to have the records of the primary. Pure.</summary>
/// <param name="Gone">Keys of records to delete.</param>
/// <param name="Changed">Keys of records to copy.</param>
internal sealed record ReplicaDifference(IReadOnlyList<string> Gone, IReadOnlyList<string> Changed)
{
    /// <summary>Compares a table of this datacenter with that of the primary.</summary>
    /// <exception cref="IOException">The primary seems to have lost its data (datacenters 4.7). What is here may be the last copy.</exception>
    public static ReplicaDifference Of(ReplicatedTable table, StateRoot root, ReplicaList there)
    {
        if (there.Deleted is { } deleted)
        {
            return new ReplicaDifference([.. deleted.Where(key => !table.IsBuiltIn(key) && table.DigestOf(root, key) is not null)],
                [.. there.Digests.Keys.Where(key => !there.Digests[key].AsSpan().SequenceEqual(table.DigestOf(root, key)))]);
        }

        Dictionary<string, byte[]> here = table.Records(root).ToDictionary(static record => record.Key, static record => record.Digest);
        string[] own = [.. here.Keys.Where(key => !table.IsBuiltIn(key))];
        string[] gone = [.. own.Where(key => !there.Digests.ContainsKey(key))];
        string source = root.ReplicaSources.GetValueOrDefault(table.Name, "");
        if (source.Length > 0 && source != there.ClusterId && gone.Length > 0 && gone.Length == own.Length && !there.IsFreshStart)
        {
            throw new IOException($"the primary datacenter is a new cluster that has none of the {gone.Length} {table.Name} of this one, so nothing is deleted here. "
                + $"Restore a snapshot there. To give them up, create a policy called {ReplicaList.FreshStartPolicy(there.ClusterId)} there{(table.IsOfAcl ? "" : ", or write one of them")}");
        }

        return new ReplicaDifference(gone, [.. there.Digests.Keys.Where(key => !here.TryGetValue(key, out byte[]? digest) || !digest.AsSpan().SequenceEqual(there.Digests[key]))]);
    }
}
