using System.Text.Json.Nodes;
using Praetor.Api.Proxy.Routing;
using Praetor.Core.Mesh.Entries;
using Praetor.Core.Mesh.Plans;
using Praetor.Core.Mesh.Plans.Envoy;
using Praetor.Transport.Http1;
using static Praetor.Api.Grpc.Xds.Messages;

namespace Praetor.Api.Grpc.Xds;

/// <summary>Translates the hosts and routes of an entrance (dataplane 6.2, 12.3, 12.4).</summary>
internal sealed class RouteResources(Translation work)
{
    /// <summary>Under these conditions Envoy repeats a request whose try has timed out.</summary>
    private static readonly string[] s_afterTimeout = ["5xx", "gateway-error", "reset"];

    /// <summary>Returns the route configuration.</summary>
    /// <param name="name">Its name.</param>
    /// <param name="entrance">Has the hosts.</param>
    /// <param name="removed">Headers of requests that are not passed on.</param>
    public JsonObject Of(string name, PlanEntrance entrance, IEnumerable<string> removed)
    {
        // Envoy refuses a domain that is there twice.
        var taken = new HashSet<string>(StringComparer.OrdinalIgnoreCase);
        List<JsonObject> hosts = [];
        var spellings = new HostSpellings(entrance.Hosts ?? []);
        foreach (PlanHost host in entrance.Hosts ?? [])
        {
            string[] domains = [.. spellings.Of(host).Where(domain => HttpSyntax.IsValue(domain) && taken.Add(domain))];
            if (domains.Length == 0)
                continue;
            JsonArray? routes = Repeated(Routes(host, entrance.RateLimit));
            hosts.Add(Message(("name", domains[0] == "*" ? name : domains[0]), ("domains", Strings(domains)), ("routes", routes))
                .WithHeaders(work, host.RequestHeaders, host.ResponseHeaders));
        }

        return Message(
            ("name", name),
            ("virtualHosts", Repeated(hosts)),
            ("requestHeadersToRemove", Strings(removed)),
            ("validateClusters", Flag(work.Envoy.ValidatesClusters)),
            // Another port must not lead past the routes of a name, and the tokens they require, to those of a wildcard.
            ("ignorePortInHostMatching", Flag(spellings.IgnoresPorts)));
    }

    /// <summary>Another spelling must not lead past a route that requires a token, to one that does not (dataplane 7.3).</summary>
    private IEnumerable<JsonObject?> Routes(PlanHost host, InstanceRate? rates)
    {
        if (host.IsGuarded)
            yield return Refusal(Matchers.Pattern(Spellings.Envoy.Ambiguous));
        for (int at = 0; at < host.Routes.Count; at++)
        {
            PlanRoute route = host.Routes[at];
            if (host.HasGuard(at) && Match(route.Match!) is null)
            {
                // Just left out, it would let its requests go on to a route without tokens.
                if (!route.HasFallback)
                    yield return Refusal(PathsOf(route.Match!));
                continue;
            }

            if (host.SingleParameters(at) is [_, ..] names
                && Match(route.Match!, host.HasGuard(at), Spellings.Envoy.Repeats(names)) is { } repeating)
            {
                yield return Refusal(repeating);
            }

            foreach (JsonObject? made in Limited(host, route, rates))
                yield return made;
            foreach (JsonObject wide in host.HasGuard(at) ? Guards(route.Match!) : [])
            {
                yield return route.Settings?.PrefixRewrite is { Length: > 0 } ? Refusal(wide)
                    : Route(host, route, rates)!.With(("match", wide));
            }
        }
    }

    /// <summary>Returns a match for the paths of a route in any spelling; for all paths if Envoy cannot test them.</summary>
    private JsonObject PathsOf(RouteHttpMatch match)
    {
        var path = new TextRule(match.PathExact, match.PathRegex, match.PathPrefix, IgnoresCase: true);
        return path.SelectsPaths && work.Compiles(path.Regex) ? Matchers.Pattern(Spellings.Envoy.OfDenied(path)) : Message(("prefix", "/"));
    }

    /// <summary>Returns the matches for other spellings. Envoy 1.40 lets one line of a header decide an inverted test.</summary>
    private IEnumerable<JsonObject> Guards(RouteHttpMatch match)
    {
        JsonObject? wide = Match(match, guards: true), byLine = Match(match, guards: true, invertsLines: true);
        if (!JsonNode.DeepEquals(wide, Match(match)))
            yield return wide!;
        if (!JsonNode.DeepEquals(byLine, wide))
            yield return byLine!;
    }

    private static JsonObject Refusal(JsonObject match) => Message(
        ("match", match), ("directResponse", Message(("status", 403), ("body", Message(("inlineString", "RBAC: access denied"))))));

    /// <summary>
    /// Envoy keeps a token bucket for each route, so the only route of a sidecar becomes one for each limit (dataplane 12.10).
    /// </summary>
    private IEnumerable<JsonObject?> Limited(PlanHost host, PlanRoute route, InstanceRate? rates) =>
        rates is null ? [Route(host, route, null)] :
    [
        .. (rates.Routes ?? [])
            .OrderBy(static rate => rate.PathExact.Length > 0 ? 0 : rate.PathRegex.Length > 0 ? 1 : 2)
            .ThenByDescending(static rate => rate.PathPrefix.Length)
            .Select(rate => Route(host, route with { Match = rate.Match }, rate)),
        Route(host, route, rates),
    ];

    private JsonObject? Route(PlanHost host, PlanRoute route, RequestRate? rate)
    {
        if (Match(route.Match ?? new RouteHttpMatch()) is not { } match)
            return null;
        JsonObject filters = Message((HttpFilters.Rbac, Tokens(route)), (HttpFilters.RateLimit, Bucket(rate)));
        return Message(("match", match), ("route", Action(host, route)), ("typedPerFilterConfig", IfFilled(filters)))
            .WithHeaders(work, route.Settings?.RequestHeaders, route.Settings?.ResponseHeaders);
    }

    private JsonObject? Match(RouteHttpMatch match, bool guards = false, string? target = null, bool invertsLines = false)
    {
        IReadOnlyList<RouteHeaderMatch> headers = match.Header ?? [];
        IReadOnlyList<RouteQueryMatch> parameters = match.QueryParam ?? [];
        string[] regexes = [match.PathRegex, .. headers.Select(static each => each.Regex), .. parameters.Select(static each => each.Regex)];
        if (!regexes.All(work.Compiles) || !headers.All(header => work.IsHeader(header.Name))
            || !parameters.All(parameter => work.IsParameter(parameter.Name)))
        {
            return null;
        }

        var path = new TextRule(match.PathExact, match.PathRegex, match.PathPrefix, IgnoresCase: match.CaseInsensitive);
        JsonObject made = guards && path.SelectsPaths ? Matchers.Pattern(Spellings.Envoy.OfDenied(path))
            : match.PathRegex.Length > 0 ? Matchers.Pattern(match.PathRegex, match.CaseInsensitive)
            : match.PathExact.Length > 0 ? Message(("path", match.PathExact))
            : Message(("prefix", Text(match.PathPrefix) ?? "/"));
        // Envoy tests only the first value of a parameter, as it is written. The header :path has the whole query.
        JsonObject?[] conditions =
        [
            .. headers.Select(each => Header(each, guards, invertsLines)),
            Matchers.Methods(match.Methods, guards),
            .. parameters.Select(each => guards ? Target(Spellings.Envoy.OfParameter(each.Name, new(each.Exact, each.Regex))) : null),
            target is null ? null : Target(target),
        ];
        return made.With(
            ("caseSensitive", match.CaseInsensitive ? false : null),
            ("headers", Repeated(conditions)),
            ("queryParameters", guards ? null
                : Repeated(parameters.Select(static each => Matchers.Value(each.Name, Matchers.Test(new(each.Exact, each.Regex)))))));
    }

    private static JsonObject Target(string expression) => Matchers.Value(":path", Matchers.Pattern(expression));

    private static JsonObject Header(RouteHeaderMatch header, bool guards, bool invertsLines)
    {
        var rule = new TextRule(header.Exact, header.Regex, header.Prefix, header.Suffix);
        if (invertsLines && header.Invert && Spellings.Envoy.OfFailingLine(header.Name, rule) is { } failing)
            return Matchers.Value(header.Name, Matchers.Pattern(failing));
        string? wide = guards && !header.Invert && rule.Text.Length > 0 ? Spellings.Envoy.OfDenied(header.Name, rule) : null;
        return Matchers.Value(header.Name, wide is null ? Matchers.Test(rule) : Matchers.Pattern(wide), header.Invert);
    }

    private JsonObject Action(PlanHost host, PlanRoute route)
    {
        RouteDestination? settings = route.Settings;
        RouteTimeout timeout = route.RequestLimit(work.Plan.Kind);
        JsonObject? retries = settings is null ? null : Retries(settings);
        // Envoy's only time-out that ends with the head of the response is that of a try.
        bool isPerTry = timeout.IsDefault && settings?.RetryOn?.Any(each => s_afterTimeout.Contains(each)) != true;
        if (isPerTry)
            retries = (retries ?? Message()).With(("perTryTimeout", Duration(timeout.Nanoseconds)));
        // The changes of a share come first, so any level can set the header of a token anew.
        string[] tokens = [.. work.Tokens.TokenHeaders(route.Tokens)];
        JsonObject action = route.Shares is [{ RequestHeaders: null, ResponseHeaders: null } only] && tokens.Length == 0
            ? Message(("cluster", only.Cluster))
            : Message(("weightedClusters", Message(("clusters", Repeated(route.Shares.Select(share => Share(share, tokens)))))));
        string? newHost = HeaderOptions.HostOf(host.RequestHeaders) ?? HeaderOptions.HostOf(settings?.RequestHeaders)
            ?? HostOfShares(route);
        return action.With(
            ("prefixRewrite", Text(HttpSyntax.AsAscii(HttpSyntax.BytesOf(settings?.PrefixRewrite ?? ""), " #"))),
            ("hostRewriteLiteral", newHost),
            ("autoHostRewrite", Flag(route.RewritesHost && newHost is null)),
            ("timeout", isPerTry ? "0s" : Limit(timeout.Nanoseconds)),
            ("idleTimeout", Limit(settings?.IdleTimeoutNs ?? 0) ?? Limit(route.IdleTimeoutNs) ?? Limit(work.Plan.IdleTimeoutNs)),
            ("retryPolicy", retries),
            ("hashPolicy", Repeated((route.HashBalancer?.HashPolicies ?? []).Select(Hash))));
    }

    private JsonObject Share(PlanShare share, string[] removed) =>
        Message(("name", share.Cluster), ("weight", share.Weight)).WithHeaders(work, share.RequestHeaders, share.ResponseHeaders, removed);

    private string? HostOfShares(PlanRoute route)
    {
        string?[] hosts = [.. route.Shares.Select(static share => HeaderOptions.HostOf(share.RequestHeaders)).Distinct()];
        if (hosts.Length > 1)
            work.Report("a change of the header \"Host\" is left out: all parts of a split must have the same");
        return hosts is [var only] ? only : null;
    }

    private static JsonObject? Retries(RouteDestination settings)
    {
        var codes = new JsonArray();
        foreach (long code in settings.RetryOnStatusCodes ?? [])
            codes.Add(Count(code));
        return IfFilled(Message(
            ("retryOn", Text(string.Join(',', RetryPolicy.ConditionsOf(settings).Where(static each => each.Length > 0).Distinct()))),
            ("numRetries", Positive(settings.NumRetries)),
            ("retriableStatusCodes", codes.Count > 0 ? codes : null)));
    }

    private JsonObject? Hash(HashPolicy policy) => (policy switch
    {
        { SourceIp: true } => Message(("connectionProperties", Message(("sourceIp", true)))),
        { FieldValue: "" } => null,
        { Field: "header" } when work.IsHeader(policy.FieldValue) => Message(("header", Message(("headerName", policy.FieldValue)))),
        { Field: "query_parameter" } => Message(("queryParameter", Message(("name", policy.FieldValue)))),
        { Field: "cookie" } => Message(("cookie", Message(
            ("name", policy.FieldValue),
            ("ttl", policy.CookieConfig?.Session == true ? "0s" : Duration(policy.CookieConfig?.TtlNs)),
            ("path", Text(policy.CookieConfig?.Path))))),
        _ => null,
    })?.With(("terminal", Flag(policy.Terminal)));

    private JsonObject? Tokens(PlanRoute route)
    {
        if (route.Tokens.Count == 0)
            return null;
        JsonObject holder = Rule.Principals.All(route.Tokens.Select(required => work.Tokens.Condition(required, Rule.Principals)));
        JsonObject rules = Message(("policies", Message(("tokens", RbacRules.ForAllRequests([holder])))));
        return Typed("filters.http.rbac.v3.RBACPerRoute", ("rbac", Message(("rules", rules))));
    }

    private static JsonObject? Bucket(RequestRate? rate) => rate is not { RequestsPerSecond: > 0 } ? null : HttpFilters.Limiter().With(
        ("tokenBucket", Message(
            ("maxTokens", Positive(rate.RequestsMaxBurst) ?? Count(rate.RequestsPerSecond)),
            ("tokensPerFill", Count(rate.RequestsPerSecond)),
            ("fillInterval", "1s"))),
        ("filterEnabled", AllRequests()),
        ("filterEnforced", AllRequests()));

    private static JsonObject AllRequests() => Message(("defaultValue", Message(("numerator", 100))));
}
