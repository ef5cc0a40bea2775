using Praetor.Core.Codec;

namespace Praetor.Core.Mesh.Entries.Gateways;

/// <summary>Conditions for requests (mesh 4.11). All of them must hold.</summary>
[Field(FieldStyle.Shown)]
public sealed partial class HttpRouteMatch : IDocument
{
    private const string Regex = "regex";

    /// <summary>Conditions on the request's headers, all of which must hold.</summary>
    public IReadOnlyList<HttpHeaderMatch>? Headers { get; internal set; }

    /// <summary>
    /// The method that the request must have: <c>GET</c>, <c>HEAD</c>, <c>POST</c>, <c>PUT</c>, <c>PATCH</c>, <c>DELETE</c>,
    /// <c>CONNECT</c>, <c>OPTIONS</c> or <c>TRACE</c>. Without it, every method matches.
    /// </summary>
    /// <remarks>Stored in upper case.</remarks>
    public string Method { get; internal set; } = "";

    /// <summary>A condition on the request's path. Without it, the prefix <c>/</c> is stored, which matches every path.</summary>
    public HttpPathMatch? Path { get; internal set; }

    /// <summary>Conditions on the request's query parameters, all of which must hold.</summary>
    public IReadOnlyList<HttpNamedMatch>? Query { get; internal set; }

    /// <summary>The value of a path without a test, which is not stored.</summary>
    internal string DroppedPath { get; private set; } = "";

    internal void Normalize()
    {
        Method = Method.ToUpperInvariant();
        if (Path is { Match: "", Value: not "/" })
            DroppedPath = Path.Value;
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
    /// <summary>
    /// The test, which is required: <c>exact</c>, <c>regex</c> (RE2 syntax, for the whole value) or <c>present</c> (any value). A header
    /// can also be tested with <c>prefix</c> and <c>suffix</c>.
    /// </summary>
    public string Match { get; internal set; } = "";

    /// <summary>
    /// The name of the header or query parameter, which is required. Case is ignored in the name of a header, but not in that of a
    /// parameter.
    /// </summary>
    public string Name { get; internal set; } = "";

    /// <summary>The text or regular expression that the value is compared with. The test <c>present</c> does not use it.</summary>
    public string Value { get; internal set; } = "";
}

/// <summary>A condition for a header.</summary>
public sealed partial class HttpHeaderMatch : HttpNamedMatch
{
    /// <summary>Negates the test. A request that lacks the header matches only an inverted <c>present</c>.</summary>
    public bool Invert { get; internal set; }
}

/// <summary>A condition for the path.</summary>
public sealed partial class HttpPathMatch : IDocument
{
    internal const string Prefix = "prefix";

    private const string Exact = "exact";
    private const string Regex = "regex";

    /// <summary>
    /// The test: <c>exact</c>, <c>prefix</c>, or <c>regex</c> (RE2 syntax, for the whole path). Always set it: without it, <c>Value</c> is
    /// dropped and every path matches.
    /// </summary>
    [Field(FieldStyle.Shown)] public string Match { get; internal set; } = "";

    /// <summary>
    /// The path, prefix or regular expression that the request's path is compared with. For <c>exact</c> and <c>prefix</c> it must begin
    /// with <c>/</c>.
    /// </summary>
    [Field(FieldStyle.Shown)] public string Value { get; internal set; } = "";

    internal void Validate(string prefix, EntryProblems problems)
    {
        problems.AddIf(Match is Exact or Prefix && !Value.StartsWith('/'), $"{prefix}{Match} type match doesn't start with '/': {GoQuote.Quote(Value)}");
        problems.AddIf(Match is not (Exact or Prefix or Regex), $"{prefix}match type should be one of exact, prefix, or regex");
        if (Match == Regex)
            problems.CheckRegex($"{prefix}Value", Value);
    }
}
