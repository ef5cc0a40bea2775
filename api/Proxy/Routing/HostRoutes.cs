using Praetor.Api.Proxy.Messages;
using Praetor.Core.Mesh.Plans;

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
            Route[] routes = [.. host.Routes.Select(route => new Route(route, host, parts))];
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
    public Route? Find(RequestHead request)
    {
        string host = request.Host!;
        // Behind a port mapping, clients name a port that the plan does not know.
        foreach (Route route in RoutesOf(host) ?? (host.LastIndexOf(':') is > 0 and int colon ? RoutesOf(host[..colon]) : null) ?? [])
        {
            if (route.Match.Matches(request))
                return route;
        }

        return null;
    }

    private Route[]? RoutesOf(string host)
    {
        if (_exact.TryGetValue(host, out Route[]? routes))
            return routes;
        foreach (Wildcard wildcard in _wildcards)
        {
            if (Fits(host, wildcard.Domain))
                return wildcard.Routes;
        }

        return null;
    }

    private sealed record Wildcard(string Domain, Route[] Routes);
}
