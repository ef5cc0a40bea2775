using System.Buffers;
using System.Text;
using System.Text.RegularExpressions;
using Praetor.Api.Proxy.Messages;
using Praetor.Core.Filtering;
using Praetor.Core.Mesh.Entries;
using Praetor.Transport.Http1;

namespace Praetor.Api.Proxy.Routing;

internal delegate bool TextTest(ReadOnlySpan<char> text);

/// <summary>The conditions of a route (dataplane 12.3) or a permission (dataplane 11.3). Immutable once made.</summary>
internal sealed class RequestMatch
{
    private static readonly SearchValues<char> s_plainInPath =
        SearchValues.Create("abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-._~/");
    private static readonly TextTest s_isAmbiguous = Deferred(static () => Spellings.BuiltIn.Ambiguous, otherwise: true);

    private readonly List<Func<RequestHead, bool>> _conditions = [];
    private readonly Func<string, TextTest?> _compile;
    private readonly Purpose _purpose;
    private int _lineConditions;

    private RequestMatch(IReadOnlyList<string>? methods, Func<string, TextTest?> compile, Purpose purpose)
    {
        (_compile, _purpose) = (compile, purpose);
        if (methods is { Count: > 0 })
            _conditions.Add(request => methods.Contains(request.Method));
    }

    /// <summary>Decides what a request with several readings matches: a deny takes any of them.</summary>
    private enum Purpose
    {
        Route,
        Allow,
        Deny,
    }

    /// <summary>True if one of its expressions does not compile. It then matches nothing.</summary>
    public bool IsBroken { get; private set; }

    /// <summary>With <paramref name="guards"/>, it matches like a deny.</summary>
    public static RequestMatch Of(RouteHttpMatch? given, Func<string, TextTest?> compile, bool guards = false)
    {
        var match = new RequestMatch(given?.Methods, compile, guards ? Purpose.Deny : Purpose.Route);
        if (given is null)
            return match;
        match.AddPath(new TextRule(given.PathExact, given.PathRegex, given.PathPrefix, IgnoresCase: given.CaseInsensitive));
        match._lineConditions = match._conditions.Count;
        foreach (RouteHeaderMatch header in given.Header ?? [])
            match.AddHeader(header.Name, header.Invert, new TextRule(header.Exact, header.Regex, header.Prefix, header.Suffix));
        foreach (RouteQueryMatch parameter in given.QueryParam ?? [])
            match.AddParameter(parameter.Name, new TextRule(parameter.Exact, parameter.Regex));
        return match;
    }

    public static RequestMatch Of(IntentionPermission permission, Func<string, TextTest?> compile)
    {
        IntentionHttpMatch? given = permission.Http;
        var match = new RequestMatch(given?.Methods, compile, permission.Action == "allow" ? Purpose.Allow : Purpose.Deny);
        if (given is null)
            return match;
        match.AddPath(new TextRule(given.PathExact, given.PathRegex, given.PathPrefix));
        match._lineConditions = match._conditions.Count;
        foreach (IntentionHeaderMatch each in given.Header ?? [])
            match.AddHeader(each.Name, each.Invert, new(each.Exact, each.Regex, each.Prefix, each.Suffix, each.Contains, each.IgnoreCase));
        return match;
    }

    /// <summary>See <see cref="Spellings.Ambiguous"/>.</summary>
    public static bool IsAmbiguous(ReadOnlySpan<char> path) => !IsPlain(path) && s_isAmbiguous(path);

    /// <summary>Returns the test whether a request has one of these query parameters twice; null without names.</summary>
    public static Func<RequestHead, bool>? Repeats(string[] names)
    {
        if (names.Length == 0)
            return null;
        TextTest repeats = Deferred(() => Spellings.BuiltIn.Repeats(names), otherwise: true);
        return request => request.Query.ContainsAny('&', ';') && repeats(HttpSyntax.AsAscii(request.Target));
    }

    public bool Matches(RequestHead request)
    {
        foreach (Func<RequestHead, bool> condition in _conditions)
        {
            if (!condition(request))
                return false;
        }

        return !IsBroken;
    }

    /// <summary>Tests only method and path.</summary>
    public bool MatchesLine(RequestHead request) => _conditions.Take(_lineConditions).All(condition => condition(request));

    /// <summary>True if a path has only one reading.</summary>
    private static bool IsPlain(ReadOnlySpan<char> path) => !path.ContainsAnyExcept(s_plainInPath)
        && !path.Contains("//", StringComparison.Ordinal) && !path.Contains("/.", StringComparison.Ordinal);

    /// <summary>Most requests never need these expressions, so the first that does compiles them.</summary>
    /// <param name="expression">Returns null if nothing matches.</param>
    /// <param name="otherwise">The result if the expression is too large.</param>
    private static TextTest Deferred(Func<string?> expression, bool otherwise)
    {
        var test = new Lazy<TextTest>(() =>
        {
            if (expression() is not { } text)
                return static _ => false;
            return CachedRegex.TryCreate($"^(?:{text})$", out CachedRegex? regex, out _) ? new TextTest(regex.IsMatch) : _ => otherwise;
        });
        return text => test.Value(text);
    }

    private void AddPath(TextRule rule)
    {
        if (TestOf(rule) is not { } test)
            return;
        if (_purpose == Purpose.Route || !rule.SelectsPaths)
        {
            _conditions.Add(request => test(request.Path));
            return;
        }

        bool denies = _purpose == Purpose.Deny, hasEscapes = rule.Text.Contains('%', StringComparison.Ordinal);
        TextTest respelled = Deferred(() => denies ? Spellings.BuiltIn.OfDenied(rule) : Spellings.BuiltIn.OfAllowed(rule), denies);
        _conditions.Add(request => !hasEscapes && IsPlain(request.Path) ? test(request.Path)
            : IsAmbiguous(request.Path) ? denies
            : test(request.Path) || respelled(HttpSyntax.AsAscii(request.Path.ToString())));
    }

    private void AddParameter(string name, TextRule rule)
    {
        TextTest? test = TestOf(rule);
        bool denies = _purpose == Purpose.Deny;
        // The small expression comes first: one that is too large matches every request.
        TextTest isPresent = Deferred(() => Spellings.BuiltIn.OfParameter(name), otherwise: true);
        TextTest respelled = Deferred(() => Spellings.BuiltIn.OfParameter(name, rule), otherwise: true);
        _conditions.Add(request => (request.Parameter(name) is { } value && test?.Invoke(value) != false)
            || (denies && !request.Query.IsEmpty && HttpSyntax.AsAscii(request.Target) is var all && isPresent(all) && respelled(all)));
    }

    /// <summary>Without a test, the header must be present. A missing header fails every test of its value, inverted or not.</summary>
    private void AddHeader(string name, bool inverts, TextRule rule)
    {
        name = name.ToLowerInvariant();
        TextTest? test = TestOf(rule);
        // A match of the value leads to a refusal if the permission denies, or if it allows all other values.
        if (test is not null && _purpose == (inverts ? Purpose.Allow : Purpose.Deny))
            test = InAnySpelling(name, rule, test);
        bool deniesOthers = inverts && _purpose == Purpose.Deny;
        _conditions.Add(request => request.Find(name) is not { } value ? test is null && inverts
            : (test?.Invoke(value) ?? true) != inverts || (deniesOthers && test is not null && !EachLinePasses(request, name, test)));
    }

    private static TextTest InAnySpelling(string name, TextRule rule, TextTest test)
    {
        TextTest respelled =
            Deferred(() => Spellings.BuiltIn.OfDenied(name, rule) is { } wide ? HttpSyntax.BytesOf(wide) : null, otherwise: true);
        bool isHost = Spellings.IsHost(name);
        return value => test(value) || ((isHost || value.Contains(',') || !Ascii.IsValid(value)) && respelled(value));
    }

    private static bool EachLinePasses(RequestHead request, string name, TextTest test)
    {
        foreach (Header header in request.Headers.All)
        {
            if (header.Is(name) && !test(header.Value))
                return false;
        }

        return true;
    }

    /// <summary>Returns null for a rule without a text.</summary>
    private TextTest? TestOf(TextRule rule)
    {
        if (rule.Regex.Length > 0)
        {
            TextTest? compiled = _compile($"{(rule.IgnoresCase ? "(?i)" : "")}^(?:{GoRegex.Portable(rule.Regex)})$");
            IsBroken |= compiled is null;
            return compiled;
        }

        StringComparison comparison = rule.IgnoresCase ? StringComparison.OrdinalIgnoreCase : StringComparison.Ordinal;
        string wanted = HttpSyntax.BytesOf(rule.Text);
        return rule.Exact.Length > 0 ? text => text.Equals(wanted, comparison)
            : rule.Prefix.Length > 0 ? text => text.StartsWith(wanted, comparison)
            : rule.Suffix.Length > 0 ? text => text.EndsWith(wanted, comparison)
            : rule.Part.Length > 0 ? text => text.Contains(wanted, comparison)
            : null;
    }
}
