using Praetor.Api.Proxy.Messages;
using Praetor.Core.Mesh.Plans;
using Praetor.Transport.Http1;

namespace Praetor.Api.Proxy.Routing;

/// <summary>The routes of an entrance. The most specific host counts: exact, then by its end, then by its start, then any. Immutable.</summary>
internal sealed class HostRoutes
{
    private readonly Dictionary<string, Route[]> _exact = new(StringComparer.OrdinalIgnoreCase);
    private readonly List<Wildcard> _wildcards = [];

    public HostRoutes(IReadOnlyList<PlanHost> hosts, PlanParts parts)
    {
        foreach (PlanHost host in hosts)
        {
            bool isGuarded = host.IsGuarded;
            Route[] routes = [.. host.Routes.Select((route, at) => new Route(route, host, parts)
            {
                Guard = host.HasGuard(at) ? RequestMatch.Of(route.Match, parts.Pattern, guards: true) : null,
                RepeatsParameter = RequestMatch.Repeats(host.SingleParameters(at)),
                IsHostGuarded = isGuarded,
            })];
            foreach (string domain in host.Domains)
            {
                if (domain.StartsWith('*') || domain.EndsWith('*'))
                    _wildcards.Add(new Wildcard(domain, routes));
                else
                    _exact.TryAdd(domain, routes);
            }
        }

        _wildcards = [.. _wildcards.OrderBy(static each => each.Domain.EndsWith('*') ? 1 : 0).ThenByDescending(static each => each.Domain.Length)];
    }

    /// <summary>True if a name fits a pattern, in which a star at the start or the end stands for at least one character.</summary>
    public static bool Fits(ReadOnlySpan<char> name, ReadOnlySpan<char> pattern) => name.Length >= pattern.Length && pattern switch
    {
        ['*', .. var end] => name.EndsWith(end, StringComparison.OrdinalIgnoreCase),
        [.. var start, '*'] => name.StartsWith(start, StringComparison.OrdinalIgnoreCase),
        _ => name.Equals(pattern, StringComparison.OrdinalIgnoreCase),
    };

    /// <summary>Returns the first route of the request's host that matches; null for none.</summary>
    /// <param name="request">With its path normalized.</param>
    /// <param name="isRefused">True if its spelling could lead past a route that requires a token (dataplane 7.3).</param>
    public Route? Find(RequestHead request, out bool isRefused)
    {
        foreach (Route route in RoutesOf(request.Host))
        {
            bool isAsWritten = route.Match.Matches(request);
            if (!isAsWritten && route.Guard?.Matches(request) != true)
                continue;
            // A rewrite replaces a prefix of a known length.
            isRefused = route.IsHostGuarded && ((!isAsWritten && route.RewritesPath) || RequestMatch.IsAmbiguous(request.Path)
                || route.RepeatsParameter?.Invoke(request) == true);
            return route;
        }

        isRefused = false;
        return null;
    }

    /// <summary>Services ignore the port and a final dot. Neither may lead past the routes of a name, and the tokens they require, to those of a wildcard.</summary>
    private Route[] RoutesOf(ReadOnlySpan<char> host)
    {
        int end = host.StartsWith('[') ? host.IndexOf(']') + 1 : host.IndexOf(':');
        ReadOnlySpan<char> name = (end > 0 ? host[..end] : host).TrimEnd('.');
        if (end > 0 && host[end..].TrimStart(':').ContainsAnyExceptInRange('0', '9'))
            host = name;
        Dictionary<string, Route[]>.AlternateLookup<ReadOnlySpan<char>> exact = _exact.GetAlternateLookup<ReadOnlySpan<char>>();
        if (exact.TryGetValue(host, out Route[]? routes))
            return routes;
        // A final dot before the port must not lead past the host that is listed with this port.
        if (name.Length < end && end < host.Length)
            host = string.Concat(name, host[end..]);
        if (exact.TryGetValue(host, out routes) || exact.TryGetValue(name, out routes))
            return routes;
        foreach (Wildcard wildcard in _wildcards)
        {
            if (Fits(host, wildcard.Domain) || Fits(name, wildcard.Domain))
                return wildcard.Routes;
        }

        return [];
    }

    private sealed record Wildcard(string Domain, Route[] Routes);
}
