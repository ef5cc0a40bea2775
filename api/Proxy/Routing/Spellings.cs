using System.Text;
using System.Text.RegularExpressions;
using Praetor.Core.Filtering;
using Praetor.Transport.Http1;

namespace Praetor.Api.Proxy.Routing;

/// <summary>
/// Widens a test of a path, header or query to the other spellings that a service may read alike (dataplane 11.3). The results are
/// expressions of RE2 for the whole text. The built-in proxy and Envoy use the same ones. Pure.
/// </summary>
/// <param name="anyText">The expression for any bytes. In some Envoys a dot stops at invalid UTF-8.</param>
/// <param name="anyPath">The expression for what precedes the query. In Envoy's RE2, none takes all bytes but the question mark.</param>
internal sealed partial class Spellings(string anyText, string anyPath)
{
    public static readonly Spellings BuiltIn = new("(?s:.*)", "[^?]*");
    public static readonly Spellings Envoy = new(@"\C*", @"\C*");

    /// <summary>Joined lines of a header that were only one. A line never begins with a space, and Envoy joins with a bare comma.</summary>
    public const string OneLine = "(?:[^,]|, )*";

    /// <summary>A longer test would give an expression that Envoy refuses.</summary>
    private const int MaxLength = 8192;

    /// <summary>Bounds an expression that has a nested group for each character.</summary>
    private const int MaxNesting = 200;

    /// <summary>Envoy percent-encodes these, and all beyond ASCII, before it matches a path.</summary>
    private const string EncodedByEnvoy = " \"<>^`{|}";
    private const string Reserved = EncodedByEnvoy + @"!#$%&'()*+,:;=?@[\]";
    private const string Slash = @"(?i:[/\\]|%2F|%5C)";
    private const string Parameters = "(?:;[^/]*)?";
    private const string Separator = $"(?:(?:{Parameters}{Slash})+)";

    /// <summary>Any character of a query that is escaped, or has several bytes.</summary>
    private const string AnyEscape = @"\+|%[0-9A-Fa-f][0-9A-Fa-f](?:%[89ABab][0-9A-Fa-f])*|[\xC2-\xF4][\x80-\xBF]+";

    /// <summary>
    /// Paths that may lead anywhere: a dot segment or an escaped letter is left after normalization, as in <c>/a/..%2Fb</c>.
    /// </summary>
    public string Ambiguous => $@"{anyText}(?:{Slash}\.\.?(?:(?:{Slash}|;|%3[Bb]){anyText})?"
        + $"|%(?i:2[DE]|3[0-9]|[46][1-9A-F]|[57][0-9A]|5F|7E){anyText})";

    /// <summary>Returns an expression that matches just this text.</summary>
    public static string Quote(string text) =>
        string.Concat(text.Select(static each => @"\.+*?()|[]{}^$".Contains(each, StringComparison.Ordinal) ? $@"\{each}" : $"{each}"));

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

    /// <summary>True if a test of a header expects a list without spaces, which looks like joined lines.</summary>
    public static bool ExpectsList(TextRule value)
    {
        string[] atoms = Atoms(value);
        return atoms.Where((atom, at) => atom == "," && atoms.ElementAtOrDefault(at + 1) != " ").Any();
    }

    /// <summary>
    /// For an inverted test of a route, which has no metadata: a line that fails the test, or joined lines. Null if the test is an
    /// expression, is long, or is not ASCII.
    /// </summary>
    public string? OfFailingLine(string header, TextRule value)
    {
        if (!CanRepeat(header) || value.Regex.Length > 0 || value.Text.Length is 0 or > MaxNesting || !Ascii.IsValid(value.Text))
            return null;
        // The text ends too early, or differs at some character. Behind an exact text, anything more fails.
        string? fails = value.Exact.Length > 0 ? $"(?s:.){anyText}" : null;
        for (int left = value.Text.Length; left > 0; left--)
        {
            string sign = $@"\x{Uri.HexEscape(value.Text[value.IsOpenAtStart ? ^left : left - 1])[1..]}";
            string deeper = fails is null ? "" : value.IsOpenAtStart ? $"|{fails}{sign}" : $"|{sign}{fails}";
            fails = value.IsOpenAtStart ? $"(?:|{anyText}[^{sign}]{deeper})" : $"(?:|[^{sign}]{anyText}{deeper})";
        }

        return ExpectsList(value) ? fails : $"{fails}|{anyText},(?:[^ ]{anyText})?";
    }

    /// <summary>
    /// For a deny, and for the path with its query: any occurrence of a parameter may match, with any escapes. Without a test, it must
    /// be present.
    /// </summary>
    public string OfParameter(string name, TextRule? value = null)
    {
        string wanted = value is not { Text.Length: > 0 and <= MaxLength } ? $"(?:={anyText})?"
            : $"(?:=(?:{InQuery(value)})){(value.Regex.Length > 0 ? "?" : "")}";
        return $@"{anyPath}\?(?:{anyText}[&;])?{InQuery(new TextRule(name, ""))}{wanted}(?:[&;#]{anyText})?";
    }

    /// <summary>For the path with its query: one of these parameters occurs twice.</summary>
    public string Repeats(IEnumerable<string> names)
    {
        IEnumerable<string> twice = names.Select(static name => InQuery(new TextRule(name, "")))
            .Select(name => $"{name}(?:[=&;]{anyText})?[&;]{name}");
        return $@"{anyPath}\?(?:{anyText}[&;])?(?:{string.Join('|', twice)})(?:[=&;#]{anyText})?";
    }

    /// <summary>A class takes any escape, and assertions are dropped: both only widen the test.</summary>
    private static string InQuery(TextRule rule) => string.Concat(Atoms(rule).Select(static atom => atom switch
    {
        "^" or "$" or @"\A" or @"\z" or @"\b" or @"\B" => "(?:)",
        ['(' or ')' or '|' or '*' or '+' or '?', ..] or ['{', _, ..] => atom,
        "." => $"(?:[^&]|{AnyEscape})",
        ['%', _, _] => $@"(?:\x{atom[1..]}|{Escapes($"{(char)Convert.ToByte(atom[1..], 16)}")})",
        ['\\', var sign] when !char.IsAsciiLetterOrDigit(sign) => $"(?:{atom}|{Escapes($"{sign}")})",
        ['[' or '\\', _, ..] => $"(?:{atom}|{AnyEscape})",
        _ => $"(?:{atom}|{Escapes(HttpSyntax.BytesOf(atom))})",
    }));

    /// <summary>A letter is escaped in both cases, since an expression may ignore the case. A plus may stand for a space.</summary>
    private static string Escapes(string bytes) => bytes switch
    {
        " " or "+" => @"\+|%2[0Bb]",
        [var letter] when char.IsAsciiLetter(letter) => $"(?i:{Uri.HexEscape(letter)}|{Uri.HexEscape((char)(letter ^ ' '))})",
        _ => $"(?i:{HttpSyntax.AsAscii(bytes, bytes)})",
    };

    private string Open(TextRule rule, string text, string end = "") =>
        $"{(rule.IsOpenAtStart ? anyText : "")}(?{(rule.IgnoresCase ? "i" : "")}:{text}){(rule.IsOpenAtEnd ? anyText : end)}";

    private static string[] Atoms(TextRule rule)
    {
        string expression = rule.Regex.Length == 0 ? Quote(rule.Text)
            : Quotation().Replace(rule.Regex, static found => found.Groups[1].Success ? Quote(found.Groups[1].Value) : found.Value);
        return GoRegexAtoms.Of(expression);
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
        if (BeyondAscii().IsMatch(atom))
            return $@"(?:{atom}|[\xC2-\xF4][\x80-\xBF]+)";
        if (Ascii.IsValid(atom))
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

    /// <summary>An atom that takes characters beyond ASCII without listing each.</summary>
    [GeneratedRegex(@"^\.\z|^\[\^|\[:\^|\\[pPSWD]|\\x(?:\{0*)?[89A-Fa-f]|\\x\{0*[1-9A-Fa-f][0-9A-Fa-f]{2}|\\[2-7][0-7]{2}|-[^\0-\x7F]")]
    private static partial Regex BeyondAscii();

    /// <summary>A quotation, or another escape, whose second character begins none.</summary>
    [GeneratedRegex(@"\\Q(.*?)(?:\\E|\z)|\\.", RegexOptions.Singleline)]
    private static partial Regex Quotation();

    /// <summary>Within a class: a named class, or an escape with the sign that it stands for.</summary>
    [GeneratedRegex(@"\[:\^?[a-z]+:\]|\\[pPx]\{[^}]*\}|\\(.)")]
    private static partial Regex NamedClass();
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
