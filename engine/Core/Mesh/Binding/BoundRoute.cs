using Praetor.Core.Codec;
using Praetor.Core.Json;
using Praetor.Core.Mesh.Chains;
using Praetor.Core.Mesh.Entries;
using Praetor.Core.Mesh.Entries.Gateways;

namespace Praetor.Core.Mesh.Binding;

/// <summary>An HTTP or TCP route, and whether its services can be called.</summary>
internal sealed class BoundRoute(JudgedEntry entry, IReadOnlyList<EntryReference>? parents)
{
    private const string Tcp = "tcp";
    private const string Http = "http";

    /// <summary>The entry.</summary>
    public JudgedEntry Entry => entry;

    /// <summary>http or tcp.</summary>
    public string Protocol => IsTcp ? Tcp : Http;

    public bool IsTcp => entry is TcpRoute;

    /// <summary>The gateways or listeners that it belongs to.</summary>
    public IReadOnlyList<EntryReference> Parents => parents ?? [];

    /// <summary>Hosts of its requests; empty for those of the listener.</summary>
    public IReadOnlyList<string> Hostnames => (entry as HttpRoute)?.Hostnames ?? [];

    /// <summary>The services that it leads to.</summary>
    public IReadOnlyList<string> Services { get; } =
        [.. RouteService.Of(entry).Select(static service => service.Name).Distinct(StringComparer.OrdinalIgnoreCase)];

    /// <summary>Reason and message if the route cannot be used; null if it can.</summary>
    public (string Reason, string Message)? Refusal { get; private set; }

    /// <summary>Refers to the route.</summary>
    public EntryReference Reference => new() { Kind = Entry.Kind.Name, Name = Entry.Name };

    /// <summary>Returns all routes, sorted by kind and name.</summary>
    public static IReadOnlyList<BoundRoute> All(IConfigEntries entries, string datacenter)
    {
        BoundRoute[] routes =
        [
            .. entries.All(HttpRoute.Description).Select(static route => new BoundRoute(route, route.Parents)),
            .. entries.All(TcpRoute.Description).Select(static route => new BoundRoute(route, route.Parents)),
        ];
        foreach (BoundRoute route in routes)
            route.Refusal = route.Judge(entries, datacenter);
        return routes;
    }

    /// <summary>Returns why the route does not fit a listener, or null.</summary>
    public string? Mismatch(ApiListener listener) =>
        (DiscoveryChain.HasRequests(listener.Protocol) ? Http : listener.Protocol) != Protocol ? $"its protocol is {listener.Protocol}"
        : Hostnames.Count > 0 && !Hostnames.Any(host => Covers(listener.Hostname, host)) ? $"its hostname is {GoQuote.Quote(listener.Hostname)}"
        : null;

    /// <summary>Returns a text for each thing that only one route can have: a TCP port, or the requests of a host and a match.</summary>
    public IEnumerable<string> WantsAt(ApiListener listener) => entry is not HttpRoute route ? [$"{listener.Port}"] :
        from rule in route.Rules ?? []
        where rule.Services is not null
        from match in rule.Matches?.Select(static each => CompactJson.Of(json => HttpRouteMatch.Fields.Write(json, each, default))) ?? [""]
        from host in HostsAt(listener, route)
        select $"{listener.Port} {HostNames.WithoutPort(host).ToLowerInvariant()} {match}";

    private (string Reason, string Message)? Judge(IConfigEntries entries, string datacenter)
    {
        if (Services.Count == 0)
            return ("NoUpstreamServicesTargeted", "route must target at least one upstream service");
        foreach (string service in Services)
        {
            if (ChainCompiler.Compile(entries, new ChainRequest(service, datacenter, ""), out string refusal) is not { } chain)
                return ("InvalidDiscoveryChain", refusal);
            if (Protocol == Http && !DiscoveryChain.HasRequests(chain.Protocol))
                return ("InvalidDiscoveryChain", $"service {GoQuote.Quote(service)} has protocol {GoQuote.Quote(chain.Protocol)}, which has no HTTP requests");
        }

        return null;
    }

    /// <summary>Returns the hosts that a route serves at a listener. One that names none has that of the listener, or all.</summary>
    internal static IEnumerable<string> HostsAt(ApiListener listener, HttpRoute? route) =>
        route?.Hostnames?.Where(host => Covers(listener.Hostname, host)) ?? [Texts.FirstOf(listener.Hostname, HostNames.Wildcard)];

    /// <summary>True if the host name of a listener admits that of a route. Ports do not count.</summary>
    private static bool Covers(string pattern, string host) => CoversName(HostNames.WithoutPort(pattern), HostNames.WithoutPort(host));

    private static bool CoversName(string pattern, string host) =>
        pattern.Length == 0 || pattern == HostNames.Wildcard || string.Equals(pattern, host, StringComparison.OrdinalIgnoreCase)
        || (pattern.StartsWith("*.", StringComparison.Ordinal) && host.EndsWith(pattern[1..], StringComparison.OrdinalIgnoreCase));
}
