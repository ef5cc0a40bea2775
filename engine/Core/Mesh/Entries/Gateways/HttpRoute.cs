using Praetor.Core.Codec;
using Praetor.Core.State;

namespace Praetor.Core.Mesh.Entries.Gateways;

/// <summary>Sends the requests to listeners of an API gateway to services, by path, header, query parameter or method (mesh 4.11).</summary>
[Field(FieldStyle.Shown)]
public sealed partial class HttpRoute() : JudgedEntry(Description)
{
    /// <summary>The kind.</summary>
    public static readonly EntryKind<HttpRoute> Description = new("http-route", EntryRights.Mesh, Fields);

    /// <inheritdoc/>
    public override int Level =>
        (Hostnames ?? []).Any(HostNames.HasPort) || (Rules ?? []).Any(static rule => rule.IsOfConsul2) ? FeatureLevel.Consul2
        : (Rules ?? []).Any(static rule => rule.HasTokens) ? FeatureLevel.Leases
        : 0;

    /// <summary>Gateways or their listeners; null if there are none.</summary>
    public IReadOnlyList<EntryReference>? Parents { get; internal set; }

    /// <summary>The rules; null if there are none.</summary>
    public IReadOnlyList<HttpRouteRule>? Rules { get; internal set; }

    /// <summary>Hosts of its requests; null for those of the listener.</summary>
    public IReadOnlyList<string>? Hostnames { get; internal set; }

    internal override IEnumerable<HeaderChanges?> ChangedHeaders =>
        from rule in Rules ?? []
        from filters in (rule.Services ?? []).SelectMany(static each => new[] { each.Filters?.Headers, each.ResponseFilters?.Headers })
            .Append(rule.Filters?.Headers).Append(rule.ResponseFilters?.Headers)
        from filter in filters ?? []
        select new HeaderChanges { Add = filter.Add, Set = filter.Set, Remove = filter.Remove };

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
    /// <summary>Changes of requests. Optional.</summary>
    public HttpRouteFilters? Filters { get; internal set; }

    /// <summary>Changes of responses. Optional.</summary>
    [Field(FieldStyle.OneWord)] public HttpRouteResponseFilters? ResponseFilters { get; internal set; }

    /// <summary>The requests: those that one of the matches is for; null for all.</summary>
    public IReadOnlyList<HttpRouteMatch>? Matches { get; internal set; }

    /// <summary>The services by weight; null if there are none.</summary>
    public IReadOnlyList<HttpRouteService>? Services { get; internal set; }

    /// <summary>True if it has a field or a weight that needs <see cref="FeatureLevel.Consul2"/>.</summary>
    internal bool IsOfConsul2 => (Services ?? []).Any(static service => service.Weight == 0 || service.IsOfConsul2)
        || (Matches ?? []).SelectMany(static match => match.Headers ?? []).Any(static header => header.Invert);

    internal bool HasTokens => Filters?.Jwt is not null || (Services ?? []).Any(static service => service.Filters?.Jwt is not null);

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

    /// <summary>Its part, relative to the weights of the others; 0 for none. One service of a rule has more.</summary>
    [Field(Default = "1")] public long Weight { get; internal set; } = 1;

    /// <summary>Changes of its requests. Optional.</summary>
    public HttpRouteFilters? Filters { get; internal set; }

    /// <summary>Changes of its responses. Optional.</summary>
    [Field(FieldStyle.OneWord)] public HttpRouteResponseFilters? ResponseFilters { get; internal set; }
}
