using Praetor.Core.Mesh.Binding;
using Praetor.Core.Mesh.Chains;
using Praetor.Core.Mesh.Entries;
using Praetor.Core.Mesh.Entries.Gateways;
using Praetor.Core.Mesh.Proxies;
using Praetor.Core.State.Catalog;

namespace Praetor.Core.Mesh.Plans;

/// <summary>Plans an API gateway (dataplane 7.3): its listeners with the routes that are bound to them.</summary>
internal sealed class ApiGatewayPlanner(PlanBuilder builder, ServiceRecord registration, GatewayConfig config)
{
    private const string NeedsEnvoy = "TLS.SDS needs Envoy, the built-in proxy cannot ask such a server";

    private readonly ApiGateway? _gateway = builder.Find(ApiGateway.Description, registration.Name);
    private readonly Dictionary<string, List<GatewayLimits>> _limits = new(StringComparer.OrdinalIgnoreCase);

    public void AddParts()
    {
        BoundApiGateway? bound = builder.Find(BoundApiGateway.Description, registration.Name);
        foreach (EntryCondition conflict in PortClaims.LostAt(_gateway))
            builder.AddProblem(conflict.Message);
        List<Ready> ready = [];
        foreach (ApiListener listener in _gateway?.Listeners ?? [])
        {
            if (bound?.Listeners?.FirstOrDefault(each => each.Name == listener.Name) is not { Routes: { } routes })
                continue;
            // The entry decides about TLS, and not the binding: a listener must never fall back to plain text.
            if (listener.Tls?.Certificates?.FirstOrDefault(IsMissing) is { } missing)
                StaysClosed(listener.Name, $"there is no {missing.Kind} {Codec.GoQuote.Quote(missing.Name)}");
            else
                ready.Add(new Ready(listener, [.. routes.Select(route => Usable(route, listener)).OfType<ConfigEntry>()]));
        }

        foreach (RouteService service in ready.SelectMany(static each => each.Routes).SelectMany(RouteService.Of))
        {
            if (service.Limits is null)
                continue;
            _limits.TryAdd(service.Name, []);
            _limits[service.Name].Add(service.Limits);
        }

        foreach (Ready first in ready)
        {
            if (ready.FindAll(other => other.Listener.Port == first.Listener.Port) is var merged && merged[0] == first)
                AddPort((int)first.Listener.Port, merged);
        }
    }

    private void StaysClosed(string listener, string reason) =>
        builder.Add(new ProxyProblem($"listener {listener} stays closed: {reason}", ProblemKind.ClosedListener));

    /// <summary>A route that asks for a certificate is never served in plain text.</summary>
    private ConfigEntry? Usable(EntryReference reference, ApiListener listener)
    {
        ConfigEntry? route = builder.FindAny(listener.Protocol == "tcp" ? TcpRoute.Description : HttpRoute.Description, reference.Name);
        bool hasCluster = Texts.FirstOf(listener.Tls?.Sds?.ClusterName, _gateway!.Tls?.Sds?.ClusterName).Length > 0;
        bool hasTls = hasCluster || _gateway.Tls?.Enabled == true || listener.Tls?.Certificates is not null;
        if (!RouteService.Of(route).Any(each => each.Tls?.Sds is { } source && !(hasCluster || (hasTls && source.ClusterName.Length > 0))))
            return route;
        builder.AddProblem($"route {reference.Name} is left out: it has TLS.SDS, and listener {listener.Name} has no "
            + (hasTls ? "TLS.SDS.ClusterName" : "TLS"));
        return null;
    }

    private bool IsMissing(EntryReference certificate) =>
        builder.FindAny(certificate.Kind == FileSystemCertificate.Description.Name ? FileSystemCertificate.Description : InlineCertificate.Description, certificate.Name) is null;

    /// <summary>Listeners of one port have the same protocol and host name (mesh 4.11).</summary>
    private void AddPort(int port, List<Ready> listeners)
    {
        string protocol = listeners[0].Listener.Protocol;
        if (CertificatesOf(listeners) is not { } certificates)
            return;
        if (protocol != "tcp")
        {
            var entrance = new PlanEntrance
            {
                Protocol = protocol,
                Hosts = HostsOf(listeners, port),
                MaxHeadKb = (int)listeners.Max(static each => each.Listener.MaxRequestHeadersKb),
            };
            config.Listen(builder, WithTls(entrance, listeners, certificates), protocol, port);
        }
        else if (listeners[0].Routes.OfType<TcpRoute>().SelectMany(RouteService.Of).FirstOrDefault() is { } service
            && builder.Compile(service.Name) is { } chain)
        {
            config.Listen(builder, WithTls(PlansOf(chain, service.Name).Entrance(), listeners, certificates), service.Name, port);
        }
    }

    private ChainPlans PlansOf(DiscoveryChain chain, string service)
    {
        IReadOnlyList<GatewayLimits> own = _limits.GetValueOrDefault(service) ?? [];
        GatewayLimits? defaults = _gateway!.Defaults;
        UpstreamLimits? limits = own.Count == 0 && defaults is null ? null : GatewayLimits.Merge(own, defaults);
        PassiveHealthCheck? check = own.Append(defaults).FirstOrDefault(static each => each?.HealthCheck is not null)?.HealthCheck;
        return new ChainPlans(builder, chain, registration.Name, limits, check);
    }

    /// <summary>
    /// The names of a port's certificates; none for plain text, null if it must stay closed. The last one is for all other names.
    /// </summary>
    private List<string>? CertificatesOf(List<Ready> listeners)
    {
        EntryReference[] entries = [.. listeners.SelectMany(static each => each.Listener.Tls?.Certificates ?? [])];
        SecretSource? own = listeners.Select(static each => each.Listener.Tls?.Sds).FirstOrDefault(static source => source is not null);
        SecretSource? shared = _gateway!.Tls?.Sds;
        string cluster = Texts.FirstOf(own?.ClusterName, shared?.ClusterName);
        string secret = Texts.FirstOf(own?.CertResource, entries.Length == 0 ? shared?.CertResource : null);
        List<string> names = [.. entries.Select(static each => $"{each.Kind}/{each.Name}").Distinct()];
        foreach (EntryReference certificate in entries)
            builder.Envoy?.AddCertificate(certificate);
        string listener = listeners[0].Listener.Name;
        foreach (RouteService service in listeners.SelectMany(static each => each.Routes).SelectMany(RouteService.Of))
        {
            if (service.Tls?.Sds is not { } source)
                continue;
            string name = $"sds/{Texts.FirstOf(source.ClusterName, cluster)}/{source.CertResource}";
            if (builder.Envoy is null)
                builder.AddProblem($"listener {listener} lacks the certificate for {service.Name}: {NeedsEnvoy}");
            else if (!names.Contains(name))
                names.Add(name);
        }

        if (secret.Length > 0 && builder.Envoy is null)
        {
            StaysClosed(listener, NeedsEnvoy);
            return null;
        }

        if (secret.Length > 0)
            return [.. names.Where(name => name != $"sds/{cluster}/{secret}"), $"sds/{cluster}/{secret}"];
        bool needsLeaf = _gateway.Tls?.Enabled == true || names.Count > 1 || (entries.Length == 0 && (own ?? shared) is not null);
        return needsLeaf ? [.. names, PlanBuilder.LeafOf(registration.Name)] : names;
    }

    /// <summary>One entrance for each certificate. Only the proxy can read all of them, so it selects by their names.</summary>
    private PlanEntrance[] WithTls(PlanEntrance entrance, List<Ready> listeners, List<string> certificates)
    {
        if (certificates.Count == 0)
            return [entrance];
        IngressTls? shared = _gateway!.Tls;
        ApiListenerTls? own = listeners.Select(static each => each.Listener.Tls)
            .FirstOrDefault(static tls => tls?.Certificates is not null || tls?.Sds is not null) ?? listeners[0].Listener.Tls;
        var versions = new TlsSettings
        {
            MinVersion = Texts.FirstOf(own?.MinVersion, shared?.MinVersion),
            MaxVersion = Texts.FirstOf(own?.MaxVersion, shared?.MaxVersion),
            CipherSuites = own?.CipherSuites ?? shared?.CipherSuites,
        };
        return [.. certificates.Select(name => entrance with
        {
            Tls = new PlanServerTls(name, RequiresClient: false, versions)
            {
                OffersHttp2 = entrance.Hosts is not null && listeners[0].Listener.Protocol == "http",
                NamesHosts = shared is not null && name == PlanBuilder.LeafOf(registration.Name),
            },
        })];
    }

    /// <summary>Merges the rules of all routes for each host: longer paths first, then more headers, then more parameters.</summary>
    private List<PlanHost> HostsOf(List<Ready> listeners, int port)
    {
        var byHost = new SortedDictionary<string, List<RuleMatch>>(StringComparer.OrdinalIgnoreCase);
        foreach (Ready each in listeners)
        {
            foreach (HttpRoute route in each.Routes.OfType<HttpRoute>())
                Add(each.Listener, route);
        }

        void Add(ApiListener listener, HttpRoute route)
        {
            List<RuleMatch> rules = [.. (route.Rules ?? []).SelectMany(rule => RoutesOf(listener, rule))];
            IEnumerable<string> hosts = BoundRoute.HostsAt(listener, route);
            // The port of a request must not choose between routes: it could lead past the tokens that one of them requires.
            foreach (string host in hosts.Select(HostNames.WithoutPort).Distinct(StringComparer.OrdinalIgnoreCase))
            {
                if (!byHost.TryGetValue(host, out List<RuleMatch>? ofHost))
                    byHost.Add(host, ofHost = []);
                ofHost.AddRange(rules);
            }
        }

        HeaderChanges? server = config.ServerHeader(builder.AddProblem);
        return [.. byHost.Select(host =>
            new PlanHost([.. IngressPlanner.WithPort(host.Key, port)], [.. Sorted(host.Value).SelectMany(static each => each.Routes)])
            {
                ResponseHeaders = server,
            })];
    }

    private static IEnumerable<RuleMatch> Sorted(List<RuleMatch> routes) => routes
        .OrderByDescending(static route => PathLength(route.Match))
        .ThenByDescending(static route => route.Match?.Header?.Count ?? 0)
        .ThenByDescending(static route => route.Match?.QueryParam?.Count ?? 0);

    /// <summary>If /old is rewritten to /, then /old/a becomes /a. A route for the prefix with its slash does that in any proxy.</summary>
    private static PlanRoute[] WithoutDoubleSlash(PlanRoute route)
    {
        if (route is not { Settings.PrefixRewrite: "/", Match: { PathPrefix: [.., not '/'] } match })
            return [route];
        var longer = new RouteHttpMatch
        {
            PathPrefix = match.PathPrefix + "/",
            Methods = match.Methods,
            Header = match.Header,
            QueryParam = match.QueryParam,
        };
        return [route with { Match = longer }, route];
    }

    private static int PathLength(RouteHttpMatch? match) => match is null ? 0 : match.PathExact.Length + match.PathPrefix.Length + match.PathRegex.Length;

    /// <summary>The routes for each match of a rule.</summary>
    private IEnumerable<RuleMatch> RoutesOf(ApiListener listener, HttpRouteRule rule)
    {
        HttpRouteService[] services = [.. rule.Services ?? []];
        long sum = Math.Max(1, services.Sum(static service => service.Weight));
        var routers = new GatewayRouters(builder.AddProblem);
        foreach (HttpRouteService service in services)
        {
            if (service.Weight == 0 || builder.Compile(service.Name) is not { } chain)
                continue;
            ChainPlans plans = PlansOf(chain, service.Name);
            plans.AddClusters();
            // Changes of headers can hold the credentials for the service.
            bool hasHeaders = builder.MayRead(service.Name);
            PlanShare Filtered(PlanShare share, RouteDestination? router) => share with
            {
                Weight = (int)Math.Max(1, share.Weight * service.Weight / sum),
                RequestHeaders = !hasHeaders ? null : HeadersOf(
                    HeaderChanges.Merge(share.RequestHeaders, router?.RequestHeaders), rule.Filters?.Headers, service.Filters?.Headers),
                ResponseHeaders = !hasHeaders ? null : HeadersOf(
                    HeaderChanges.Merge(share.ResponseHeaders, router?.ResponseHeaders),
                    rule.ResponseFilters?.Headers,
                    service.ResponseFilters?.Headers),
            };
            routers.Add(service.Name, [.. plans.Routes().Select(route =>
                route with { Shares = [.. route.Shares.Select(share => Filtered(share, route.Settings))] })]);
        }

        if (routers.IsEmpty)
            return [];
        var any = new PlanRoute([])
        {
            Settings = SettingsOf(rule.Filters, services.Length == 1 ? services[0].Filters : null),
            Tokens = TokensOf(listener, rule),
        };
        return MatchesOf(rule).Select(match =>
            new RuleMatch(match, [.. WithoutDoubleSlash(any with { Match = match }).SelectMany(routers.Divide)]));
    }

    /// <summary>Returns the alternatives of a rule. Null stands for all requests.</summary>
    public static IEnumerable<RouteHttpMatch?> MatchesOf(HttpRouteRule rule) => rule.Matches?.Select(MatchOf) ?? [null];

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
            Invert = header.Invert,
        }).ToArray(),
        QueryParam = match.Query?.Select(static parameter => new RouteQueryMatch
        {
            Name = parameter.Name,
            Present = parameter.Match == "present",
            Exact = parameter.Match == "exact" ? parameter.Value : "",
            Regex = parameter.Match == "regex" ? parameter.Value : "",
        }).ToArray(),
    };

    private sealed record Ready(ApiListener Listener, IReadOnlyList<ConfigEntry> Routes);

    private sealed record RuleMatch(RouteHttpMatch? Match, PlanRoute[] Routes);
}
