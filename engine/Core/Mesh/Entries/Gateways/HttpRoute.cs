using Praetor.Core.Codec;
using Praetor.Core.Mesh.Fields;
using Praetor.Core.State;

namespace Praetor.Core.Mesh.Entries.Gateways;

/// <summary>Sends the requests to listeners of an API gateway to services, by path, header, query parameter or method (mesh 4.11).</summary>
public sealed class HttpRoute : ConfigEntry
{
    /// <summary>The kind.</summary>
    public static readonly EntryKind<HttpRoute> Description = new("http-route", EntryRights.Mesh, new ObjectFields<HttpRoute>()
        .ObjectList("Parents", EntryReference.Fields, static e => e.Parents, static (e, v) => e.Parents = v, FieldStyle.Shown)
        .ObjectList("Rules", HttpRouteRule.Fields, static e => e.Rules, static (e, v) => e.Rules = v, FieldStyle.Shown)
        .StringList("Hostnames", static e => e.Hostnames, static (e, v) => e.Hostnames = v, FieldStyle.Shown)
        .Object("Status", EntryStatus.Fields, static e => e.Status, static (e, v) => e.Status = v, FieldStyle.Shown | FieldStyle.Status));

    /// <inheritdoc/>
    public override EntryKind Kind => Description;

    /// <inheritdoc/>
    public override int Level => (Rules ?? []).Any(static rule => rule.Filters?.Jwt is not null || (rule.Services ?? []).Any(static service => service.Filters?.Jwt is not null)) ? FeatureLevel.Leases : 0;

    /// <summary>Gateways or their listeners; null if there are none.</summary>
    public IReadOnlyList<EntryReference>? Parents { get; internal set; }

    /// <summary>The rules; null if there are none.</summary>
    public IReadOnlyList<HttpRouteRule>? Rules { get; internal set; }

    /// <summary>Hosts of its requests; null for those of the listener.</summary>
    public IReadOnlyList<string>? Hostnames { get; internal set; }

    /// <summary>What the leader found out. Optional.</summary>
    public EntryStatus? Status { get; internal set; }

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
            problems.AddIf(!HostNames.IsDomain(host), $"host {GoQuote.Quote(host)} must be a valid DNS hostname");
            problems.AddIf(host.Contains('*', StringComparison.Ordinal), $"host {GoQuote.Quote(host)} must not be a wildcard");
        }

        EntryReference.ValidateParents(Parents, problems);
        problems.CheckCount("Rules", Rules);
        for (int i = 0; i < Rules?.Count; i++)
            Rules[i].Validate($"Rule[{i}], ", problems);
    }
}

/// <summary>Requests, and the services that answer them.</summary>
public sealed class HttpRouteRule
{
    /// <summary>Its fields.</summary>
    public static readonly ObjectFields<HttpRouteRule> Fields = new ObjectFields<HttpRouteRule>()
        .Object("Filters", HttpRouteFilters.Fields, static r => r.Filters, static (r, v) => r.Filters = v, FieldStyle.Shown)
        .Object("ResponseFilters", HttpRouteResponseFilters.Fields, static r => r.ResponseFilters, static (r, v) => r.ResponseFilters = v, FieldStyle.Shown | FieldStyle.OneWord)
        .ObjectList("Matches", HttpRouteMatch.Fields, static r => r.Matches, static (r, v) => r.Matches = v, FieldStyle.Shown)
        .ObjectList("Services", HttpRouteService.Fields, static r => r.Services, static (r, v) => r.Services = v, FieldStyle.Shown);

    /// <summary>Changes of requests. Optional.</summary>
    public HttpRouteFilters? Filters { get; internal set; }

    /// <summary>Changes of responses. Optional.</summary>
    public HttpRouteResponseFilters? ResponseFilters { get; internal set; }

    /// <summary>The requests: those that one of the matches is for; null for all.</summary>
    public IReadOnlyList<HttpRouteMatch>? Matches { get; internal set; }

    /// <summary>The services by weight; null if there are none.</summary>
    public IReadOnlyList<HttpRouteService>? Services { get; internal set; }

    internal void Normalize()
    {
        foreach (HttpRouteMatch match in Matches ?? [])
            match.Normalize();
        foreach (HttpRouteService service in Services ?? [])
            service.Weight = Math.Max(1, service.Weight);
    }

    internal void Validate(string prefix, EntryProblems problems)
    {
        problems.CheckCount($"{prefix}Matches", Matches);
        for (int i = 0; i < Matches?.Count; i++)
            Matches[i].Validate($"{prefix}Match[{i}], ", problems);
        problems.AddIf(Services?.Any(static service => service.Weight > HttpRouteService.MaxWeight) == true, $"{prefix}the weight of a service must be at most {HttpRouteService.MaxWeight}");
    }
}

/// <summary>A service with its part of the requests.</summary>
public sealed class HttpRouteService
{
    /// <summary>More than anybody needs. The sum of all weights must be a number that proxies can use.</summary>
    internal const long MaxWeight = 1_000_000;

    /// <summary>Its fields.</summary>
    public static readonly ObjectFields<HttpRouteService> Fields = new ObjectFields<HttpRouteService>()
        .String("Name", static s => s.Name, static (s, v) => s.Name = v, FieldStyle.Shown)
        .Int("Weight", static s => s.Weight, static (s, v) => s.Weight = v, FieldStyle.Shown).Default("1")
        .Object("Filters", HttpRouteFilters.Fields, static s => s.Filters, static (s, v) => s.Filters = v, FieldStyle.Shown)
        .Object("ResponseFilters", HttpRouteResponseFilters.Fields, static s => s.ResponseFilters, static (s, v) => s.ResponseFilters = v, FieldStyle.Shown | FieldStyle.OneWord);

    /// <summary>Its name.</summary>
    public string Name { get; internal set; } = "";

    /// <summary>Its part, relative to the weights of the others; at least 1.</summary>
    public long Weight { get; internal set; }

    /// <summary>Changes of its requests. Optional.</summary>
    public HttpRouteFilters? Filters { get; internal set; }

    /// <summary>Changes of its responses. Optional.</summary>
    public HttpRouteResponseFilters? ResponseFilters { get; internal set; }
}
