using Praetor.Api.Http.Pipeline;
namespace Praetor.Api.Http.Kv;

/// <summary>The key/value store: <c>/v1/kv/</c> (http-core 5). Thread-safe.</summary>
public static class KvEndpoints
{
    /// <summary>Maps the routes.</summary>
    public static void Map(RouteTable routes)
    {
        routes.Map("GET", "/v1/kv/", GetAsync, RouteRules.State);
        routes.Map("PUT", "/v1/kv/", KvPut.AnswerAsync, RouteRules.State.Leasing("ttl") with { TakesFence = true });
        routes.Map("DELETE", "/v1/kv/", KvDelete.AnswerAsync, RouteRules.State with { TakesFence = true });
    }

    private static ValueTask GetAsync(ApiRequest request)
    {
        QueryParameters query = request.Query;
        return query.Count == 0 ? KvEntryGet.AnswerAsync(request)
            : KvPastGet.IsAsked(request) ? KvPastGet.AnswerAsync(request)
            : query.Has("keys") ? KvKeysGet.AnswerAsync(request)
            : query.Has("recurse") ? KvListGet.AnswerAsync(request)
            : KvEntryGet.AnswerAsync(request);
    }
}
