using System.Text.RegularExpressions;
using Praetor.Core.Filtering;
using Praetor.Core.Mesh.Entries;

namespace Praetor.Core.Mesh.Plans;

/// <summary>
/// Finds the conditions for requests that match two routes. A route has one test of the path, so a second one tests the header
/// <c>:path</c>, which includes the query. The result never matches more than either route does. Pure.
/// </summary>
internal static partial class RouteOverlap
{
    private const string Target = ":path";

    /// <summary>Returns alternatives; none if no request can match both.</summary>
    /// <param name="main">Null for all requests.</param>
    /// <param name="other">Null for all requests.</param>
    /// <param name="keepsPath">True if a rewrite replaces what the path of <paramref name="main"/> has matched.</param>
    public static RouteHttpMatch?[] Of(RouteHttpMatch? main, RouteHttpMatch? other, bool keepsPath)
    {
        if (other is null || (!SelectsPaths(other) && other is { Header: null, QueryParam: null, Methods: null }))
            return [main];
        main ??= new RouteHttpMatch();
        IReadOnlyList<string>? methods = main.Methods is null || other.Methods is null ? main.Methods ?? other.Methods
            : [.. main.Methods.Intersect(other.Methods, StringComparer.Ordinal)];
        bool ignoresCase = main.CaseInsensitive || other.CaseInsensitive;
        bool areApart = main.PathRegex.Length + other.PathRegex.Length == 0
            && !Covers(main, other, ignoresCase) && !Covers(other, main, ignoresCase);
        if (areApart || methods is [])
            return [];
        bool prefersOther = Implies(other, main) || (other.PathRegex.Length > 0 && main.PathRegex.Length == 0);
        (RouteHttpMatch kept, RouteHttpMatch tested) = !keepsPath && !Implies(main, other) && prefersOther ? (other, main) : (main, other);
        RouteHeaderMatch[][] alternatives = Implies(kept, tested) ? [[]] : TestsOf(tested);
        return Array.ConvertAll(alternatives, tests => new RouteHttpMatch
        {
            PathExact = kept.PathExact,
            PathPrefix = kept.PathPrefix,
            PathRegex = kept.PathRegex,
            CaseInsensitive = kept.CaseInsensitive,
            Methods = methods,
            Header = IfAny<RouteHeaderMatch>([.. main.Header ?? [], .. other.Header ?? [], .. tests]),
            QueryParam = IfAny<RouteQueryMatch>([.. main.QueryParam ?? [], .. other.QueryParam ?? []]),
        });
    }

    private static T[]? IfAny<T>(T[] items) => items.Length > 0 ? items : null;

    private static bool SelectsPaths(RouteHttpMatch match) => match is not { PathExact: "", PathRegex: "", PathPrefix: "" or "/" };

    /// <summary>True if each path of the first is known to pass the second.</summary>
    private static bool Implies(RouteHttpMatch narrow, RouteHttpMatch wide) => !SelectsPaths(wide)
        || (narrow.PathRegex.Length + wide.PathRegex.Length == 0 && (wide.CaseInsensitive || !narrow.CaseInsensitive)
            && Covers(wide, narrow, wide.CaseInsensitive));

    /// <summary>Compares tests that are no expressions.</summary>
    private static bool Covers(RouteHttpMatch wide, RouteHttpMatch narrow, bool ignoresCase)
    {
        StringComparison comparison = ignoresCase ? StringComparison.OrdinalIgnoreCase : StringComparison.Ordinal;
        return wide.PathExact.Length > 0 ? wide.PathExact.Equals(narrow.PathExact, comparison)
            : (narrow.PathExact + narrow.PathPrefix).StartsWith(wide.PathPrefix, comparison);
    }

    /// <summary>An expression must not reach into the query. So it is tried on targets with no question mark, or one.</summary>
    private static RouteHeaderMatch[][] TestsOf(RouteHttpMatch match)
    {
        static RouteHeaderMatch Test(string expression) => new() { Name = Target, Regex = expression };
        string group = match.CaseInsensitive ? "(?i:" : "(?:";
        if (match.PathRegex.Length > 0)
        {
            string whole = GoRegex.Portable(match.PathRegex);
            string[] atoms = GoRegexAtoms.Of(whole);
            string open = string.Concat(atoms.Where((_, at) => !IsEndAnchor(atoms, at)));
            return [[Test($"{group}{whole})"), Test("[^?]*")], [Test($@"{group}{open})\?[^?]*"), Test(@"[^?]*\?[^?]*")]];
        }

        if (match is { PathExact: "", CaseInsensitive: false })
            return [[new RouteHeaderMatch { Name = Target, Prefix = match.PathPrefix }]];
        string text = Sign().Replace(match.PathExact + match.PathPrefix, @"\$0");
        return [[Test($"{group}{text}){(match.PathExact.Length > 0 ? @"(?:\?.*)?" : ".*")}")]];
    }

    /// <summary>True for an anchor that ends an alternative.</summary>
    private static bool IsEndAnchor(string[] atoms, int at) =>
        atoms[at] is "$" or @"\z" && atoms.Skip(at + 1).FirstOrDefault(static atom => atom != ")") is null or "|";

    [GeneratedRegex(@"[\\.+*?()|\[\]{}^$]")]
    private static partial Regex Sign();
}
