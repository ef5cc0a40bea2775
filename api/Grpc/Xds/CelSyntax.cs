using System.Text.RegularExpressions;
using Praetor.Core.Filtering;

namespace Praetor.Api.Grpc.Xds;

/// <summary>
/// Recognizes the expressions of CEL that may stand in the format of a log (dataplane 5.7). Envoy refuses a listener for a wrong syntax,
/// an unknown function or a comprehension, so only a part of the language passes. Use once.
/// </summary>
internal sealed partial class CelSyntax
{
    /// <summary>Keeps an expression within the depth that Envoy's parser allows.</summary>
    private const int MaxOperators = 30;

    /// <summary>Envoy allows a regular expression 100 instructions. A dot or a negated class takes about ten.</summary>
    private const int MaxPatternCost = 80;

    private readonly string[] _tokens;
    private int _at;

    private CelSyntax(string text) => _tokens = [.. Token().Matches(text).Select(static found => found.Value), ""];

    public static bool IsAccepted(string text)
    {
        var syntax = new CelSyntax(text);
        int operators = syntax._tokens.Count(static token => token is "." or "(" or "[" or "{" or "?" or "!" || Binary().IsMatch(token));
        return operators <= MaxOperators && syntax.Expression() && syntax.Take("");
    }

    private static bool IsSmallPattern(string literal)
    {
        // In a text that is not raw, each backslash of the pattern is written twice.
        string? pattern = literal switch
        {
            ['r' or 'R', '\'' or '"', .. var raw, _] => raw,
            ['\'' or '"', .. var text, _] when !text.Replace(@"\\", "", StringComparison.Ordinal).Contains('\\') =>
                text.Replace(@"\\", @"\", StringComparison.Ordinal),
            _ => null,
        };
        return pattern is not null && PlainPattern().IsMatch(pattern) && GoRegex.TryCompile(pattern, out _, out _)
            && pattern.Length + (10 * Costly().Count(pattern)) <= MaxPatternCost;
    }

    private bool Expression() => Operation() && (!Take("?") || (Operation() && Take(":") && Expression()));

    private bool Operation() => Operand() && (!Take(Binary()) || Operation());

    private bool Operand()
    {
        string sign = _tokens[_at];
        while (sign is "!" or "-" && _tokens[_at] == sign)
            _at++;
        return Primary() && Selections();
    }

    private bool Primary() => Take("(") ? Expression() && Take(")")
        : Take("[") ? Take("]") || (Items(arePairs: false) && Take("]"))
        : Take("{") ? Take("}") || (Items(arePairs: true) && Take("}"))
        : TakeCall(Function()) ? Expression() && Take(")")
        : TakeCall(Macro()) ? Take(Name()) && Take(".") && Fields() && Take(")")
        : Take(Literal()) || Take(Name());

    private bool Selections() => Take("[") ? Expression() && Take("]") && Selections() : !Take(".") || (Member() && Selections());

    private bool Member() => !TakeCall(Method()) ? Take(Name()) : _tokens[_at - 2] switch
    {
        "size" => Take(")"),
        "matches" => IsSmallPattern(_tokens[_at]) && Take(Literal()) && Take(")"),
        ['g', ..] when Take(")") => true,
        _ => Expression() && Take(")"),
    };

    private bool Fields() => Take(Name()) && (!Take(".") || Fields());

    private bool Items(bool arePairs)
    {
        do
        {
            if (!Expression() || (arePairs && !(Take(":") && Expression())))
                return false;
        }
        while (Take(","));
        return true;
    }

    private bool Take(string token) => Advance(_tokens[_at] == token ? 1 : 0);

    private bool Take(Regex kind) => Advance(kind.IsMatch(_tokens[_at]) ? 1 : 0);

    private bool TakeCall(Regex name) => Advance(name.IsMatch(_tokens[_at]) && _tokens[_at + 1] == "(" ? 2 : 0);

    private bool Advance(int count)
    {
        _at += count;
        return count > 0;
    }

    [GeneratedRegex("""
        [rR]'[^'\r\n]*' | [rR]"[^"\r\n]*" | '(?:[^'\\\r\n]|\\[\\'"nrt])*' | "(?:[^"\\\r\n]|\\[\\'"nrt])*"
        | [0-9]+(?:\.[0-9]+)?[eE][-+]?[0-9]+ | [0-9]+\.[0-9]+ | [A-Za-z0-9_]+ | [<>=!]= | && | \|\| | [^\x20\t]
        """, RegexOptions.IgnorePatternWhitespace)]
    private static partial Regex Token();

    [GeneratedRegex(
        """^(?:[rR]?['"].+|[0-9]{1,18}(?:[uU]|(?:\.[0-9]+)?(?:[eE][-+]?[0-9]{1,2})?)|0x[0-9a-fA-F]{1,15}[uU]?|true|false|null)\z""")]
    private static partial Regex Literal();

    [GeneratedRegex("""
        ^(?!(?:as|break|const|continue|else|false|for|function|if|import|in|let|loop|namespace|null|package|return|true|var|void|while)\z)
        [A-Za-z_][A-Za-z0-9_]*\z
        """, RegexOptions.IgnorePatternWhitespace)]
    private static partial Regex Name();

    [GeneratedRegex(@"^(?:[-+*/%<>]|[<>=!]=|&&|\|\||in)\z")]
    private static partial Regex Binary();

    /// <summary>Envoy switches the conversion to a string off.</summary>
    [GeneratedRegex(@"^(?:size|int|uint|double|bytes|duration|timestamp|type|dyn)\z")]
    private static partial Regex Function();

    [GeneratedRegex(@"^has\z")]
    private static partial Regex Macro();

    [GeneratedRegex("""
        ^(?:size|matches|contains|startsWith|endsWith
        |get(?:FullYear|Month|Date|DayOfMonth|DayOfWeek|DayOfYear|Hours|Minutes|Seconds|Milliseconds))\z
        """, RegexOptions.IgnorePatternWhitespace)]
    private static partial Regex Method();

    /// <summary>ASCII without counts and flags. It may escape punctuation, and have the classes of digits, words and spaces.</summary>
    [GeneratedRegex(@"^(?!.*\(\?)(?:[ -\[\]-z|~]|\\[dws!-/:-@\[-^{-~])+\z")]
    private static partial Regex PlainPattern();

    [GeneratedRegex(@"\.|\[\^|\\[ws]")]
    private static partial Regex Costly();
}
