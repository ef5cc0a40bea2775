using System.Diagnostics.CodeAnalysis;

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
        Predicate<T> test = Bind(parsed, schema, regexes ?? RegexUse.Plain, out string? error);
        if (error is not null)
        {
            refusal = new FilterRefusal(error, IsSyntax: false);
            return false;
        }
        filter = new Filter<T>(test, parsed);
        return true;
    }

    /// <summary>Returns the test of an expression from those of its matches, which it asks for from left to right.</summary>
    internal static Predicate<T> Combine<T>(FilterNode node, Func<FilterNode.Match, Predicate<T>> bind)
    {
        switch (node)
        {
            case FilterNode.Match match:
                return bind(match);
            case FilterNode.Not not:
                Predicate<T> operand = Combine(not.Operand, bind);
                return item => !operand(item);
            case FilterNode.And and:
                Predicate<T>[] all = Array.ConvertAll(and.Terms, term => Combine(term, bind));
                return item => AllMatch(all, item);
            default:
                Predicate<T>[] any = Array.ConvertAll(((FilterNode.Or)node).Terms, term => Combine(term, bind));
                return item => AnyMatches(any, item);
        }
    }

    /// <summary>Only the first error counts. With one, the test must not be used.</summary>
    private static Predicate<T> Bind<T>(FilterNode parsed, SelectorSchema<T> schema, RegexUse regexes, out string? error)
    {
        string? first = null;
        int count = 0;
        Predicate<T> test = Combine<T>(parsed, match =>
        {
            if (match.Operator is FilterOperator.Matches or FilterOperator.NotMatches && regexes.IsBounded && ++count > RegexUse.MaxCount)
                first ??= $"a filter may have at most {RegexUse.MaxCount} regular expressions; join some with |";
            match.Regexes = regexes;
            return first is null && schema.TryBind(match, 0, out Predicate<T>? bound, out first) ? bound : static _ => false;
        });
        error = first;
        return test;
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
public sealed record RegexUse(TimeSpan MaxMatchTime, Func<CachedRegex, Predicate<string>> Bind)
{
    /// <summary>The most expressions in a filter that a client sends. Each takes milliseconds to compile.</summary>
    internal const int MaxCount = 200;

    /// <summary>True if <see cref="MaxCount"/> applies. A filter that an earlier release has stored may have more.</summary>
    public bool IsBounded { get; init; }

    /// <summary>Plain matching without additional limits.</summary>
    internal static readonly RegexUse Plain = new(GoRegex.MaxMatchTime, static regex => text => regex.IsMatch(text));
}

/// <summary>A compiled filter. Immutable, thread-safe.</summary>
public sealed class Filter<T>
{
    private readonly Predicate<T> _test;

    internal Filter(Predicate<T> test, FilterNode? expression = null) => (_test, Expression) = (test, expression);

    /// <summary>The valid expression, to bind it to another form of the items; null if it is empty.</summary>
    internal FilterNode? Expression { get; }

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
