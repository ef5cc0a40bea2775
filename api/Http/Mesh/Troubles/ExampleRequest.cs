using Microsoft.Extensions.Logging.Abstractions;
using Praetor.Api.Proxy;
using Praetor.Api.Proxy.Listeners;
using Praetor.Api.Proxy.Requests;
using Praetor.Api.Proxy.Routing;
using Praetor.Core.Filtering;
using Praetor.Core.Mesh.Entries;
using Praetor.Core.Mesh.Plans;
using Praetor.Core.State;
using Praetor.Core.State.Catalog;
using Praetor.Transport.Http1;
using ProxyRoute = Praetor.Api.Proxy.Routing.Route;

namespace Praetor.Api.Http.Mesh.Troubles;

/// <summary>Takes the request of an explanation through the built-in proxy's own rules, without a connection. Use once.</summary>
/// <param name="call">Has method and path.</param>
/// <param name="headers">Without any, the real calls may have all sorts.</param>
/// <param name="visible">The state as the user sees it.</param>
/// <param name="plans">A request for a plan, without its proxy.</param>
/// <param name="regexes">Limits the time for the expressions of routes and intentions, which others have written. Optional.</param>
internal sealed class ExampleRequest(CallQuestion call, Header[] headers, StateRoot visible, PlanRequest plans, RegexUse? regexes)
{
    private const string Visitor = "x-forwarded-for";

    private readonly PlanParts _parts = new(new ProxyServices(TimeProvider.System, NullLogger.Instance)) { Regexes = regexes };

    /// <summary>True if the user has named no request. At a gateway, any that leads to the service will do then.</summary>
    public bool IsOpen { get; init; }

    /// <summary>True if the user has named no header either, and so asks about the real requests.</summary>
    public bool IsUnnamed => IsOpen && Array.TrueForAll(headers, static header => header.Is("host"));

    /// <summary>Where the request enters a gateway; null if the caller is none, or does not take it.</summary>
    public GatewayEntry? Entry { get; private set; }

    /// <summary>Why a gateway may not pass the calls on; empty if it does.</summary>
    public string Doubt { get; private set; } = "";

    /// <summary>See <see cref="CallQuestion.Send"/>.</summary>
    public RoutedRequest Send(ServiceRecord? caller, IReadOnlyList<PlanRoute> routes)
    {
        MeshHttp? http = visible.ConfigEntries.Find(MeshSettings.Description, MeshSettings.Mesh)?.Http;
        // A plan without listeners, logs and providers of tokens opens nothing.
        ProxySetup bare = ProxySetup.OfPages([]);
        _parts.Compile(bare with { Plan = bare.Plan with { Kind = caller?.Kind ?? "", Http = http } });
        // The plan for an Envoy has all listeners. A built-in proxy reports those that it cannot open.
        if (caller?.Kind is ServiceKinds.ApiGateway or ServiceKinds.IngressGateway
            && ProxyPlanner.Make(visible, plans with { Node = caller.Node, Id = caller.Id, IsForEnvoy = true }).Layout is { } plan
            && AtGateway(plan, routes) is { } routed)
        {
            return routed;
        }

        RequestHead request = NewHead(call.Method, call.Path, call.Destination, isTls: false);
        int number = NumberOf(routes, request, static _ => true);
        return Pass(request, new ProxyRoute(routes[number], PlanHost.All(), _parts), routes, number);
    }

    /// <summary>Returns where the shares of a chain's route begin in a rule, which may have several services; -1 if nowhere.</summary>
    private static int PlaceIn(PlanRoute rule, PlanRoute route)
    {
        string[] all = [.. rule.Shares.Select(static each => each.Cluster)], own = [.. route.Shares.Select(static each => each.Cluster)];
        return all.AsSpan().IndexOf(own);
    }

    /// <summary>Tries each host that has a rule for the service. Returns null if only the chain can be judged.</summary>
    private RoutedRequest? AtGateway(ProxyPlan plan, IReadOnlyList<PlanRoute> routes)
    {
        string refusal = $"no rule of {call.Source} leads {call.Method} {call.Path} to {call.Destination}";
        bool isTcp = false, hasRules = false;
        Func<RoutedRequest?>? withHeader = null;
        foreach (PlanListener listener in plan.Listeners)
        {
            foreach (PlanEntrance planned in listener.Entrances)
            {
                isTcp |= planned.Cluster == routes[^1].Shares[0].Cluster;
                Entrance? entrance = null;
                foreach (PlanHost host in planned.Hosts ?? [])
                {
                    PlanRoute[] rules = [.. host.Routes.Where(rule => routes.Any(route => PlaceIn(rule, route) >= 0))];
                    hasRules |= rules.Length > 0;
                    foreach (RequestHead request in RequestsFor(host, rules, planned.Tls is not null))
                    {
                        entrance ??= new Entrance(planned with { Tls = null }, listener, _parts);
                        var entry = new GatewayEntry(plan, planned, request.Host!, request.Method, request.Target);
                        if (Enter(entrance, entry, request, routes) is { } routed)
                            return routed;
                        if (headers.Length == 0 && Array.FindLast(rules, rule => NeedsHeader(rule, request)) is { } guarded)
                            withHeader ??= () => Take(new ProxyRoute(guarded, host, _parts), entry, request, routes);
                    }
                }
            }
        }

        RoutedRequest? other = isTcp ? null : withHeader?.Invoke();
        bool takesOthers = withHeader is not null || (IsOpen && hasRules);
        // A plan lacks what the token may not read.
        Doubt = isTcp ? "" : takesOthers ? $"{refusal}, but it has one for requests with other headers or paths"
            : !hasRules ? $"no open listener of {call.Source} is known to lead to {call.Destination}"
            : visible.Viewer is { HasHidden: true } ? $"{refusal}, as far as the token may read" : "";
        return isTcp || Doubt.Length > 0 ? other : new RoutedRequest(routes.Count - 1, [], refusal);
    }

    private IEnumerable<RequestHead> RequestsFor(PlanHost host, PlanRoute[] rules, bool isTls)
    {
        if (rules.Length == 0)
            yield break;
        string name = host.Domains[0].Replace("*", "example", StringComparison.Ordinal);
        yield return NewHead(call.Method, call.Path, name, isTls);
        // The last rules are the widest.
        for (int at = rules.Length - 1; IsOpen && at >= 0; at--)
        {
            if (rules[at].Match is { } match)
                yield return NewHead(match.Methods is [var one, ..] ? one : call.Method, match.PathExact + match.PathPrefix, name, isTls);
        }
    }

    private bool NeedsHeader(PlanRoute rule, RequestHead request) => rule.Match?.Header?.Any(static each => each.Name != ":path") == true
        && RequestMatch.Of(rule.Match, _parts.Pattern).MatchesLine(request);

    /// <summary>Returns null if the entrance has no rule that leads the request to the service.</summary>
    private RoutedRequest? Enter(Entrance entrance, GatewayEntry entry, RequestHead request, IReadOnlyList<PlanRoute> routes)
    {
        if (entrance.Hygiene!.Apply(request) is { } answer)
            return Refused(routes, answer);
        if (entrance.Routes!.Find(request, out bool isRefused) is not { } rule)
            return null;
        return isRefused ? Refused(routes, Answer.Denied) : Take(rule, entry, request, routes);
    }

    private RoutedRequest? Take(ProxyRoute rule, GatewayEntry entry, RequestHead request, IReadOnlyList<PlanRoute> routes)
    {
        // A rule with several services skips the routes that rewrite.
        int number = NumberOf(routes, request, route => rule.RewritesPath || route.Settings is not { PrefixRewrite.Length: > 0 });
        if (PlaceIn(rule.Plan, routes[number]) < 0)
            return null;
        Entry = entry with { Route = rule.Plan };
        if (rule.Tokens.Count > 0)
            Doubt = $"whether {call.Source} takes the request depends on its JWT";
        return Pass(request, rule, routes, number);
    }

    private RoutedRequest Refused(IReadOnlyList<PlanRoute> routes, Answer answer) =>
        new(routes.Count - 1, [], $"the proxy of {call.Source} answers {call.Method} {call.Path} itself, with status {answer.Status}");

    private RequestHead NewHead(string method, string path, string host, bool isTls)
    {
        RequestHead request = ExampleHead.Of(method, path, host, headers);
        if (request.Headers.Find("x-forwarded-proto") is null)
            request.Headers.Add("x-forwarded-proto", isTls ? "https" : "http");
        return request;
    }

    /// <summary>The last route takes all requests.</summary>
    private int NumberOf(IReadOnlyList<PlanRoute> routes, RequestHead request, Func<PlanRoute, bool> counts) =>
        routes.SkipLast(1).TakeWhile(route => !counts(route) || !RequestMatch.Of(route.Match, _parts.Pattern).Matches(request)).Count();

    private RoutedRequest Pass(RequestHead request, ProxyRoute rule, IReadOnlyList<PlanRoute> routes, int number)
    {
        if ((RequestHygiene.Check(request, hasBody: false) ?? (rule.TryRewrite(request, out _) ? null : Answer.Malformed(400))) is { } own)
            return Refused(routes, own);
        IEnumerable<Share> shares = rule.Shares.Skip(PlaceIn(rule.Plan, routes[number])).Take(routes[number].Shares.Count);
        return new RoutedRequest(number, [.. shares.Select(share => Arrive(request, share.RequestRules))]);
    }

    private ArrivedRequest Arrive(RequestHead sent, HeaderRules changes)
    {
        RequestHead request = ExampleHead.Of(sent.Method, sent.Target, sent.Host!, sent.Headers.All);
        changes.Apply(request, null);
        int status = new RequestHygiene(_parts.Plan.Http?.Incoming?.RequestNormalization).Apply(request)?.Status ?? 0;
        bool Varies(string name) => changes.Varies(name) || name is "x-request-id" or Proxy.Security.Caller.Header
            || (name == Visitor && Entry is not null && !changes.Changes(Visitor));
        return new ArrivedRequest($"{request.Method} {request.Target}", status, permission =>
        {
            var match = RequestMatch.Of(permission, _parts.Pattern);
            List<string> names = [.. (permission.Http?.Header ?? []).Select(static each => each.Name.ToLowerInvariant())];
            bool mayBeSent = headers.Length == 0 && permission.Action == "allow" && !names.TrueForAll(changes.Changes);
            return !match.MatchesLine(request) ? false : names.Exists(Varies) ? null
                : match.Matches(request) ? true : mayBeSent ? null : false;
        });
    }
}

/// <summary>A request that a gateway takes, and where.</summary>
internal sealed record GatewayEntry(ProxyPlan Plan, PlanEntrance Entrance, string Host, string Method, string Path)
{
    public PlanRoute? Route { get; init; }
}
