using System.Diagnostics.CodeAnalysis;
using System.Text.RegularExpressions;

namespace Praetor.Core.Filtering;

/// <summary>
/// The filter language of <c>?filter=</c>, ACL binding rules and subset filters (http-core 4). A filter is compiled once per request and is
/// then immutable and thread-safe; matching an item allocates nothing.
/// </summary>
public static class Filter
{
    /// <summary>
    /// Compiles an expression for one type of items. An empty expression matches all items. A refusal is answered with status 500 and
    /// <see cref="FilterRefusal.Text"/>.
    /// </summary>
    /// <param name="expression">The expression.</param>
    /// <param name="schema">The selectable fields of an item.</param>
    /// <param name="filter">The compiled filter.</param>
    /// <param name="refusal">Reason of a refusal.</param>
    /// <param name="regexes">How to match regular expressions, for callers that limit the time for a whole list. Optional.</param>
    public static bool TryCompile<T>(
        string expression,
        SelectorSchema<T> schema,
        [NotNullWhen(true)] out Filter<T>? filter,
        [NotNullWhen(false)] out FilterRefusal? refusal,
        RegexUse? regexes = null)
    {
        filter = null;
        refusal = null;
        if (expression.Length == 0)
        {
            filter = Filter<T>.MatchesAll;
            return true;
        }
        var parsed = FilterParser.Parse(expression, out var syntaxError);
        if (parsed is null)
        {
            refusal = new FilterRefusal(syntaxError!, IsSyntax: true);
            return false;
        }
        if (!TryBind(parsed, schema, regexes ?? RegexUse.Plain, out var test, out var bindingError))
        {
            refusal = new FilterRefusal(bindingError, IsSyntax: false);
            return false;
        }
        filter = new Filter<T>(test);
        return true;
    }

    private static bool TryBind<T>(
        FilterNode node, SelectorSchema<T> schema, RegexUse regexes, [NotNullWhen(true)] out Predicate<T>? test, [NotNullWhen(false)] out string? error)
    {
        test = null;
        switch (node)
        {
            case FilterNode.Match match:
                return schema.TryBind(match with { Regexes = regexes }, 0, out test, out error);
            case FilterNode.Not not:
                if (!TryBind(not.Operand, schema, regexes, out var operand, out error))
                    return false;
                test = item => !operand(item);
                return true;
            case FilterNode.And and:
                if (!TryBindAll(and.Terms, schema, regexes, out var all, out error))
                    return false;
                test = item => AllMatch(all, item);
                return true;
            default:
                if (!TryBindAll(((FilterNode.Or)node).Terms, schema, regexes, out var any, out error))
                    return false;
                test = item => AnyMatches(any, item);
                return true;
        }
    }

    private static bool TryBindAll<T>(
        FilterNode[] terms, SelectorSchema<T> schema, RegexUse regexes, out Predicate<T>[] tests, [NotNullWhen(false)] out string? error)
    {
        tests = new Predicate<T>[terms.Length];
        error = null;
        for (var i = 0; i < terms.Length; i++)
        {
            if (!TryBind(terms[i], schema, regexes, out var test, out error))
                return false;
            tests[i] = test;
        }
        return true;
    }

    private static bool AllMatch<T>(Predicate<T>[] tests, T item)
    {
        foreach (var test in tests)
        {
            if (!test(item))
                return false;
        }
        return true;
    }

    private static bool AnyMatches<T>(Predicate<T>[] tests, T item)
    {
        foreach (var test in tests)
        {
            if (test(item))
                return true;
        }
        return false;
    }
}

/// <summary>How a filter matches regular expressions.</summary>
/// <param name="MaxMatchTime">Maximum duration of one match.</param>
/// <param name="Bind">Creates the test for a compiled expression.</param>
public sealed record RegexUse(TimeSpan MaxMatchTime, Func<Regex, Predicate<string>> Bind)
{
    /// <summary>Plain matching without additional limits.</summary>
    internal static readonly RegexUse Plain = new(GoRegex.MaxMatchTime, static regex => text => regex.IsMatch(text));
}

/// <summary>A compiled filter. Immutable, thread-safe.</summary>
public sealed class Filter<T>
{
    private readonly Predicate<T> _test;

    internal Filter(Predicate<T> test) => _test = test;

    /// <summary>The filter of the empty expression, which matches all items.</summary>
    internal static Filter<T> MatchesAll { get; } = new(static _ => true);

    /// <summary>True for the filter of the empty expression.</summary>
    public bool IsEmpty => this == MatchesAll;

    /// <summary>True if the item matches.</summary>
    public bool Matches(T item) => _test(item);
}

/// <summary>The reason why an expression was refused.</summary>
/// <param name="Detail">The text without the common prefix. agent/checks shows it if the syntax is correct.</param>
/// <param name="IsSyntax">True for a syntax error, independent of the items.</param>
public sealed record FilterRefusal(string Detail, bool IsSyntax)
{
    /// <summary>The complete text for clients, with status 500 (http-core 4.3).</summary>
    public string Text => "Failed to create boolean expression evaluator: " + Detail;
}
