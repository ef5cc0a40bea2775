using System.Text;
using System.Text.RegularExpressions;
using Praetor.Transport.Http1;

namespace Praetor.Api.Proxy.Routing;

/// <summary>
/// Widens a test of a path or a header to the other spellings that a service may read alike (dataplane 11.3). The results are expressions
/// of RE2 for the whole text. The built-in proxy and Envoy use the same ones. Pure.
/// </summary>
/// <param name="anyText">The expression for any bytes. In some Envoys a dot stops at invalid UTF-8.</param>
internal sealed partial class Spellings(string anyText)
{
    public static readonly Spellings BuiltIn = new("(?s:.*)");
    public static readonly Spellings Envoy = new(@"\C*");

    /// <summary>A longer test would give an expression that Envoy refuses.</summary>
    private const int MaxLength = 8192;

    /// <summary>Envoy percent-encodes these, and all beyond ASCII, before it matches a path.</summary>
    private const string EncodedByEnvoy = " \"<>^`{|}";
    private const string Reserved = EncodedByEnvoy + @"!#$%&'()*+,:;=?@[\]";
    private const string Slash = @"(?i:[/\\]|%2F|%5C)";
    private const string Parameters = "(?:;[^/]*)?";
    private const string Separator = $"(?:(?:{Parameters}{Slash})+)";

    /// <summary>
    /// Paths that may lead anywhere: a dot segment or an escaped letter is left after normalization, as in <c>/a/..%2Fb</c>.
    /// </summary>
    public string Ambiguous => $@"{anyText}(?:{Slash}\.\.?(?:(?:{Slash}|;|%3[Bb]){anyText})?"
        + $"|%(?i:2[DE]|3[0-9]|[46][1-9A-F]|[57][0-9A]|5F|7E){anyText})";

    /// <summary>Returns an expression that matches just this text.</summary>
    public static string Quote(string text)
    {
        var quoted = new StringBuilder();
        foreach (char each in text)
            quoted.Append(@"\.+*?()|[]{}^$".Contains(each, StringComparison.Ordinal) ? "\\" : "").Append(each);
        return quoted.ToString();
    }

    public static bool IsHost(string name) => name is ":authority" || name.Equals("host", StringComparison.OrdinalIgnoreCase);

    /// <summary>True if a request may have several lines of a header.</summary>
    public static bool CanRepeat(string name) => !name.StartsWith(':') && !IsHost(name);

    /// <summary>For a deny: escapes, repeated slashes and parameters of segments do not hide a path.</summary>
    public string OfDenied(TextRule path) => path.Text.Length > MaxLength ? $@"{anyText}(?:[%;\\]|//){anyText}"
        : Open(path, string.Concat(WithoutAnchors(path).Select(static atom => Respell(atom, isWide: true))), end: Parameters);

    /// <summary>For an allow: only escapes that Envoy makes by itself, and the case of escapes. Null if the path has none.</summary>
    public string? OfAllowed(TextRule path)
    {
        string[] atoms = path.Text.Length > MaxLength ? [] : Atoms(path);
        string respelled = string.Concat(atoms.Select(static atom => Respell(atom, isWide: false)));
        return respelled == string.Concat(atoms) ? null : Open(path, respelled);
    }

    /// <summary>
    /// For a deny: the value may be one of several lines, or of a list. A host may have another case, a final dot and a port.
    /// Null for other pseudo-headers.
    /// </summary>
    public string? OfDenied(string header, TextRule value)
    {
        if (!IsHost(header) && !CanRepeat(header))
            return null;
        if (value.Text.Length > MaxLength)
            return $"{anyText},{anyText}";
        string whole = Open(value, string.Concat(WithoutAnchors(value).Select(InBytes)));
        return IsHost(header) ? $@"(?i:{whole})\.?(?::[0-9]*)?" : $@"(?:{anyText},[ \t]*)?{whole}(?:[ \t]*,{anyText})?";
    }

    private string Open(TextRule rule, string text, string end = "") =>
        $"{(rule.IsOpenAtStart ? anyText : "")}(?{(rule.IgnoresCase ? "i" : "")}:{text}){(rule.IsOpenAtEnd ? anyText : end)}";

    private static string[] Atoms(TextRule rule)
    {
        string expression = rule.Regex.Length == 0 ? Quote(rule.Text)
            : Quotation().Replace(rule.Regex, static found => found.Groups[1].Success ? Quote(found.Groups[1].Value) : found.Value);
        return [.. Atom().Matches(expression).Select(static found => found.Value)];
    }

    /// <summary>An anchor at an end says nothing, since the whole text must match. It would fail inside a longer text.</summary>
    private static string[] WithoutAnchors(TextRule rule)
    {
        string[] atoms = Atoms(rule);
        foreach (bool isForward in (bool[])[true, false])
        {
            // For each open group, whether it begins at the end of the text from which this pass comes.
            List<bool> groups = [true];
            bool isAtEnd = true;
            for (int step = 0; step < atoms.Length; step++)
            {
                ref string atom = ref atoms[isForward ? step : atoms.Length - 1 - step];
                bool opens = atom is "(" or ['(', .., not ')'];
                if (isForward ? opens : atom == ")")
                    groups.Add(isAtEnd);
                else if ((opens || atom == ")") && groups.Count > 1)
                    groups.RemoveAt(groups.Count - 1);
                else if (atom == "|")
                    isAtEnd = groups[^1];
                else if (isAtEnd && (isForward ? atom is "^" or @"\A" : atom is "$" or @"\z"))
                    atom = "(?:)";
                else if (atom[0] is not ('(' or '*' or '+' or '?' or '{'))
                    isAtEnd = false;
                isAtEnd &= isForward ? atom != ")" : !opens;
            }
        }

        return atoms;
    }

    /// <summary>Envoy 1.40 and the built-in proxy match bytes. There a dot or a class would take only a part of a character.</summary>
    private static string InBytes(string atom)
    {
        if (atom == ".")
            return @"(?:.|[\xC2-\xF4][\x80-\xBF]+)";
        if (Ascii.IsValid(atom) || atom is ['[', '^', ..])
            return atom;
        var either = new StringBuilder($"(?:{atom}");
        foreach (Rune each in atom[0] == '[' ? atom.EnumerateRunes() : "".EnumerateRunes())
            _ = each.IsAscii ? either : either.Append('|').Append(each.ToString());
        return either.Append(')').ToString();
    }

    private static string Respell(string atom, bool isWide)
    {
        string escapable = isWide ? Reserved : EncodedByEnvoy;
        if (atom is ['%', _, _])
        {
            char plain = (char)Convert.ToByte(atom[1..], 16);
            bool isSame = isWide ? plain is >= ' ' and <= '~' and not ('/' or '%') : escapable.Contains(plain, StringComparison.Ordinal);
            return isSame ? $"(?:{Quote($"{plain}")}|(?i:{atom}))" : $"(?i:{atom})";
        }

        if (isWide && atom is "." or "[^/]" or @"\S" or @"\D" or @"\W")
            return $"(?:{atom}|%[0-9A-Fa-f][0-9A-Fa-f])";
        string characters = atom switch
        {
            ['[', '^', ..] => "",
            ['[', .. var members, ']'] => NamedClass().Replace(members, "$1"),
            ['\\', 'x', .. var code] => char.ConvertFromUtf32(Convert.ToInt32(code.Trim('{', '}'), 16) is < 0xD800 and int low ? low : 'a'),
            ['\\', var sign] => $"{sign}",
            ['(' or ')' or '|' or '*' or '+' or '?' or '^' or '$' or '\\', ..] or ['{', _, ..] => "",
            _ => atom,
        };
        List<string> others = [];
        foreach (Rune each in characters.EnumerateRunes())
        {
            if (isWide && each.Value == '/')
                others.Add(Separator);
            else if (HttpSyntax.AsAscii(HttpSyntax.BytesOf(each.ToString()), escapable) is ['%', _, ..] escaped)
                others.Add($"(?i:{escaped})");
        }

        return others.Count == 0 ? atom : atom == "/" ? Separator : $"(?:{atom}|{string.Join('|', others)})";
    }

    /// <summary>A quotation, or another escape, whose second character begins none.</summary>
    [GeneratedRegex(@"\\Q(.*?)(?:\\E|\z)|\\.", RegexOptions.Singleline)]
    private static partial Regex Quotation();

    /// <summary>Within a class: a named class, or an escape with the sign that it stands for.</summary>
    [GeneratedRegex(@"\[:\^?[a-z]+:\]|\\[pPx]\{[^}]*\}|\\(.)")]
    private static partial Regex NamedClass();

    /// <summary>A class, the start of a group, a count, an escape of the expression or of the path, or one character.</summary>
    [GeneratedRegex("""
        \[\^?\]?(?>\[:\^?[a-z]+:\]|\\.|[^\]\\])*\] | \(\?(?:P?<\w+>|[a-zA-Z-]*[:)]) | \{[0-9]+(?:,[0-9]*)?\}
        | \\[pP](?:\{[^}]*\}|.) | \\x(?:\{[0-9A-Fa-f]{1,6}\}|[0-9A-Fa-f]{2}) | \\. | %[0-9A-Fa-f]{2}(?![*+?{]) | [\uD800-\uDBFF]?.
        """, RegexOptions.IgnorePatternWhitespace | RegexOptions.Singleline)]
    private static partial Regex Atom();
}

/// <summary>A test of a text, as routes and permissions have it. At most one of the texts is given.</summary>
internal sealed record TextRule(
    string Exact, string Regex, string Prefix = "", string Suffix = "", string Part = "", bool IgnoresCase = false)
{
    /// <summary>The given text; empty for none.</summary>
    public string Text => Regex.Length > 0 ? Regex : Exact + Prefix + Suffix + Part;

    public bool IsOpenAtStart => Regex.Length == 0 && Suffix.Length + Part.Length > 0;

    public bool IsOpenAtEnd => Regex.Length == 0 && Prefix.Length + Part.Length > 0;

    /// <summary>True if some paths fail it.</summary>
    public bool SelectsPaths => Text.Length > 0 && !(IsOpenAtEnd && Prefix == "/");
}
