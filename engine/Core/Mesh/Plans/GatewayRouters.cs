using Praetor.Core.Codec;
using Praetor.Core.Mesh.Entries;

namespace Praetor.Core.Mesh.Plans;

/// <summary>Divides a rule of an API gateway by the service-routers of its services (dataplane 7.3). Use once for each rule.</summary>
internal sealed class GatewayRouters(Action<string> report)
{
    /// <summary>Each route of one service is paired with each of the others.</summary>
    private const int MaxPairs = 256;

    private readonly List<(string Service, PlanRoute[] Routes)> _services = [];

    public bool IsEmpty => _services.Count == 0;

    /// <summary>Adds a service with its routes, whose last takes all requests. Their shares have all changes of headers.</summary>
    public void Add(string service, PlanRoute[] routes) => _services.Add((service, routes));

    /// <summary>Returns the routes for one match of the rule. The last has that match itself, so no request goes to another rule.</summary>
    public IEnumerable<PlanRoute> Divide(PlanRoute rule)
    {
        PlanRoute[] made = [rule];
        foreach ((string service, PlanRoute[] all) in _services)
        {
            // A path is rewritten before the share is drawn, so it would change for the other services, too.
            PlanRoute[] routes = _services.Count == 1 || Rewrites(rule) ? all : Array.FindAll(all, static route => !Rewrites(route));
            if (routes.Length < all.Length)
                report($"a rule with several services skips the routes of service-router {GoQuote.Quote(service)} that rewrite the path");
            if (made.Length > 1 && routes.Length > 1 && made.Length * routes.Length > MaxPairs)
            {
                report($"a rule with several services skips service-router {GoQuote.Quote(service)}: it would need over {MaxPairs} routes");
                routes = routes[^1..];
            }

            made = [.. made.SelectMany(outer => routes.SelectMany(inner => Pair(outer, inner)))];
        }

        bool fallsBack = rule.Tokens.Count > 0 && made is [.., var last] && ReferenceEquals(last.Match, rule.Match);
        return made.Select((route, at) => fallsBack && at < made.Length - 1 ? route with { HasFallback = true } : route);
    }

    private static bool Rewrites(PlanRoute route) => route.Settings is { PrefixRewrite.Length: > 0 };

    private IEnumerable<PlanRoute> Pair(PlanRoute outer, PlanRoute inner)
    {
        PlanShare[] shares = [.. outer.Shares, .. inner.Shares];
        PlanRoute both = outer with { Shares = shares, HashBalancer = outer.HashBalancer ?? inner.HashBalancer };
        if (_services.Count == 1 && inner.Settings is { } router)
        {
            both = both with
            {
                Settings = SettingsOf(outer.Settings!, router),
                RequestTimeoutNs = router.RequestTimeoutNs,
                IdleTimeoutNs = router.IdleTimeoutNs,
            };
        }

        RouteHttpMatch?[] matches = Rewrites(inner) && !Rewrites(outer) ? RouteOverlap.Of(inner.Match, outer.Match, keepsPath: true)
            : RouteOverlap.Of(outer.Match, inner.Match, Rewrites(outer));
        return matches.Select(match => both with { Match = match });
    }

    /// <summary>The filters of the rule win.</summary>
    private static RouteDestination SettingsOf(RouteDestination rule, RouteDestination router)
    {
        RouteDestination retries = rule is { NumRetries: 0, RetryOnConnectFailure: false, RetryOn: null, RetryOnStatusCodes: null }
            ? router
            : rule;
        return new RouteDestination
        {
            PrefixRewrite = Texts.FirstOf(rule.PrefixRewrite, router.PrefixRewrite),
            RequestTimeoutNs = rule.RequestTimeoutNs,
            IdleTimeoutNs = rule.IdleTimeoutNs,
            NumRetries = retries.NumRetries,
            RetryOnConnectFailure = retries.RetryOnConnectFailure,
            RetryOn = retries.RetryOn,
            RetryOnStatusCodes = retries.RetryOnStatusCodes,
        };
    }
}
