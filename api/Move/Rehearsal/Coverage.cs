using System.Buffers;
using Praetor.Api.Http;
using Praetor.Api.Http.Pipeline;
using Praetor.Api.Http.Ui;

namespace Praetor.Api.Move.Rehearsal;

/// <summary>Knows which requests Praetor would serve, and which of them the copy can answer. Thread-safe.</summary>
/// <param name="routes">Praetor's routes. If they are only those of the state, all routes of agents and events count as present.</param>
internal sealed class Coverage(RouteTable routes)
{
    /// <summary>All that a route reads, between spaces.</summary>
    private const string Parameters = " about accept-losses acquire address after as at authmethod by cached cas compile-dc connect"
        + " consistent convert datacenter dc deleted destination enable envoy exact expanded fence fence-key filter flags fold format"
        + " from-datacenter global hash header history id in index keep-keys key keys kind leader limit listen local local-only logjson"
        + " loglevel max_stale merge-central-config method metrics-port name near node node-meta note ns once partial partition"
        + " passing passingonly path peer peer-domains pem pod policy prefix pretty prune purge q raw reason recurse relay-factor release"
        + " replace replace-existing-checks role sameness-group segment separator seperator service service-addr servicename sg since skip"
        + " source source-type stale state subject tag token topic ttl type upstreams values wait wan ";

    private static readonly HashSet<string>.AlternateLookup<ReadOnlySpan<char>> s_parameters =
        new HashSet<string>(Parameters.Split(' '), StringComparer.Ordinal).GetAlternateLookup<ReadOnlySpan<char>>();

    private static readonly SearchValues<char> s_wordLetters = SearchValues.Create("abcdefghijklmnopqrstuvwxyz-_");

    /// <summary>Routes that answer from the snapshot alone. Others tell of servers, gossip or the agent, or serve Consul's UI.</summary>
    private static readonly string[] s_copied =
    [
        "/v1/kv/", "/v1/catalog/node", "/v1/catalog/service", "/v1/catalog/connect/", "/v1/catalog/gateway-services/", "/v1/health/",
        "/v1/session/", "/v1/query", "/v1/config/", "/v1/connect/intentions", "/v1/connect/ca/roots", "/v1/coordinate/node",
        "/v1/acl/token", "/v1/acl/polic", "/v1/acl/role", "/v1/acl/auth-method", "/v1/acl/binding-rule",
    ];

    private readonly bool _hasAgentRoutes = routes.Find("/v1/agent/self").Routes is not null;
    private readonly string[] _paths = [.. routes.All.Select(static path => path.All[0].Path)];

    /// <summary>Returns the route of a read that the copy can answer; otherwise null.</summary>
    public string? CopiedRoute(ApiRequest request)
    {
        if (request.Method != "GET" || routes.Find(request.EncodedPath).Routes?.Find("GET") is not { } route)
            return null;
        foreach (string prefix in s_copied)
        {
            if (route.Path.StartsWith(prefix, StringComparison.Ordinal))
                return route.Path;
        }

        return null;
    }

    /// <summary>Counts what Praetor lacks of a request that Consul has accepted.</summary>
    public void Check(ApiRequest request, Tally tally)
    {
        ReadOnlySpan<char> path = request.EncodedPath;
        if (request.Method is not ("GET" or "PUT" or "POST" or "DELETE") || !(path.StartsWith("/v1/") || path.StartsWith("/api/")))
            return;
        PathRoutes? found = routes.Find(path).Routes;
        bool isOfAgent = !_hasAgentRoutes
            && (path.StartsWith("/v1/agent/") || path.StartsWith("/v1/event/") || path.StartsWith(MetricsProxy.Prefix));
        if (found?.Find(request.Method) is null && !isOfAgent)
        {
            tally.Add(Name(), Outcome.Lacking);
            return;
        }

        if (request.TargetChars.Length == path.Length)
            return;
        QueryParameters query = request.Query;
        if (!request.TryParseQuery())
            tally.Add(Name(), Outcome.Lacking, "a query with ';' or a broken escape");
        for (int at = 0; at < query.Count; at++)
        {
            ReadOnlySpan<char> name = query.NameAt(at);
            if (!s_parameters.Contains(name))
                tally.Add(Name(), Outcome.Ignored, $"?{Word(name)}");
            else if (name is "ns" or "partition" && query.At(at).Value.Length > 0 && found?.All[0].Rules.Scopes > ScopeRefusals.None)
                tally.Add(Name(), Outcome.Lacking, $"?{name}");
        }

        string Name() => $"{request.Method} {found?.All[0].Path ?? NameOfUnknown(request.EncodedPath)}";
    }

    /// <summary>Ends with the first segment that Praetor does not know. What follows may be a name or a secret.</summary>
    private string NameOfUnknown(ReadOnlySpan<char> path)
    {
        string[] segments = path.ToString().Split('/', 6);
        string name = $"/{segments[1]}/";
        for (int at = 2; at < segments.Length; at++)
        {
            name = string.Concat(name, Word(segments[at]), at + 1 < segments.Length ? "/" : "");
            if (!Array.Exists(_paths, known => known.StartsWith(name, StringComparison.Ordinal)))
                break;
        }

        return name;
    }

    private static ReadOnlySpan<char> Word(ReadOnlySpan<char> text) =>
        text.Length > 30 || text.ContainsAnyExcept(s_wordLetters) ? "*" : text;
}
