using Praetor.Core.Codec;
using Praetor.Core.Mesh.Fields;

namespace Praetor.Core.Mesh.Entries;

/// <summary>
/// Sends the HTTP requests for a service to other services or subsets, by path, header, query parameter or method, and sets their retries
/// and timeouts. The entry has the name of the service, whose protocol must be <c>http</c>, <c>http2</c> or <c>grpc</c>. The caller's proxy
/// applies it first, before any splitter and resolver (mesh 4.3).
/// </summary>
public sealed partial class ServiceRouter() : ConfigEntry(Description), IDocument
{
    /// <summary>The kind.</summary>
    public static readonly EntryKind<ServiceRouter> Description = new("service-router", EntryRights.Service, Fields);

    private static readonly string[] s_retryConditions =
        ["5xx", "gateway-error", "reset", "connect-failure", "envoy-ratelimited", "retriable-4xx", "refused-stream", "cancelled", "deadline-exceeded", "internal", "resource-exhausted", "unavailable"];

    /// <summary>
    /// The routes, at most 500. They are tried in order and the first that matches wins, so put specific routes before general ones. A
    /// request that matches none goes to the service itself.
    /// </summary>
    [Field(FieldStyle.Shown)] public IReadOnlyList<ServiceRoute>? Routes { get; internal set; }

    /// <inheritdoc/>
    public override IEnumerable<string> ReferencedServices => (Routes ?? []).Select(static route => route.Destination?.Service ?? "").Where(static name => name.Length > 0);

    internal override IEnumerable<HeaderChanges?> ChangedHeaders =>
        (Routes ?? []).SelectMany(static route => new[] { route.Destination?.RequestHeaders, route.Destination?.ResponseHeaders });

    internal override void Normalize()
    {
        foreach (ServiceRoute route in Routes ?? [])
            route.Match?.Http?.Normalize();
    }

    internal override void Validate(EntryProblems problems)
    {
        problems.AddIf(Name.Length == 0, "Name is required");
        problems.CheckCount("Routes", Routes);
        for (int i = 0; i < Routes?.Count; i++)
        {
            string prefix = $"Route[{i}] ";
            RouteHttpMatch? match = Routes[i].Match?.Http;
            match?.Validate(prefix, problems);
            if (Routes[i].Destination is not { } destination)
                continue;
            problems.AddIf(destination.PrefixRewrite.Length > 0 && match is not { PathExact.Length: > 0 } and not { PathPrefix.Length: > 0 },
                $"{prefix}cannot make use of PrefixRewrite without configuring either PathExact or PathPrefix");
            foreach (string condition in destination.RetryOn ?? [])
                problems.AddIf(!s_retryConditions.Contains(condition), $"{prefix}contains an invalid retry condition: {GoQuote.Quote(condition)}");
        }
    }
}

/// <summary>One route.</summary>
public sealed partial class ServiceRoute : IDocument
{
    /// <summary>The requests that the route takes. Without it, the route takes all requests.</summary>
    public RouteMatch? Match { get; internal set; }

    /// <summary>
    /// Where the requests go, and with which rewrites, timeouts and retries. Another service must have the same protocol as this one.
    /// Without a destination, they go to the service itself.
    /// </summary>
    public RouteDestination? Destination { get; internal set; }
}

/// <summary>The requests of a route.</summary>
public sealed partial class RouteMatch : IDocument
{
    /// <summary>Conditions on the request's path, headers, query parameters and method. All of them must hold.</summary>
    [Field("HTTP")] public RouteHttpMatch? Http { get; internal set; }
}

/// <summary>Conditions for HTTP requests. All of them must hold.</summary>
public sealed partial class RouteHttpMatch : HttpConditions
{
    /// <summary>Ignores case when the path is compared with <c>PathExact</c>, <c>PathPrefix</c> or <c>PathRegex</c>.</summary>
    public bool CaseInsensitive { get; internal set; }

    /// <summary>
    /// Conditions on the request's headers, all of which must hold. Each has a <c>Name</c> and exactly one of <c>Present</c>, <c>Exact</c>,
    /// <c>Prefix</c>, <c>Suffix</c> and <c>Regex</c>.
    /// </summary>
    public IReadOnlyList<RouteHeaderMatch>? Header { get; internal set; }

    /// <summary>
    /// Conditions on query parameters, all of which must hold. Each has a <c>Name</c> and exactly one of <c>Present</c>, <c>Exact</c> and
    /// <c>Regex</c>. The first value of a parameter is compared as it is written, without percent-decoding.
    /// </summary>
    public IReadOnlyList<RouteQueryMatch>? QueryParam { get; internal set; }

    internal RouteHttpMatch Without(RouteHeaderMatch[] tests)
    {
        var copy = (RouteHttpMatch)MemberwiseClone();
        copy.Header = [.. Header!.Except(tests)];
        return copy;
    }

    internal void Validate(string prefix, EntryProblems problems)
    {
        HttpRules.ValidatePath(prefix.TrimEnd(), prefix, PathExact, PathPrefix, PathRegex, problems);
        problems.CheckCount($"{prefix}Header", Header);
        for (int i = 0; i < Header?.Count; i++)
        {
            RouteHeaderMatch header = Header[i];
            problems.AddIf(header.Name.Length == 0, $"{prefix}Header[{i}] missing required Name field");
            problems.AddIf(HttpRules.CountOf(header.Present, header.Exact, header.Prefix, header.Suffix, header.Regex) != 1,
                $"{prefix}Header[{i}] should only contain one of Present, Exact, Prefix, Suffix, or Regex");
            problems.CheckRegex($"{prefix}Header[{i}] Regex", header.Regex);
        }

        problems.CheckCount($"{prefix}QueryParam", QueryParam);
        for (int i = 0; i < QueryParam?.Count; i++)
        {
            RouteQueryMatch parameter = QueryParam[i];
            problems.AddIf(parameter.Name.Length == 0, $"{prefix}QueryParam[{i}] missing required Name field");
            problems.AddIf(HttpRules.CountOf(parameter.Present, parameter.Exact, parameter.Regex) != 1, $"{prefix}QueryParam[{i}] should only contain one of Present, Exact, or Regex");
            problems.CheckRegex($"{prefix}QueryParam[{i}] Regex", parameter.Regex);
        }

        HttpRules.ValidateMethods(prefix, Methods, problems);
    }
}

/// <summary>A condition for a header.</summary>
public partial class RouteHeaderMatch : NamedValueMatch
{
    /// <summary>Matches if the value begins with this text.</summary>
    public string Prefix { get; internal set; } = "";

    /// <summary>Matches if the value ends with this text.</summary>
    public string Suffix { get; internal set; } = "";

    /// <summary>
    /// Negates the test. To match requests that lack the header, invert <c>Present</c>: in a route, a missing header matches no inverted
    /// test of a value.
    /// </summary>
    [Field(FieldStyle.Last)] public bool Invert { get; internal set; }
}

/// <summary>A condition for a query parameter.</summary>
public sealed partial class RouteQueryMatch : NamedValueMatch;

/// <summary>Where the requests of a route go, and how.</summary>
public sealed partial class RouteDestination : SubsetReference
{
    /// <summary>Only Consul Enterprise has this; a value is accepted and has no effect.</summary>
    public string Namespace { get; internal set; } = "";

    /// <summary>Only Consul Enterprise has this; a value is accepted and has no effect.</summary>
    public string Partition { get; internal set; } = "";

    /// <summary>
    /// Replaces the part of the path that <c>PathPrefix</c> or <c>PathExact</c> matched, and requires one of them. The replacement is
    /// literal: with the value <c>/</c>, the prefix <c>/old/</c> turns <c>/old/x</c> into <c>/x</c>, but the prefix <c>/old</c> turns it
    /// into <c>//x</c>.
    /// </summary>
    public string PrefixRewrite { get; internal set; } = "";

    /// <summary>
    /// How long the caller's proxy waits for the whole response, including retries, before it gives up with status 504; <c>"0s"</c> means
    /// no limit. If it is not set, the resolver's <c>RequestTimeout</c> applies. Without either, the default limits only the wait for the
    /// response's headers.
    /// </summary>
    /// <remarks>In nanoseconds; 0 stands for the default, and a negative number for no limit.</remarks>
    [Field(FieldStyle.AsText, Type = nameof(FieldTypes.Timeout), Default = "15s")] public long RequestTimeoutNs { get; internal set; }

    /// <summary>How long a request may go without a byte in either direction before it is ended. <c>"0s"</c> means no limit.</summary>
    /// <remarks>In nanoseconds; 0 stands for the default, and a negative number for no limit.</remarks>
    [Field(FieldStyle.AsText, Type = nameof(FieldTypes.Timeout), Default = "5m")] public long IdleTimeoutNs { get; internal set; }

    /// <summary>
    /// How often a request is tried again at most, after the first try. On its own it retries nothing: also set <c>RetryOn</c>,
    /// <c>RetryOnConnectFailure</c> or <c>RetryOnStatusCodes</c>. A request with a body above 1 MiB is never retried.
    /// </summary>
    /// <value>1</value>
    public long NumRetries { get; internal set; }

    /// <summary>
    /// Retries a request if the connection or its TLS handshake fails. This is safe for every method, because the service has not seen the
    /// request.
    /// </summary>
    public bool RetryOnConnectFailure { get; internal set; }

    /// <summary>
    /// The failures that are retried: <c>5xx</c> (any such status, or no response), <c>gateway-error</c> (502, 503, 504), <c>reset</c>
    /// (closed before the response), <c>connect-failure</c>, <c>refused-stream</c> (HTTP/2), <c>retriable-4xx</c> (409) and
    /// <c>envoy-ratelimited</c>. For gRPC there are also the statuses <c>cancelled</c>, <c>deadline-exceeded</c>, <c>internal</c>,
    /// <c>resource-exhausted</c> and <c>unavailable</c>.
    /// </summary>
    public IReadOnlyList<string>? RetryOn { get; internal set; }

    /// <summary>The HTTP status codes of responses that are retried, such as <c>[502, 503]</c>.</summary>
    public IReadOnlyList<long>? RetryOnStatusCodes { get; internal set; }

    /// <summary>Changes to the headers of the route's requests. They apply after those of a splitter.</summary>
    public HeaderChanges? RequestHeaders { get; internal set; }

    /// <summary>Changes to the headers of the route's responses. They apply after those of a splitter.</summary>
    public HeaderChanges? ResponseHeaders { get; internal set; }
}
