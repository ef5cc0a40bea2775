using Praetor.Api.Http.Pipeline;
namespace Praetor.Api.Http.Kv;

/// <summary>The key/value store: <c>/v1/kv/</c> (http-core 5). Thread-safe.</summary>
public static class KvEndpoints
{
    /// <summary>The prefix of the routes.</summary>
    public const string Path = "/v1/kv/";

    /// <summary>Maps the routes.</summary>
    public static void Map(RouteTable routes)
    {
        var waits = new KvListWaits();
        RouteRules keys = RouteRules.State with { KeyCheck = KeyNames.Apply };
        RouteRules write = keys.Quick() with { TakesFence = true };
        // GET /v1/kv/: Reads a key, or lists the keys under a prefix.
        routes.Map("GET", Path, request => GetAsync(request, waits), keys with { IsQuick = IsOfOneKey });
        // PUT /v1/kv/: Stores the body as the value of a key, and can take or release its lock.
        routes.Map("PUT", Path, KvPut.AnswerAsync, write.Leasing("ttl"));
        // DELETE /v1/kv/: Deletes a key, or all keys under a prefix.
        routes.Map("DELETE", Path, KvDelete.AnswerAsync, write);
    }

    private static ValueTask GetAsync(ApiRequest request, KvListWaits waits)
    {
        if (IsOfOneKey(request))
            return KvEntryGet.AnswerAsync(request);
        if (KvPastGet.IsAsked(request))
            return KvPastGet.AnswerAsync(request);
        if (request.Query.Has("deleted"))
            return KvDeletedGet.AnswerAsync(request);
        return request.Query.Has("keys") ? KvKeysGet.AnswerAsync(request, waits) : KvListGet.AnswerAsync(request, waits);
    }

    private static bool IsOfOneKey(ApiRequest request) => request.Query.Count == 0
        || !(KvPastGet.IsAsked(request) || request.Query.Has("keys") || request.Query.Has("recurse") || request.Query.Has("deleted"));
}
