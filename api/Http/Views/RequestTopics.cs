using System.Text;
using Praetor.Api.Http.Pipeline;
using Praetor.Core.Mesh.Entries;
using Praetor.Core.State.Catalog;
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
            ReadOnlySpan<char> name = request.Query.NameAt(i);
            if (!Has(s_common, name) && !Has(Parameters, name))
                return null;
        }

        return TopicOf(request);
    }

    private static bool Has(string[] names, ReadOnlySpan<char> name)
    {
        foreach (string known in names)
        {
            if (name.SequenceEqual(known))
                return true;
        }

        return false;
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
        "/v1/health/connect/" => new(Endpoints, ["passing", "tag", "node-meta", "filter"], IsCacheable: true),
        "/v1/health/ingress/" => new(Ingress, ["passing", "tag", "node-meta", "filter"], IsCacheable: true),
        "/v1/catalog/connect/" => new(EndpointsInCatalog, ["tag", "node-meta", "filter"], IsCacheable: true),
        "/v1/catalog/nodes" => new(static _ => new ViewTopic(ViewKind.Nodes, ""), ["node-meta"]),
        "/v1/catalog/services" => new(static _ => new ViewTopic(ViewKind.ServiceTags, ""), [], IsCacheable: true),
        "/v1/health/node/" => new(static request => Named(ViewKind.NodeChecks, request), ["filter"]),
        "/v1/catalog/node/" or "/v1/catalog/node-services/" => new(NodeServices, ["filter"]),
        "/v1/config/" => new(Entries, ["filter"]),
        "/v1/connect/ca/roots" => new(static _ => new ViewTopic(ViewKind.Roots, ""), ["pem"]),
        "/v1/kv/" => new(Keys, ["raw", "recurse", "keys", "separator", "limit", "after"]),
        _ => null,
    };

    private static ViewTopic? Named(ViewKind kind, ApiRequest request) =>
        request.TailBytes.IsEmpty ? null : ViewTopic.Named(kind, request.Tail);

    private static ViewTopic? Service(ApiRequest request) => Named(ViewKind.Service, request);

    private static ViewTopic? Endpoints(ApiRequest request) => InMesh(ViewKind.Endpoints, request);

    /// <summary>Rights depend on the spelling, and a view knows its hidden rows only for the name in lower case.</summary>
    private static ViewTopic? EndpointsInCatalog(ApiRequest request) =>
        request.Tail.AsSpan().ContainsAnyInRange('A', 'Z') ? null : Endpoints(request);

    /// <summary>With a tag this is health/service (http-agent 6).</summary>
    private static ViewTopic? Ingress(ApiRequest request) =>
        request.Query.Has("tag") ? Service(request) : InMesh(ViewKind.Ingress, request);

    /// <summary>Outside ASCII, gateways and the catalog do not agree on which names are equal.</summary>
    private static ViewTopic? InMesh(ViewKind kind, ApiRequest request) => Ascii.IsValid(request.Tail) ? Named(kind, request) : null;

    private static ViewTopic? NodeServices(ApiRequest request) =>
        NodeIds.MayBePrefix(request.Tail) ? null : Named(ViewKind.NodeServices, request);

    private static ViewTopic? Entries(ApiRequest request) => request.Tail.Split('/', 2) is var parts && EntryKinds.Find(parts[0]) is null
        ? null
        : Named(parts.Length == 1 ? ViewKind.ConfigEntries : ViewKind.ConfigEntry, request);

    private static ViewTopic? Keys(ApiRequest request) =>
        request.Query.Has("recurse") || request.Query.Has("keys") ? ViewTopic.Keyed(ViewKind.Prefix, request.TailBytes)
        : request.TailBytes.IsEmpty ? null
        : ViewTopic.Keyed(ViewKind.Key, request.TailBytes);
}
