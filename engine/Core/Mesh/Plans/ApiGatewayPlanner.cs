using Praetor.Core.Mesh.Binding;
using Praetor.Core.Mesh.Entries;
using Praetor.Core.Mesh.Entries.Gateways;
using Praetor.Core.State.Catalog;

namespace Praetor.Core.Mesh.Plans;

/// <summary>Plans an API gateway (dataplane 7.3): its listeners with the routes that are bound to them.</summary>
internal sealed class ApiGatewayPlanner(PlanBuilder builder, ServiceRecord registration, GatewayConfig config)
{
    public void AddParts()
    {
        BoundApiGateway? bound = builder.Find(BoundApiGateway.Description, registration.Name);
        List<Ready> ready = [];
        foreach (ApiListener listener in builder.Find(ApiGateway.Description, registration.Name)?.Listeners ?? [])
        {
            if (bound?.Listeners?.FirstOrDefault(each => each.Name == listener.Name) is not { Routes: { } routes })
                continue;
            // The entry decides about TLS, and not the binding: a listener must never fall back to plain text.
            if (listener.Tls?.Certificates?.FirstOrDefault(IsMissing) is { } missing)
                builder.AddProblem($"listener {listener.Name} stays closed: there is no {missing.Kind} {Codec.GoQuote.Quote(missing.Name)}");
            else
                ready.Add(new Ready(listener, routes));
        }

        foreach (Ready first in ready)
        {
            if (ready.FindAll(other => other.Listener.Port == first.Listener.Port) is var merged && merged[0] == first)
                AddPort((int)first.Listener.Port, merged);
        }
    }

    private bool IsMissing(EntryReference certificate) =>
        builder.FindAny(certificate.Kind == FileSystemCertificate.Description.Name ? FileSystemCertificate.Description : InlineCertificate.Description, certificate.Name) is null;

    /// <summary>Listeners of one port have the same protocol and host name (mesh 4.11).</summary>
    private void AddPort(int port, List<Ready> listeners)
    {
        if (listeners[0].Listener.Protocol != "tcp")
        {
            config.Listen(builder, WithTls(new PlanEntrance { Protocol = "http", Hosts = HostsOf(listeners, port) }, listeners), "http", port);
            return;
        }

        string? service = listeners[0].Routes.Select(route => builder.Find(TcpRoute.Description, route.Name)?.Services).FirstOrDefault(static services => services is not null)?[0].Name;
        if (service is not null && builder.Compile(service) is { } chain)
            config.Listen(builder, WithTls(ChainPlans.EntranceTo(builder, chain, registration.Name), listeners), service, port);
    }

    /// <summary>One entrance for each certificate. Only the proxy can read all of them, so it selects by their names. With several, the gateway's leaf comes last for other names.</summary>
    private PlanEntrance[] WithTls(PlanEntrance entrance, List<Ready> listeners)
    {
        ApiListenerTls[] all = [.. listeners.Select(static each => each.Listener.Tls).OfType<ApiListenerTls>().Where(static tls => tls.Certificates is not null)];
        if (all.Length == 0)
            return [entrance];
        var versions = new TlsSettings { MinVersion = all[0].MinVersion, MaxVersion = all[0].MaxVersion, CipherSuites = all[0].CipherSuites };
        List<string> names = [.. all.SelectMany(static tls => tls.Certificates!).Select(static each => $"{each.Kind}/{each.Name}").Distinct()];
        if (builder.Envoy is { } envoy)
        {
            foreach (EntryReference certificate in all.SelectMany(static tls => tls.Certificates!))
                envoy.AddCertificate(certificate);
        }

        if (names.Count > 1)
            names.Add(PlanBuilder.LeafOf(registration.Name));
        return [.. names.Select(name => entrance with { Tls = new PlanServerTls(name, RequiresClient: false, versions) })];
    }

    /// <summary>Merges the rules of all routes for each host: longer paths first, then more headers, then more parameters.</summary>
    private List<PlanHost> HostsOf(List<Ready> listeners, int port)
    {
        var byHost = new SortedDictionary<string, List<PlanRoute>>(StringComparer.OrdinalIgnoreCase);
        foreach (Ready each in listeners)
        {
            foreach (HttpRoute route in each.Routes.Select(route => builder.Find(HttpRoute.Description, route.Name)).OfType<HttpRoute>())
                Add(each.Listener, route);
        }

        void Add(ApiListener listener, HttpRoute route)
        {
            List<PlanRoute> rules = [.. (route.Rules ?? []).SelectMany(rule => RoutesOf(listener, rule))];
            foreach (string host in route.Hostnames?.Where(host => BoundRoute.Covers(listener.Hostname, host)) ?? [Texts.FirstOf(listener.Hostname, HostNames.Wildcard)])
            {
                if (!byHost.TryGetValue(host, out List<PlanRoute>? ofHost))
                    byHost.Add(host, ofHost = []);
                ofHost.AddRange(rules);
            }
        }

        return [.. byHost.Select(host => new PlanHost([.. IngressPlanner.WithPort(host.Key, port)], [.. host.Value
            .OrderByDescending(static route => PathLength(route.Match)).ThenByDescending(static route => route.Match?.Header?.Count ?? 0).ThenByDescending(static route => route.Match?.QueryParam?.Count ?? 0)]))];
    }

    private static int PathLength(RouteHttpMatch? match) => match is null ? 0 : match.PathExact.Length + match.PathPrefix.Length + match.PathRegex.Length;

    /// <summary>One route for each match of a rule.</summary>
    private IEnumerable<PlanRoute> RoutesOf(ApiListener listener, HttpRouteRule rule)
    {
        HttpRouteService[] services = [.. rule.Services ?? []];
        long sum = Math.Max(1, services.Sum(static service => service.Weight));
        var shares = new List<PlanShare>();
        LoadBalancer? balancer = null;
        foreach (HttpRouteService service in services)
        {
            if (builder.Compile(service.Name) is not { } chain)
                continue;
            var plans = new ChainPlans(builder, chain, registration.Name);
            plans.AddClusters();
            PlanRoute below = plans.RouteBelowRouter();
            balancer ??= below.HashBalancer;
            // Changes of headers can hold the credentials for the service.
            bool hasHeaders = builder.MayRead(service.Name);
            shares.AddRange(below.Shares.Select(share => share with
            {
                Weight = (int)Math.Max(1, share.Weight * service.Weight / sum),
                RequestHeaders = hasHeaders ? HeadersOf(share.RequestHeaders, rule.Filters?.Headers, service.Filters?.Headers) : null,
                ResponseHeaders = hasHeaders
                    ? HeadersOf(share.ResponseHeaders, rule.ResponseFilters?.Headers, service.ResponseFilters?.Headers)
                    : null,
            }));
        }

        if (shares.Count == 0)
            return [];
        RouteDestination settings = SettingsOf(rule.Filters, services.Length == 1 ? services[0].Filters : null);
        return (rule.Matches is { } matches ? matches.Select(MatchOf) : [null]).Select(match => new PlanRoute(shares) { Match = match, Settings = settings, HashBalancer = balancer, Tokens = TokensOf(listener, rule) });
    }

    /// <summary>Settings of the only service win over those of the rule.</summary>
    private static RouteDestination SettingsOf(HttpRouteFilters? rule, HttpRouteFilters? service)
    {
        HttpRetryFilter? retry = service?.RetryFilter ?? rule?.RetryFilter;
        HttpTimeoutFilter? timeout = service?.TimeoutFilter ?? rule?.TimeoutFilter;
        return new RouteDestination
        {
            PrefixRewrite = (service?.UrlRewrite ?? rule?.UrlRewrite)?.Path ?? "",
            RequestTimeoutNs = timeout?.RequestTimeoutNs ?? 0,
            IdleTimeoutNs = timeout?.IdleTimeoutNs ?? 0,
            NumRetries = retry?.NumRetries ?? 0,
            RetryOnConnectFailure = retry?.RetryOnConnectFailure == true,
            RetryOn = retry?.RetryOn,
            RetryOnStatusCodes = retry?.RetryOnStatusCodes,
        };
    }

    /// <summary>The later ones win.</summary>
    private static HeaderChanges? HeadersOf(HeaderChanges? split, IReadOnlyList<HttpHeaderFilter>? rule, IReadOnlyList<HttpHeaderFilter>? service) =>
        (rule ?? []).Concat(service ?? []).Select(static filter => new HeaderChanges { Add = filter.Add, Set = filter.Set, Remove = filter.Remove }).Aggregate(split, HeaderChanges.Merge);

    /// <summary>Filters with a provider take the place of the listener's default. Its override always applies.</summary>
    private IntentionJwt[] TokensOf(ApiListener listener, HttpRouteRule rule)
    {
        static IntentionJwt[] Given(IEnumerable<IntentionJwt?> all) => [.. all.OfType<IntentionJwt>().Where(static jwt => jwt.Providers is { Count: > 0 })];
        IntentionJwt[] own = Given([rule.Filters?.Jwt, .. (rule.Services ?? []).Select(static service => service.Filters?.Jwt)]);
        IntentionJwt[] required = Given([listener.Override?.Jwt, own.Length == 0 ? listener.Default?.Jwt : null, .. own]);
        builder.AddProviders(required);
        return required;
    }

    private static RouteHttpMatch? MatchOf(HttpRouteMatch match) => new()
    {
        PathExact = match.Path is { Match: "exact" } exact ? exact.Value : "",
        PathPrefix = match.Path is { Match: "prefix" } prefix ? prefix.Value : "",
        PathRegex = match.Path is { Match: "regex" } regex ? regex.Value : "",
        Methods = match.Method.Length > 0 ? [match.Method] : null,
        Header = match.Headers?.Select(static header => new RouteHeaderMatch
        {
            Name = header.Name,
            Present = header.Match == "present",
            Exact = header.Match == "exact" ? header.Value : "",
            Prefix = header.Match == "prefix" ? header.Value : "",
            Suffix = header.Match == "suffix" ? header.Value : "",
            Regex = header.Match == "regex" ? header.Value : "",
        }).ToArray(),
        QueryParam = match.Query?.Select(static parameter => new RouteQueryMatch
        {
            Name = parameter.Name,
            Present = parameter.Match == "present",
            Exact = parameter.Match == "exact" ? parameter.Value : "",
            Regex = parameter.Match == "regex" ? parameter.Value : "",
        }).ToArray(),
    };

    private sealed record Ready(ApiListener Listener, IReadOnlyList<EntryReference> Routes);
}
