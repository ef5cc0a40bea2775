using Praetor.Core.State;
using Praetor.Core.State.History;
using Praetor.Core.State.Kv;

namespace Praetor.Api.Http.Kv;

/// <summary>DELETE (http-core 5.3): one key, one key on condition, or all under a prefix; with <c>purge</c>, which Consul does not have, also their history.</summary>
internal static class KvDelete
{
    public static ValueTask AnswerAsync(ApiRequest request)
    {
        QueryParameters query = request.Query;
        if (KvConflicts.Has(query, ["recurse", "cas"], out Refusal refusal) || KvConflicts.Has(query, ["purge", "cas"], out refusal))
            return request.RefuseAsync(refusal);
        bool recurse = query.Has("recurse");
        if (!recurse && request.TailBytes.IsEmpty)
            return request.RespondErrorAsync(400, "Missing key name");
        if (!WriteCondition.TryRead(query, out long? casIndex, out refusal) || !Fences.TryRead(query, recurse ? [] : request.TailBytes, out Fence? fence, out refusal))
            return request.RefuseAsync(refusal);
        CommandBuffer command = query.Has("purge") ? request.Authorized(fence, new PurgeKeys(request.TailBytes, recurse))
            : recurse ? request.Authorized(fence, new DeleteTree(request.TailBytes)) : request.Authorized(fence, new DeleteKey(request.TailBytes, casIndex));
        return WriteAsync(request, command, isConditional: casIndex is not null);
    }

    private static async ValueTask WriteAsync(ApiRequest request, CommandBuffer command, bool isConditional)
    {
        CommandResult result = await request.Services.Runtime.ProposeAsync(command, default).ConfigureAwait(false);
        await KvResult.AnswerAsync(request, result, isConditional).ConfigureAwait(false);
    }
}
