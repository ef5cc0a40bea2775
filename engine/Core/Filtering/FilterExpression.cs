namespace Praetor.Core.Filtering;

/// <summary>Operators of a match.</summary>
internal enum FilterOperator
{
    Equal,
    NotEqual,
    In,
    NotIn,
    IsEmpty,
    IsNotEmpty,
    Matches,
    NotMatches,
}

/// <summary>Properties of operators.</summary>
internal static class FilterOperators
{
    /// <summary>Name in error texts (http-core 4.3).</summary>
    internal static string Name(this FilterOperator match) => match switch
    {
        FilterOperator.Equal => "Equal",
        FilterOperator.NotEqual => "Not Equal",
        FilterOperator.In => "In",
        FilterOperator.NotIn => "Not In",
        FilterOperator.IsEmpty => "Is Empty",
        FilterOperator.IsNotEmpty => "Is Not Empty",
        FilterOperator.Matches => "Matches",
        _ => "Not Matches",
    };

    /// <summary>Result of a match on a missing map key: true for all operators except these three (http-core 4.2).</summary>
    internal static bool OfMissingKey(this FilterOperator match) =>
        match is not (FilterOperator.Equal or FilterOperator.In or FilterOperator.IsNotEmpty);
}

/// <summary>A parsed expression. Immutable once it is compiled.</summary>
internal abstract record FilterNode
{
    /// <summary>Returns a value that some selector must equal for the whole expression to be true, or null. It is never empty.</summary>
    internal string? RequiredValue(Predicate<string[]> isSelector) => this switch
    {
        Match { Operator: FilterOperator.Equal, Value.Length: > 0 } match when isSelector(match.Selector) => match.Value,
        And all => all.Terms.Select(term => term.RequiredValue(isSelector)).FirstOrDefault(static value => value is not null),
        _ => null,
    };

    /// <summary>True if any term is true.</summary>
    internal sealed record Or(FilterNode[] Terms) : FilterNode;

    /// <summary>True if all terms are true.</summary>
    internal sealed record And(FilterNode[] Terms) : FilterNode;

    /// <summary>True if the operand is false.</summary>
    internal sealed record Not(FilterNode Operand) : FilterNode;

    /// <summary>Compares one selector with one value. The value is empty for "is empty".</summary>
    internal sealed record Match(string[] Selector, FilterOperator Operator, string Value) : FilterNode
    {
        /// <summary>How to match regular expressions.</summary>
        internal RegexUse Regexes { get; set; } = RegexUse.Plain;

        /// <summary>The test of its regular expression, with its negation. It is compiled once, however often the match is bound.</summary>
        internal Predicate<string>? RegexTest { get; set; }

        /// <summary>The first parts of the selector, quoted for error texts.</summary>
        internal string QuotedSelector(int parts) => Codec.GoQuote.Quote(string.Join('.', Selector, 0, parts));

        /// <summary>The whole selector, quoted for error texts.</summary>
        internal string QuotedSelector() => QuotedSelector(Selector.Length);
    }
}
