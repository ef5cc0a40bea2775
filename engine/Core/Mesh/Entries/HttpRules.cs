using Praetor.Core.Codec;

namespace Praetor.Core.Mesh.Entries;

/// <summary>Checks about HTTP that several kinds share (mesh 4.3, 4.8, 4.14).</summary>
internal static class HttpRules
{
    /// <summary>The greatest limit for the head of a request, in KiB. It is Envoy's.</summary>
    public const int MaxHeadKb = 8192;

    private static readonly string[] s_methods = ["GET", "HEAD", "POST", "PUT", "PATCH", "DELETE", "CONNECT", "OPTIONS", "TRACE"];

    /// <summary>Reports a limit for the head of a request that no proxy can use. 0 is the default.</summary>
    public static void ValidateHeadLimit(long kb, EntryProblems problems) =>
        problems.AddIf(kb is < 0 or > MaxHeadKb, $"MaxRequestHeadersKB {kb} not in the range 0-{MaxHeadKb}");

    /// <summary>Number of conditions that were given.</summary>
    public static int CountOf(bool present, params ReadOnlySpan<string> values)
    {
        int count = present ? 1 : 0;
        foreach (string value in values)
            count += value.Length > 0 ? 1 : 0;
        return count;
    }

    /// <summary>True for a method of HTTP, in upper case.</summary>
    public static bool IsMethod(string method) => s_methods.Contains(method);

    /// <summary>Checks the conditions for a path.</summary>
    /// <param name="subject">What has the conditions, for the texts.</param>
    /// <param name="prefix">What stands before the name of a condition.</param>
    /// <param name="exact">The whole path.</param>
    /// <param name="begin">Its beginning.</param>
    /// <param name="regex">A regular expression for it.</param>
    /// <param name="problems">Receives what is wrong.</param>
    public static void ValidatePath(string subject, string prefix, string exact, string begin, string regex, EntryProblems problems)
    {
        problems.AddIf(exact.Length > 0 && exact[0] != '/', $"{prefix}PathExact doesn't start with '/': {GoQuote.Quote(exact)}");
        problems.AddIf(begin.Length > 0 && begin[0] != '/', $"{prefix}PathPrefix doesn't start with '/': {GoQuote.Quote(begin)}");
        problems.AddIf(CountOf(false, exact, begin, regex) > 1, $"{subject} should only contain at most one of PathExact, PathPrefix, or PathRegex");
        problems.CheckRegex($"{prefix}PathRegex", regex);
    }

    /// <summary>Checks a list of methods in upper case.</summary>
    public static void ValidateMethods(string prefix, IReadOnlyList<string>? methods, EntryProblems problems)
    {
        var seen = new HashSet<string>(StringComparer.Ordinal);
        foreach (string method in methods ?? [])
        {
            problems.AddIf(!IsMethod(method), $"{prefix}Methods contains an invalid method {GoQuote.Quote(method)}");
            problems.AddIf(!seen.Add(method), $"{prefix}Methods contains {GoQuote.Quote(method)} more than once");
        }
    }
}

/// <summary>The conditions for requests that routes and intentions both have. All of them must hold.</summary>
public abstract class HttpConditions : IDocument
{
    /// <summary>
    /// Matches if the path, without the query, is exactly this. It must begin with <c>/</c>. Only one of <c>PathExact</c>,
    /// <c>PathPrefix</c> and <c>PathRegex</c> may be set.
    /// </summary>
    public string PathExact { get; internal set; } = "";

    /// <summary>
    /// Matches if the path begins with this text, so <c>/api</c> also matches <c>/apiary</c>. It must begin with <c>/</c>, and cannot be
    /// combined with <c>PathExact</c> or <c>PathRegex</c>.
    /// </summary>
    public string PathPrefix { get; internal set; } = "";

    /// <summary>
    /// Matches if this regular expression (RE2 syntax) matches the whole path, without the query. It cannot be combined with
    /// <c>PathExact</c> or <c>PathPrefix</c>.
    /// </summary>
    public string PathRegex { get; internal set; } = "";

    /// <summary>
    /// Matches if the request has one of these methods: <c>GET</c>, <c>HEAD</c>, <c>POST</c>, <c>PUT</c>, <c>PATCH</c>, <c>DELETE</c>,
    /// <c>CONNECT</c>, <c>OPTIONS</c> or <c>TRACE</c>. Without the list, every method matches.
    /// </summary>
    /// <remarks>Stored in upper case.</remarks>
    [Field(FieldStyle.Last)] public IReadOnlyList<string>? Methods { get; internal set; }

    internal void Normalize() => Methods = Methods?.Select(static method => method.ToUpperInvariant()).ToArray();
}

/// <summary>A condition for a header or a query parameter.</summary>
public abstract class NamedValueMatch : IDocument
{
    /// <summary>
    /// The name of the header or query parameter. It is required, together with exactly one test such as <c>Present</c> or <c>Exact</c>.
    /// Case is ignored in the name of a header, but not in that of a parameter.
    /// </summary>
    [Field(FieldStyle.Shown)] public string Name { get; internal set; } = "";

    /// <summary>Matches if the request has the header or parameter, with any value.</summary>
    public bool Present { get; internal set; }

    /// <summary>Matches if the value is exactly this text.</summary>
    public string Exact { get; internal set; } = "";

    /// <summary>Matches if this regular expression (RE2 syntax) matches the whole value.</summary>
    [Field(FieldStyle.Last)] public string Regex { get; internal set; } = "";
}
