using Praetor.Api.Http.Pipeline;
using Praetor.Core.State;
using Praetor.Runtime;
using Praetor.Runtime.Server;

namespace Praetor.Api.Http;

/// <summary>A stored object as <c>cas</c> sees it.</summary>
/// <param name="Index">Its ModifyIndex.</param>
/// <param name="Digest">Returns what is equal for its copies in other datacenters. Null if it has none.</param>
internal sealed record StoredVersion(long Index, Func<string?>? Digest = null);

/// <summary>
/// Lets <c>cas</c> name the index of a secondary datacenter's copy (datacenters 4.1). That index means nothing in the primary, so the
/// digest of the copy travels with the write. Stateless.
/// </summary>
internal static class CopiedCondition
{
    /// <summary>No object has this index.</summary>
    private const long Unmatched = long.MaxValue;

    /// <summary>In a secondary: adds the digest if <c>cas</c> is the index of the copy. Any other index is left to the primary.</summary>
    public static async ValueTask AddAsync(ApiRequest request, Func<StateRoot, StoredVersion?> find)
    {
        request.RequestHeaders.Remove(HeaderNames.ExpectedEntry);
        if (!WriteCondition.TryRead(request.Query, out long? expected, out _) || expected is null or 0
            || CommonParameters.DatacenterOf(request.Query) == request.Options.PrimaryDatacenter)
            return;
        StateRoot root = await NewestCopyAsync(request).ConfigureAwait(false);
        if (find(root) is { Digest: { } digest } copy && copy.Index == expected)
            request.RequestHeaders.Set(HeaderNames.ExpectedEntry, digest());
    }

    /// <summary>In the primary: returns the index that the stored object must have; null for a write without a condition.</summary>
    public static long? At(ApiRequest request, StoredVersion? stored, long? expected)
    {
        string digest = request.Header(HeaderNames.ExpectedEntry);
        if (expected is null or 0 || digest.Length == 0)
            return expected;
        return digest == stored?.Digest?.Invoke() ? stored.Index : Unmatched;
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
