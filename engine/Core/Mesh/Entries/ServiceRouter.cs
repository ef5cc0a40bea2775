using Praetor.Core.Codec;
using Praetor.Core.Mesh.Fields;

namespace Praetor.Core.Mesh.Entries;

/// <summary>Sends the requests to a service to others, by path, header, query parameter or method (mesh 4.3).</summary>
public sealed partial class ServiceRouter() : ConfigEntry(Description), IDocument
{
    /// <summary>The kind.</summary>
    public static readonly EntryKind<ServiceRouter> Description = new("service-router", EntryRights.Service, Fields);

    private static readonly string[] s_retryConditions =
        ["5xx", "gateway-error", "reset", "connect-failure", "envoy-ratelimited", "retriable-4xx", "refused-stream", "cancelled", "deadline-exceeded", "internal", "resource-exhausted", "unavailable"];

    /// <summary>The routes in the order in which they are tried; null if there are none.</summary>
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
    /// <summary>The requests that it is for. Optional: all.</summary>
    public RouteMatch? Match { get; internal set; }

    /// <summary>Where they go. Optional: to the service itself.</summary>
    public RouteDestination? Destination { get; internal set; }
}

/// <summary>The requests of a route.</summary>
public sealed partial class RouteMatch : IDocument
{
    /// <summary>Conditions for HTTP requests. Optional.</summary>
    [Field("HTTP")] public RouteHttpMatch? Http { get; internal set; }
}

/// <summary>Conditions for HTTP requests. All of them must hold.</summary>
public sealed partial class RouteHttpMatch : HttpConditions
{
    /// <summary>True if the case of the path does not matter.</summary>
    public bool CaseInsensitive { get; internal set; }

    /// <summary>Headers; null if there are no conditions.</summary>
    public IReadOnlyList<RouteHeaderMatch>? Header { get; internal set; }

    /// <summary>Query parameters; null if there are no conditions.</summary>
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
    /// <summary>Beginning of the value. Optional.</summary>
    public string Prefix { get; internal set; } = "";

    /// <summary>End of the value. Optional.</summary>
    public string Suffix { get; internal set; } = "";

    /// <summary>True if the condition must not hold.</summary>
    [Field(FieldStyle.Last)] public bool Invert { get; internal set; }
}

/// <summary>A condition for a query parameter.</summary>
public sealed partial class RouteQueryMatch : NamedValueMatch;

/// <summary>Where the requests of a route go, and how.</summary>
public sealed partial class RouteDestination : SubsetReference
{
    /// <summary>Only for compatibility.</summary>
    public string Namespace { get; internal set; } = "";

    /// <summary>Only for compatibility.</summary>
    public string Partition { get; internal set; } = "";

    /// <summary>Replaces the matched part of the path. Optional.</summary>
    public string PrefixRewrite { get; internal set; } = "";

    /// <summary>Time for the whole request in nanoseconds; 0 for the default, negative for no limit.</summary>
    [Field(FieldStyle.AsText, Type = nameof(FieldTypes.Timeout), Default = "15s")] public long RequestTimeoutNs { get; internal set; }

    /// <summary>Time without any byte in nanoseconds; 0 for the default, negative for no limit.</summary>
    [Field(FieldStyle.AsText, Type = nameof(FieldTypes.Timeout), Default = "5m")] public long IdleTimeoutNs { get; internal set; }

    /// <summary>Maximum number of retries.</summary>
    public long NumRetries { get; internal set; }

    /// <summary>True if a failed connection is retried.</summary>
    public bool RetryOnConnectFailure { get; internal set; }

    /// <summary>Further conditions for a retry; null if there are none.</summary>
    public IReadOnlyList<string>? RetryOn { get; internal set; }

    /// <summary>Statuses that are retried; null if there are none.</summary>
    public IReadOnlyList<long>? RetryOnStatusCodes { get; internal set; }

    /// <summary>Changes of the headers of requests. Optional.</summary>
    public HeaderChanges? RequestHeaders { get; internal set; }

    /// <summary>Changes of the headers of responses. Optional.</summary>
    public HeaderChanges? ResponseHeaders { get; internal set; }
}
