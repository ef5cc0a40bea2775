using Praetor.Core.Codec;

namespace Praetor.Core.Mesh.Entries.Gateways;

/// <summary>Conditions for requests (mesh 4.11). All of them must hold.</summary>
[Field(FieldStyle.Shown)]
public sealed partial class HttpRouteMatch : IDocument
{
    private const string Regex = "regex";

    /// <summary>Headers; null if there are no conditions.</summary>
    public IReadOnlyList<HttpHeaderMatch>? Headers { get; internal set; }

    /// <summary>Method in upper case; empty for all.</summary>
    public string Method { get; internal set; } = "";

    /// <summary>Path. Without one the prefix <c>/</c> is stored.</summary>
    public HttpPathMatch? Path { get; internal set; }

    /// <summary>Query parameters; null if there are no conditions.</summary>
    public IReadOnlyList<HttpNamedMatch>? Query { get; internal set; }

    internal void Normalize()
    {
        Method = Method.ToUpperInvariant();
        if (Path is null or { Match: "" })
            Path = new HttpPathMatch { Match = HttpPathMatch.Prefix, Value = "/" };
    }

    internal void Validate(string prefix, EntryProblems problems)
    {
        problems.AddIf(Method.Length > 0 && !HttpRules.IsMethod(Method), $"{prefix}Method contains an invalid method {GoQuote.Quote(Method)}");
        Validate(Query, $"{prefix}Query", "present, exact, or regex", static match => match is "present" or "exact" or Regex, problems);
        Validate(Headers, $"{prefix}Headers", "present, exact, prefix, suffix, or regex", static match => match is "present" or "exact" or "prefix" or "suffix" or Regex, problems);
        Path?.Validate($"{prefix}Path, ", problems);
    }

    private static void Validate(IReadOnlyList<HttpNamedMatch>? conditions, string list, string types, Func<string, bool> isType, EntryProblems problems)
    {
        problems.CheckCount(list, conditions);
        for (int i = 0; i < conditions?.Count; i++)
        {
            HttpNamedMatch condition = conditions[i];
            problems.AddIf(condition.Name.Length == 0, $"{list}[{i}], missing required Name field");
            problems.AddIf(!isType(condition.Match), $"{list}[{i}], match type should be one of {types}");
            if (condition.Match == Regex)
                problems.CheckRegex($"{list}[{i}], Value", condition.Value);
        }
    }
}

/// <summary>A condition for a header or a query parameter.</summary>
[Field(FieldStyle.Shown)]
public partial class HttpNamedMatch : IDocument
{
    /// <summary>exact, present or regex; for headers also prefix and suffix.</summary>
    public string Match { get; internal set; } = "";

    /// <summary>Name of the header or parameter.</summary>
    public string Name { get; internal set; } = "";

    /// <summary>What its value is compared with.</summary>
    public string Value { get; internal set; } = "";
}

/// <summary>A condition for a header.</summary>
public sealed partial class HttpHeaderMatch : HttpNamedMatch
{
    /// <summary>True if the condition is negated.</summary>
    public bool Invert { get; internal set; }
}

/// <summary>A condition for the path.</summary>
public sealed partial class HttpPathMatch : IDocument
{
    internal const string Prefix = "prefix";

    private const string Exact = "exact";
    private const string Regex = "regex";

    /// <summary>exact, prefix or regex.</summary>
    [Field(FieldStyle.Shown)] public string Match { get; internal set; } = "";

    /// <summary>What the path is compared with.</summary>
    [Field(FieldStyle.Shown)] public string Value { get; internal set; } = "";

    internal void Validate(string prefix, EntryProblems problems)
    {
        problems.AddIf(Match is Exact or Prefix && !Value.StartsWith('/'), $"{prefix}{Match} type match doesn't start with '/': {GoQuote.Quote(Value)}");
        problems.AddIf(Match is not (Exact or Prefix or Regex), $"{prefix}match type should be one of exact, prefix, or regex");
        if (Match == Regex)
            problems.CheckRegex($"{prefix}Value", Value);
    }
}
