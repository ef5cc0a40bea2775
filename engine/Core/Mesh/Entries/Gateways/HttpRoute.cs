using Praetor.Core.Codec;
using Praetor.Core.State;

namespace Praetor.Core.Mesh.Entries.Gateways;

/// <summary>
/// Attaches to listeners of an API gateway, and sends their HTTP requests to services by host, path, header, query parameter or method. It
/// can also rewrite requests, divide them by weight, and require a token. After a write, its <c>Status</c> shows whether the gateway has
/// taken it (mesh 4.11).
/// </summary>
[Field(FieldStyle.Shown)]
public sealed partial class HttpRoute() : JudgedEntry(Description)
{
    /// <summary>The kind.</summary>
    public static readonly EntryKind<HttpRoute> Description = new("http-route", EntryRights.Mesh, Fields);

    /// <summary>
    /// The API gateways that the route attaches to. With a <c>SectionName</c> it attaches to that listener, and otherwise to every listener
    /// whose protocol fits. The same parent may not be listed twice.
    /// </summary>
    public IReadOnlyList<EntryReference>? Parents { get; internal set; }

    /// <summary>
    /// The rules, at most 500. Among the rules of all routes for a host, the match with the longest path is tried first; ties go to the one
    /// with more header conditions, and then more query conditions. A request that matches no rule gets status 404.
    /// </summary>
    public IReadOnlyList<HttpRouteRule>? Rules { get; internal set; }

    /// <summary>
    /// The hosts that the route serves, without wildcards; a port in them is ignored. Only those that the listener's <c>Hostname</c> admits
    /// count. Without the list, the route serves all hosts of the listener.
    /// </summary>
    public IReadOnlyList<string>? Hostnames { get; internal set; }

    internal override IEnumerable<HeaderChanges?> ChangedHeaders =>
        from rule in Rules ?? []
        from filters in (rule.Services ?? []).SelectMany(static each => new[] { each.Filters?.Headers, each.ResponseFilters?.Headers })
            .Append(rule.Filters?.Headers).Append(rule.ResponseFilters?.Headers)
        from filter in filters ?? []
        select new HeaderChanges { Add = filter.Add, Set = filter.Set, Remove = filter.Remove };

    /// <inheritdoc/>
    public override IEnumerable<string> Warnings() =>
        from rule in Rules ?? []
        from match in rule.Matches ?? []
        where match.DroppedPath.Length > 0
        select $"The Path {GoQuote.Quote(match.DroppedPath)} has no Match, so its rule takes every path. Set Match to prefix or exact.";

    internal override void Normalize()
    {
        EntryReference.SetKind(Parents, ApiGateway.Description.Name);
        foreach (HttpRouteRule rule in Rules ?? [])
            rule.Normalize();
    }

    internal override void Validate(EntryProblems problems)
    {
        problems.AddIf(Name.Length == 0, "Name is required");
        foreach (string host in Hostnames ?? [])
        {
            problems.AddIf(!HostNames.IsHost(host), $"host {GoQuote.Quote(host)} must be a valid DNS hostname");
            problems.AddIf(host.Contains('*', StringComparison.Ordinal), $"host {GoQuote.Quote(host)} must not be a wildcard");
        }

        EntryReference.ValidateParents(Parents, problems);
        problems.CheckCount("Rules", Rules);
        for (int i = 0; i < Rules?.Count; i++)
            Rules[i].Validate($"Rule[{i}], ", problems);
    }
}

/// <summary>Requests, and the services that answer them.</summary>
[Field(FieldStyle.Shown)]
public sealed partial class HttpRouteRule : IDocument
{
    /// <summary>Header changes, a path rewrite, retries, timeouts and a required token for the rule's requests.</summary>
    public HttpRouteFilters? Filters { get; internal set; }

    /// <summary>Changes to the rule's responses.</summary>
    [Field(FieldStyle.OneWord)] public HttpRouteResponseFilters? ResponseFilters { get; internal set; }

    /// <summary>
    /// The requests that the rule takes: one of the matches must hold, with all of its conditions. Without the list, the rule takes all
    /// requests.
    /// </summary>
    public IReadOnlyList<HttpRouteMatch>? Matches { get; internal set; }

    /// <summary>
    /// The services that receive the requests, divided by their weights. Their protocol must be <c>http</c>, <c>http2</c> or <c>grpc</c>.
    /// </summary>
    public IReadOnlyList<HttpRouteService>? Services { get; internal set; }

    internal void Normalize()
    {
        foreach (HttpRouteMatch match in Matches ?? [])
            match.Normalize();
        // Go's client sends 0 for a weight that was left out. All zeros share equally, which every release reads from ones.
        bool sharesEqually = (Services ?? []).All(static service => service.Weight == 0);
        foreach (HttpRouteService service in Services ?? [])
        {
            service.Normalize();
            if (sharesEqually || service.Weight < 0)
                service.Weight = 1;
        }
    }

    internal void Validate(string prefix, EntryProblems problems)
    {
        problems.CheckCount($"{prefix}Matches", Matches);
        for (int i = 0; i < Matches?.Count; i++)
            Matches[i].Validate($"{prefix}Match[{i}], ", problems);
        problems.AddIf(Services?.Any(static service => service.Weight > HttpRouteService.MaxWeight) == true, $"{prefix}the weight of a service must be at most {HttpRouteService.MaxWeight}");
        for (int i = 0; i < Services?.Count; i++)
            Services[i].Validate($"{prefix}Service[{i}], ", problems);
    }
}

/// <summary>A service with its part of the requests.</summary>
[Field(FieldStyle.Shown)]
public sealed partial class HttpRouteService : RouteService
{
    /// <summary>More than anybody needs. The sum of all weights must be a number that proxies can use.</summary>
    internal const long MaxWeight = 1_000_000;

    /// <summary>
    /// The service's share of the rule's requests, relative to the sum of all weights, up to 1000000. With <c>0</c> it gets no requests,
    /// unless all weights are 0, which shares them equally. A negative weight counts as 1.
    /// </summary>
    [Field(Default = "1")] public long Weight { get; internal set; } = 1;

    /// <summary>
    /// Filters for the requests that go to this service. They take precedence over those of the rule, but a rewrite, retries and timeouts
    /// count only if this is the rule's only service. A <c>JWT</c> here is required of all the rule's requests, in addition to the rule's
    /// own.
    /// </summary>
    public HttpRouteFilters? Filters { get; internal set; }

    /// <summary>Changes to the responses of this service, in addition to those of the rule.</summary>
    [Field(FieldStyle.OneWord)] public HttpRouteResponseFilters? ResponseFilters { get; internal set; }
}
