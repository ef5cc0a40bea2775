using System.Text.Json.Nodes;
using Praetor.Api.Grpc.Patches;
using Praetor.Api.Grpc.Xds;
using Praetor.Api.Proxy.Routing;

namespace Praetor.Api.Grpc.Ads;

/// <summary>Finds the requests that the matches of two routes have in common. Pure.</summary>
internal static class RouteOverlap
{
    private const string Target = ":path";

    /// <summary>False if the paths show that no request fits both matches.</summary>
    public static bool IsPossible(JsonObject one, JsonObject other) => IsExpression(one) || IsExpression(other)
        || Contains(one, other, StringComparison.OrdinalIgnoreCase) || Contains(other, one, StringComparison.OrdinalIgnoreCase);

    /// <summary>True if each request that fits the narrow match is known to fit the wide one.</summary>
    public static bool Includes(JsonObject wide, JsonObject narrow) => Covers(wide, narrow)
        && wide.Items("headers").All(test => Has(narrow, "headers", test))
        && wide.Items("queryParameters").All(test => Has(narrow, "queryParameters", test));

    /// <summary>Returns a match for requests that fit both. Given its own result as the other, it returns that again.</summary>
    /// <param name="own">The match of a route.</param>
    /// <param name="other">Another match.</param>
    /// <param name="keepsPath">True if the route rewrites what its test of the path has matched.</param>
    /// <param name="isWhole">False if it leaves out the requests with a query.</param>
    public static JsonObject Of(JsonObject own, JsonObject other, bool keepsPath, out bool isWhole)
    {
        // A match has one test of the path. The second becomes a test of a header, which suits an expression least.
        bool swaps = !keepsPath && !IsExpression(own) && (IsExpression(other) || Covers(own, other));
        JsonObject made = (swaps ? other : own).Copy();
        JsonObject second = swaps ? own : other;
        bool isCovered = Covers(second, made);
        isWhole = isCovered || !IsExpression(second);
        Add(made, "headers", second.Items("headers").Concat(isCovered ? [] : TestsOfPath(second)));
        Add(made, "queryParameters", second.Items("queryParameters"));
        return made;
    }

    /// <summary>Returns a match for at least those requests that <see cref="Of"/> has left out.</summary>
    public static JsonObject Rest(JsonObject own, JsonObject other)
    {
        string expression = (other["safeRegex"] as JsonObject).Text("regex");
        // An expression must match the whole path, so an anchor at its end says nothing.
        if (expression is [.., not '\\', '$'])
            expression = expression[..^1];
        bool isAnchored = expression.Contains('$', StringComparison.Ordinal) || expression.Contains(@"\z", StringComparison.Ordinal);
        JsonObject made = own.Copy();
        Add(made, "headers", [Matchers.Value(Target, Matchers.Pattern($@"(?:{(isAnchored ? ".*" : expression)})\?.*"))]);
        return made;
    }

    private static bool IsExpression(JsonObject match) => match.ContainsKey("safeRegex");

    private static bool IgnoresCase(JsonObject match) => match.ContainsKey("caseSensitive");

    private static string PathOf(JsonObject match) => match.Text("prefix") + match.Text("path");

    private static bool Contains(JsonObject wide, JsonObject narrow, StringComparison comparison) => wide.ContainsKey("prefix")
        ? PathOf(narrow).StartsWith(PathOf(wide), comparison)
        : narrow.ContainsKey("path") && PathOf(narrow).Equals(PathOf(wide), comparison);

    /// <summary>True if each path of the narrow match is known to fit the wide one.</summary>
    private static bool Covers(JsonObject wide, JsonObject narrow)
    {
        if (wide.Text("prefix") == "/")
            return true;
        if (IsExpression(wide) || IsExpression(narrow))
            return JsonNode.DeepEquals(wide["safeRegex"], narrow["safeRegex"]);
        return IgnoresCase(wide)
            ? Contains(wide, narrow, StringComparison.OrdinalIgnoreCase)
            : !IgnoresCase(narrow) && Contains(wide, narrow, StringComparison.Ordinal);
    }

    /// <summary>The header has the query, too. An expression could match a part of that, so it gets only paths without one.</summary>
    private static JsonObject[] TestsOfPath(JsonObject match)
    {
        if (match["safeRegex"] is JsonObject expression)
            return [Matchers.Value(Target, Matchers.Pattern(expression.Text("regex"))), Matchers.Value(Target, Matchers.Pattern("[^?]*"))];
        JsonObject test = match.ContainsKey("prefix")
            ? Messages.Message(("prefix", PathOf(match)), ("ignoreCase", Messages.Flag(IgnoresCase(match))))
            : Matchers.Pattern($@"{Spellings.Quote(PathOf(match))}(?:\?.*)?", IgnoresCase(match));
        return [Matchers.Value(Target, test)];
    }

    private static bool Has(JsonObject match, string field, JsonObject test) =>
        match.Items(field).Any(each => JsonNode.DeepEquals(each, test));

    private static void Add(JsonObject match, string field, IEnumerable<JsonObject> tests)
    {
        foreach (JsonObject test in tests.Where(test => !Has(match, field, test)))
            match.ListAt(field).Add(test.DeepClone());
    }
}
