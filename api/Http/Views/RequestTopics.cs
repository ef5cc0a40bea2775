using Praetor.Api.Http.Pipeline;
using Praetor.Core.Views;

namespace Praetor.Api.Http.Views;

/// <summary>How the reads of one route are answered from views.</summary>
/// <param name="TopicOf">Returns the topic of a request; null if no view can answer it.</param>
/// <param name="Parameters">The route's own parameters that a view answers exactly. Any other makes a server answer.</param>
/// <param name="IsCacheable">The route honours <c>?cached</c>.</param>
internal sealed record ViewRoute(Func<ApiRequest, ViewTopic?> TopicOf, string[] Parameters, bool IsCacheable = false)
{
    private static readonly string[] s_common = ["index", "wait", "stale", "consistent", "cached", "max_stale", "pretty", "token", "dc"];

    /// <summary>Returns the topic of a request; null if it is to be forwarded.</summary>
    public ViewTopic? Find(ApiRequest request)
    {
        for (int i = 0; i < request.Query.Count; i++)
        {
            string name = request.Query.At(i).Key;
            if (!s_common.Contains(name) && !Parameters.Contains(name))
                return null;
        }

        return TopicOf(request);
    }
}

/// <summary>The routes that views answer.</summary>
internal static class RequestTopics
{
    /// <summary>Returns how views answer a route; null if they do not.</summary>
    public static ViewRoute? Of(Route route) => route.Methods is not ["GET"] ? null : route.Path switch
    {
        "/v1/health/service/" => new(Service, ["passing", "tag", "node-meta", "filter"], IsCacheable: true),
        "/v1/catalog/service/" => new(Service, ["tag", "node-meta", "filter"], IsCacheable: true),
        "/v1/health/checks/" => new(Service, ["node-meta", "filter"]),
        "/v1/kv/" => new(Keys, ["raw", "recurse", "keys", "separator", "limit", "after"]),
        _ => null,
    };

    private static ViewTopic? Service(ApiRequest request) =>
        request.TailBytes.IsEmpty ? null : ViewTopic.Named(ViewKind.Service, request.Tail);

    private static ViewTopic? Keys(ApiRequest request) =>
        request.Query.Has("recurse") || request.Query.Has("keys") ? ViewTopic.Keyed(ViewKind.Prefix, request.TailBytes)
        : request.TailBytes.IsEmpty ? null
        : ViewTopic.Keyed(ViewKind.Key, request.TailBytes);
}
