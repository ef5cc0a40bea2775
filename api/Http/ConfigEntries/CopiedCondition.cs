using Praetor.Api.Http.Pipeline;
using Praetor.Core.Mesh.Entries;
using Praetor.Core.State;
using Praetor.Runtime;
using Praetor.Runtime.Datacenters.Replication;
using Praetor.Runtime.Server;

namespace Praetor.Api.Http.ConfigEntries;

/// <summary>
/// Lets <c>cas</c> name the index of a secondary datacenter's copy (datacenters 4.1). That index means nothing in the primary, so the
/// digest of the copy travels with the write. Stateless.
/// </summary>
internal static class CopiedCondition
{
    /// <summary>No entry has this index.</summary>
    private const long Unmatched = long.MaxValue;

    /// <summary>In a secondary: adds the digest if <c>cas</c> is the index of the copy. Any other index is left to the primary.</summary>
    public static async ValueTask AddAsync(ApiRequest request, string kind, string name)
    {
        request.RequestHeaders.Remove(HeaderNames.ExpectedEntry);
        if (!WriteCondition.TryRead(request.Query, out long? expected, out _) || expected is null or 0
            || CommonParameters.DatacenterOf(request.Query) == request.Options.PrimaryDatacenter)
            return;
        StateRoot root = await NewestCopyAsync(request).ConfigureAwait(false);
        if (root.ConfigEntries.Find(kind, name)?.ModifyIndex == expected)
            request.RequestHeaders.Set(HeaderNames.ExpectedEntry, ReplicatedTable.DigestOfEntry(root, kind, name));
    }

    /// <summary>In the primary: returns the index that the stored entry must have; null for a write without a condition.</summary>
    public static long? At(StateRoot root, ApiRequest request, EntryKind kind, string name, long? expected)
    {
        string digest = request.Header(HeaderNames.ExpectedEntry);
        if (expected is null or 0 || digest.Length == 0)
            return expected;
        return digest == ReplicatedTable.DigestOfEntry(root, kind.Name, name)
            ? root.ConfigEntries.Find(kind.Name, name)!.ModifyIndex
            : Unmatched;
    }

    /// <summary>A write needs no leader in this datacenter, so this server's own copy serves without one.</summary>
    private static async ValueTask<StateRoot> NewestCopyAsync(ApiRequest request)
    {
        try
        {
            return request.State.KnowsLeader
                ? await request.State.ReadAsync(ReadConsistency.Default, request.Aborted).ConfigureAwait(false)
                : request.State.Root;
        }
        catch (NoLeaderException)
        {
            return request.State.Root;
        }
    }
}
