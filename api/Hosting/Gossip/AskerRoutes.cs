using Praetor.Api.Http;
using Praetor.Api.Http.Pipeline;
using Praetor.Api.MeshTopics;

namespace Praetor.Api.Hosting.Gossip;

/// <summary>Counts the built-in proxies of other processes as <see cref="Askers"/>. Each always has a question for its plan open.</summary>
internal static class AskerRoutes
{
    /// <summary>Returns a copy of the routes for the agent's own listeners. What another agent passes on is counted there.</summary>
    public static RouteTable Of(RouteTable routes, Askers askers)
    {
        var counted = new RouteTable();
        counted.AddAll(routes, route => route.Path == WantedPlan.Path ? route with { Note = each => Enter(askers, each) } : route);
        return counted;
    }

    /// <summary>Without <c>since</c>, the caller only looks at a plan. A proxy without a token follows the agent's default one.</summary>
    private static IDisposable? Enter(Askers askers, ApiRequest request) => request.Query.Has("since")
        ? askers.Enter(Holder.Proxy, request.Query.Get("node"), request.Tail, RequestToken.Peek(request))
        : null;
}
