using Praetor.Api.Http;
using Praetor.Api.Http.Connect;
using Praetor.Api.Http.Connections;
using Praetor.Api.Http.Pipeline;
using Praetor.Api.MeshTopics;
using Praetor.Core.Acl;
using Praetor.Runtime.Mesh;
using Praetor.Runtime.Mesh.Local;

namespace Praetor.Api.Grpc.Serving;

/// <summary>
/// The HTTP routes for a built-in proxy that knows only a gRPC address. The HTTP ports may be closed to the caller, so these routes answer
/// only what the plan of a registered proxy needs. Thread-safe.
/// </summary>
internal sealed class ProxyRoutes
{
    private static readonly AllowedRoute[] s_allowed =
    [
        new("GET", WantedPlan.Path, ["node", "since", "index", "wait"], MustBeInPlan: false),
        new("GET", NodeFacts.Path, [], MustBeInPlan: false),
        new("GET", GivenMarks.Path, ["subject"], MustBeInPlan: false),
        new("PUT", GivenMarks.Path, ["node"], MustBeInPlan: false),
        new("PUT", OwnReport.Path, ["node"], MustBeInPlan: false),
        new("GET", TrustedRoots.Path, ["index", "wait"], MustBeInPlan: false),
        new("PUT", LeafRequests.Target, []),
        new("GET", "/v1/config/", ["index", "wait"]),
        new("GET", "/v1/query/", ["connect", "dc"]),
        new("GET", "/v1/health/connect/", ["dc", "filter", "index", "wait"]),
        new("GET", "/v1/health/service/", ["dc", "filter", "index", "wait"]),
        new("GET", "/v1/catalog/services", ["dc", "filter", "index", "wait"]),
    ];

    private readonly RouteTable _routes = new();
    private readonly ApiApplication _application;
    private readonly RecentNeeds _needs;
    private readonly bool _isServer;

    /// <summary>Copies the allowed routes.</summary>
    /// <param name="services">Those of the agent's HTTP ports, whose rules hold here, too.</param>
    /// <param name="all">The routes of these ports.</param>
    /// <param name="needs">Reads plans.</param>
    /// <param name="isServer">True to serve the proxies of other nodes, too (dataplane 2.1).</param>
    public ProxyRoutes(ApiServices services, RouteTable all, RecentNeeds needs, bool isServer)
    {
        (_needs, _isServer) = (needs, isServer);
        foreach (AllowedRoute allowed in s_allowed)
        {
            Route route = all.Find(allowed.Path).Routes!.Find(allowed.Method)!;
            // The route's own rules would pass a request on to another datacenter before the checks here.
            RouteRules rules = route.Rules.Forwarded() with { IsCheckedByServer = !route.Rules.IsPublic || route.Rules.IsCheckedByServer };
            _routes.Map(allowed.Method, allowed.Path, request => AnswerAsync(request, allowed, route), rules);
        }

        _application = new ApiApplication(services, _routes);
    }

    /// <summary>Answers a request; null if its method and path are not among these routes.</summary>
    public Task? TryAnswerAsync(Http2Exchange exchange)
    {
        ReadOnlySpan<char> path = exchange.Target.Span;
        path = path.IndexOf('?') is >= 0 and int query ? path[..query] : path;
        if (path is not ['/', ..] || PathRules.NeedsCleaning(path) || _routes.Find(path).Routes?.Find(exchange.Method) is null)
            return null;
        // Without any token, the pipeline would use the agent's default one.
        if (string.IsNullOrEmpty(exchange.Headers.First(HeaderNames.Token)))
            exchange.Headers.Set(HeaderNames.Token, AclBuiltIn.AnonymousSecret);
        return exchange.AnswerAsync(_application);
    }

    private async ValueTask AnswerAsync(ApiRequest request, AllowedRoute allowed, Route route)
    {
        request.Caller = Caller.None;
        if (await RefusalAsync(request, allowed).ConfigureAwait(false) is { } refusal)
            await request.RespondErrorAsync(refusal.Status, refusal.Text).ConfigureAwait(false);
        else
            await route.RunAsync(request).ConfigureAwait(false);
    }

    private async Task<Refusal?> RefusalAsync(ApiRequest request, AllowedRoute allowed)
    {
        QueryParameters query = request.Query;
        if (allowed.Parameters.Count(query.Has) != query.Count
            || (allowed.Parameters.Contains("connect") && query.Get("connect") != "true"))
            return new Refusal(403, "a proxy does not ask with these parameters; use the port of the HTTP API");
        string node = allowed.MustBeInPlan ? Uri.UnescapeDataString(request.Header(ProxyTopics.NodeHeader)) : query.Get("node");
        if (!_isServer && node.Length > 0 && !node.Equals(request.Options.NodeName, StringComparison.OrdinalIgnoreCase))
            return new Refusal(403, "a client agent serves only the proxies of its own node");
        if (!allowed.MustBeInPlan)
            return null;
        string id = Uri.UnescapeDataString(request.Header(ProxyTopics.ProxyHeader));
        if (id.Length == 0)
            return new Refusal(403, $"a gRPC port answers this only to a proxy that names itself in {ProxyTopics.ProxyHeader}");
        try
        {
            SigningRequest? csr = allowed.Path == LeafRequests.Target
                ? SigningRequest.Parse(await AuthorityEndpoints.ReadCsrAsync(request).ConfigureAwait(false))
                : null;
            (string path, string datacenter, string filter) = (request.Path, query.Get("dc"), query.Get("filter"));
            bool IsNeeded(ProxyNeeds needs) => csr is null ? needs.HasRead(path, datacenter, filter) : needs.HasCertificate(csr);
            string token = request.Options.HasAccessControl ? request.Token : "";
            node = node.Length > 0 ? node : request.Options.NodeName;
            return await _needs.RefusalAsync(id, node, token, IsNeeded).ConfigureAwait(false);
        }
        catch (SigningRefusedException malformed)
        {
            return new Refusal(400, malformed.Message);
        }
    }

    /// <summary>A route and its allowed parameters, each once. Without the check against the plan, only its own rights apply.</summary>
    private sealed record AllowedRoute(string Method, string Path, string[] Parameters, bool MustBeInPlan = true);
}
