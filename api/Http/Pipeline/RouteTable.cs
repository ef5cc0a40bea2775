using System.Text;
using Praetor.Core.Acl;
using Praetor.Runtime.Acl;
using Praetor.Runtime.Server;

namespace Praetor.Api.Http.Pipeline;

/// <summary>Answers one request. Runs on the thread pool unless its rules say otherwise; must not block.</summary>
public delegate ValueTask ApiHandler(ApiRequest request);

/// <summary>A route: methods of a path, with their handler and rules. Immutable.</summary>
/// <param name="Path">The path; ends in '/' for a prefix.</param>
/// <param name="Methods">Methods that the handler accepts; empty if it checks them itself (http-core 1.3).</param>
/// <param name="Handler">Answers the request.</param>
/// <param name="Rules">Checks before the handler runs.</param>
/// <param name="IsStream">Body or answer may have any length.</param>
internal sealed record Route(string Path, string[] Methods, ApiHandler Handler, RouteRules Rules, bool IsStream)
{
    /// <summary>Path for metrics: with dots for slashes and '_' for the variable part (config 8).</summary>
    public string MetricPath { get; } = (Path.EndsWith('/') ? Path + "_" : Path)[1..].Replace('/', '.');

    /// <summary>Methods and path, for the table of clients.</summary>
    public string Name { get; } = $"{(Methods.Length == 0 ? "*" : string.Join(',', Methods))} {Path}";

    /// <summary>Places that <see cref="HttpMeters"/> fills on first use.</summary>
    public HttpMeters.OfRoute?[] Meters { get; } = new HttpMeters.OfRoute?[Methods.Length + 1];

    /// <summary>True if all its requests write.</summary>
    public bool IsWrite => Methods is ["PUT" or "DELETE"];

    /// <summary>Sees each request before its token is checked. The result is disposed when the request has ended. Optional.</summary>
    public Func<ApiRequest, IDisposable?>? Note { get; init; }

    /// <summary>Answers a request when it is the turn of its client.</summary>
    public ValueTask AnswerAsync(ApiRequest request) => request.Services.Fairness is { } gate ? gate.AnswerAsync(request, this) : RunAsync(request);

    /// <summary>Resolves the token, applies the rules and runs the handler. A request for another datacenter is passed on before that.</summary>
    public ValueTask RunAsync(ApiRequest request) => Note is null ? CheckAndRunAsync(request) : RunNotedAsync(request, Note);

    private async ValueTask RunNotedAsync(ApiRequest request, Func<ApiRequest, IDisposable?> note)
    {
        using IDisposable? noted = note(request);
        await CheckAndRunAsync(request).ConfigureAwait(false);
    }

    private ValueTask CheckAndRunAsync(ApiRequest request)
    {
        request.Rules = Rules;
        if ((Rules.IsOfPrimary || (Rules.HasDatacenter && request.Query.Count > 0)) && request.Services.Datacenters is { } others && others.Find(request, Rules) is { } datacenter)
            return others.ForwardAsync(request, this, datacenter);
        if (request.Services.StandIns is { } standIns && standIns.Takes(request))
            return standIns.ForwardAsync(request, this);
        if (request.Services.Callers is not { } callers || Rules.IsPublic)
            return Enter(request, Caller.Unrestricted);
        // First: the recovery may end between a refusal and a later look.
        bool isRecovering = request.Services.IsRecovering;
        // No cancellation: that of the client costs an allocation, and a call to a server has a time limit.
        ValueTask<Caller> resolving = callers.ResolveAsync(request.Token, CancellationToken.None);
        if ((Rules.IsLimited || resolving.IsFaulted) && isRecovering)
            return EnterRecoveredAsync(request, callers, resolving.AsTask());
        if (resolving.IsCompletedSuccessfully)
            return Enter(request, resolving.Result);
        return request.Services.IsFollowing && !request.Query.Has("stale")
            ? EnterCaughtUpAsync(request, callers, resolving.AsTask())
            : EnterLater(request, resolving.AsTask());
    }

    /// <summary>A follower that does not know a token asks again when it has caught up.</summary>
    private async ValueTask EnterCaughtUpAsync(ApiRequest request, ICallerResolver callers, Task<Caller> resolving)
    {
        await ((Task)resolving).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (resolving.Exception?.InnerException is UnknownTokenException)
        {
            await request.Services.Runtime.CatchUpAsync().ConfigureAwait(false);
            resolving = callers.ResolveAsync(request.Token, CancellationToken.None).AsTask();
        }

        await EnterLater(request, resolving).ConfigureAwait(false);
    }

    /// <summary>
    /// A server that has not applied its log may lack a token, or have its old rights. It waits for a leader and decides then. Routes of
    /// the agent and the cluster take a token that it has at once, because operators need them to bring a leader about.
    /// </summary>
    private async ValueTask EnterRecoveredAsync(ApiRequest request, ICallerResolver callers, Task early)
    {
        await early.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await request.Services.Runtime.ReadAsync(ReadConsistency.Stale, request.Aborted).ConfigureAwait(false);
        await EnterLater(request, callers.ResolveAsync(request.Token, CancellationToken.None).AsTask()).ConfigureAwait(false);
    }

    /// <summary>Servers know at once that a token is unknown. Throwing the exception would cost more than the whole request.</summary>
    private ValueTask EnterLater(ApiRequest request, Task<Caller> resolving) => resolving is { IsFaulted: true, Exception.InnerException: PermissionDeniedException denied }
        ? request.Services.Budgets.Denials.AnswerAsync(request, denied)
        : EnterLaterAsync(request, resolving);

    private async ValueTask EnterLaterAsync(ApiRequest request, Task<Caller> resolving) => await Enter(request, await resolving.ConfigureAwait(false)).ConfigureAwait(false);

    private ValueTask Enter(ApiRequest request, Caller caller)
    {
        request.Caller = caller;
        return !Rules.Admits(request, out Refusal refusal) ? request.RefuseAsync(refusal)
            : FilterPace.Concerns(request) ? request.Services.Budgets.FilterPace.AnswerAsync(request, Handler)
            : Handler(request);
    }
}

/// <summary>The routes of one path, by method.</summary>
internal sealed class PathRoutes
{
    private static readonly string[] s_allowOrder = ["GET", "POST", "PUT", "DELETE"];

    private Route[] _routes = [];

    /// <summary>The routes.</summary>
    public IReadOnlyList<Route> All => _routes;

    /// <summary>Value of the Allow header.</summary>
    public string Allow { get; private set; } = "";

    /// <summary>Adds a route.</summary>
    /// <exception cref="InvalidOperationException">One of its methods has a route already.</exception>
    public void Add(Route route)
    {
        if (_routes.Any(other => other.Methods.Length == 0 || route.Methods.Length == 0 || other.Methods.Intersect(route.Methods).Any()))
            throw new InvalidOperationException($"{route.Path} is mapped twice.");
        _routes = [.. _routes, route];
        Allow = string.Join(',', ["OPTIONS", .. s_allowOrder.Where(method => _routes.Any(each => each.Methods.Contains(method)))]);
    }

    /// <summary>Returns the route of a method, or null. Case matters.</summary>
    public Route? Find(string method)
    {
        foreach (Route route in _routes)
        {
            if (route.Methods.Length == 0)
                return route;
            foreach (string own in route.Methods)
            {
                if (own == method)
                    return route;
            }
        }

        return null;
    }
}

/// <summary>Result of the search for a path.</summary>
/// <param name="Routes">The routes; null if there are none, or only a redirect.</param>
/// <param name="TailStart">Position in the path after the prefix.</param>
/// <param name="RedirectToSlash">True if the path is that of a prefix route without the final slash, which is answered with 301.</param>
internal readonly record struct RouteMatch(PathRoutes? Routes, int TailStart, bool RedirectToSlash);

/// <summary>
/// All routes of the API. Filled once before the server starts, then read by any thread. Segments are matched after decoding, and an encoded
/// slash does not separate them (http-core 1.2).
/// </summary>
public sealed class RouteTable
{
    private readonly Node _root = new("");

    /// <summary>
    /// Maps methods ("GET" or "GET,PUT,DELETE"; "" if the handler checks them itself) of a path. A path that ends in '/' is a prefix.
    /// The longest match wins.
    /// </summary>
    /// <param name="methods">Methods, separated by commas.</param>
    /// <param name="pathOrPrefix">The path.</param>
    /// <param name="handler">Answers the request.</param>
    /// <param name="rules">Checks before the handler runs.</param>
    /// <param name="isStream">Body or answer may have any length.</param>
    public void Map(string methods, string pathOrPrefix, ApiHandler handler, RouteRules rules, bool isStream = false)
    {
        if (!pathOrPrefix.StartsWith('/'))
            throw new ArgumentException("A path starts with '/'.", nameof(pathOrPrefix));
        Add(new Route(pathOrPrefix, methods.Split(',', StringSplitOptions.RemoveEmptyEntries), handler, rules, isStream));
    }

    /// <summary>Adds the routes of another table, each changed by a function, or left out if that returns null.</summary>
    internal void AddAll(RouteTable other, Func<Route, Route?> changed)
    {
        foreach (Route route in other.All.SelectMany(static path => path.All).Select(changed).OfType<Route>())
            Add(route);
    }

    /// <summary>All paths, in no order.</summary>
    internal IEnumerable<PathRoutes> All => Below(_root);

    private void Add(Route route)
    {
        Node node = _root;
        foreach (string segment in route.Path.Trim('/').Split('/'))
            node = node.GetOrAdd(segment);
        ref PathRoutes? slot = ref route.Path.EndsWith('/') ? ref node.Prefix : ref node.Exact;
        (slot ??= new PathRoutes()).Add(route);
    }

    private static IEnumerable<PathRoutes> Below(Node node)
    {
        if (node.Exact is { } exact)
            yield return exact;
        if (node.Prefix is { } prefix)
            yield return prefix;
        foreach (PathRoutes routes in node.Children.SelectMany(static child => Below(child)))
            yield return routes;
    }

    /// <summary>Finds the routes of a path, which is cleaned but still encoded.</summary>
    internal RouteMatch Find(ReadOnlySpan<char> path)
    {
        Node? node = _root;
        RouteMatch best = default;
        int start = 1;
        while (true)
        {
            int length = path[start..].IndexOf('/');
            ReadOnlySpan<char> segment = length < 0 ? path[start..] : path.Slice(start, length);
            node = node.Find(segment);
            if (node is null)
                return best;
            if (length < 0)
            {
                if (node.Exact is not null)
                    return new RouteMatch(node.Exact, path.Length, false);
                return node.Prefix is not null ? new RouteMatch(null, path.Length, true) : best;
            }
            start += length + 1;
            if (node.Prefix is not null)
                best = new RouteMatch(node.Prefix, start, false);
            if (start == path.Length || node.Children.Length == 0)
                return best;
        }
    }

    /// <summary>A node has few children, and most differ in length. Comparing them is faster than a hash.</summary>
    private sealed class Node(string name)
    {
        public PathRoutes? Exact;
        public PathRoutes? Prefix;

        private readonly string _name = name;

        public Node[] Children { get; private set; } = [];

        public Node GetOrAdd(string segment) => Child(segment) ?? (Children = [.. Children, new Node(segment)])[^1];

        public Node? Find(ReadOnlySpan<char> segment) => Child(segment) ?? (segment.Contains('%') ? FindDecoded(segment) : null);

        private Node? FindDecoded(ReadOnlySpan<char> segment)
        {
            byte[] decoded = new byte[segment.Length];
            return PercentCoding.TryDecode(segment, decoded, plusIsSpace: false, out int length)
                ? Child(Encoding.UTF8.GetString(decoded, 0, length))
                : null;
        }

        private Node? Child(ReadOnlySpan<char> segment)
        {
            foreach (Node child in Children)
            {
                if (child._name.Length == segment.Length && segment.SequenceEqual(child._name))
                    return child;
            }

            return null;
        }
    }
}
