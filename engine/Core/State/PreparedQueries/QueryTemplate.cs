using System.Text.RegularExpressions;
using Praetor.Core.Filtering;

namespace Praetor.Core.State.PreparedQueries;

/// <summary>The variables of the name that a template is rendered for.</summary>
/// <param name="full">The requested name.</param>
/// <param name="prefix">Name of the template.</param>
/// <param name="groups">Groups of the template's regular expression in the requested name; null without a match.</param>
internal sealed class NameVariables(string full, string prefix, GroupCollection? groups) : IVariables
{
    /// <summary>Returns a variable of the template language, or null if it does not exist.</summary>
    public string? Variable(ReadOnlySpan<char> name) => name switch
    {
        "name.full" => full,
        "name.prefix" => prefix,
        "name.suffix" => full.StartsWith(prefix, StringComparison.Ordinal) ? full[prefix.Length..] : full,
        // Network segments are an Enterprise feature.
        "agent.segment" => "",
        _ => null,
    };

    /// <summary>Returns a group of the match, or an empty text.</summary>
    public string? Match(int group) => groups is not null && group >= 0 && group < groups.Count ? groups[group].Value : "";
}

/// <summary>A template (http-core 9.2). It keeps nothing compiled, because the state holds it. Thread-safe.</summary>
/// <param name="query">It has passed <see cref="RefusalOf"/>.</param>
internal sealed class QueryTemplate(PreparedQuery query)
{
    private const string NamePrefixMatch = "name_prefix_match";

    private readonly CachedRegex? _regex = query.TemplateRegexp.Length > 0 ? new(query.TemplateRegexp) : null;

    /// <summary>
    /// Compiles a template and renders it once; returns its first error, or null. The regular expression is not executed. Every server does
    /// this while it applies the log, where nothing may take long, and no error depends on a match.
    /// </summary>
    public static string? RefusalOf(PreparedQuery query)
    {
        if (query.TemplateType != NamePrefixMatch)
            return $"Bad Template.Type '{query.TemplateType}'";
        if (query.TemplateRegexp.Length > 0 && !GoRegex.TryCompile(query.TemplateRegexp, out _, out string? error, allowsScripts: false))
            return $"Bad Regexp: {error}";
        try
        {
            new QueryTemplate(query).Render(query.Name, null);
            return null;
        }
        catch (InterpolationException bad)
        {
            return bad.Message;
        }
    }

    /// <summary>Renders the query for a name.</summary>
    public PreparedQuery Render(string name) => Render(name, _regex?.Match(name));

    private PreparedQuery Render(string name, Match? match)
    {
        var variables = new NameVariables(name, query.Name, match is { Success: true } ? match.Groups : null);
        string Text(string text, string field) => Rendered(text, field, variables);
        QueriedService service = query.Service;
        string[]? tags = Rendered(service.Tags, "Service.Tags", variables);
        return query with
        {
            Service = service with
            {
                Name = Text(service.Name, "Service.Service"),
                FailoverDatacenters = Rendered(service.FailoverDatacenters, "Service.Failover.Datacenters", variables),
                FailoverTargets = service.FailoverTargets is null ? null : [.. service.FailoverTargets.Select((target, i) =>
                    new FailoverTarget(Text(target.Peer, $"Service.Failover.Targets[{i}].Peer"), Text(target.Datacenter, $"Service.Failover.Targets[{i}].Datacenter")))],
                IgnoreCheckIds = Rendered(service.IgnoreCheckIds, "Service.IgnoreCheckIDs", variables),
                Near = Text(service.Near, "Service.Near"),
                Tags = query.RemoveEmptyTags && tags is not null ? Array.FindAll(tags, static tag => tag.Length > 0) : tags,
                NodeMeta = Rendered(service.NodeMeta, "Service.NodeMeta", variables),
                ServiceMeta = Rendered(service.ServiceMeta, "Service.ServiceMeta", variables),
                Peer = Text(service.Peer, "Service.Peer"),
            },
        };
    }

    private static string Rendered(string text, string field, NameVariables variables)
    {
        if (!text.Contains("${", StringComparison.Ordinal))
            return text;
        Interpolation parsed;
        try
        {
            parsed = new Interpolation(text);
        }
        catch (InterpolationException bad)
        {
            throw new InterpolationException($"Bad format '{text}' in {field}: {bad.Message}");
        }

        try
        {
            return parsed.Render(variables);
        }
        catch (InterpolationException bad)
        {
            throw new InterpolationException($"Bad evaluation for '{text}' in {field}: {bad.Message}");
        }
    }

    private static string[]? Rendered(IReadOnlyList<string>? texts, string field, NameVariables variables) =>
        texts is null ? null : [.. texts.Select((text, i) => Rendered(text, $"{field}[{i}]", variables))];

    private static SortedList<string, string>? Rendered(IReadOnlyDictionary<string, string>? map, string field, NameVariables variables)
    {
        if (map is null)
            return null;
        var rendered = new SortedList<string, string>(map.Count, StringComparer.Ordinal);
        foreach ((string key, string value) in map)
            rendered.Add(key, Rendered(value, $"{field}[{key}]", variables));
        return rendered;
    }
}
