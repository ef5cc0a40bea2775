using System.Text.RegularExpressions;
using Praetor.Api.Proxy.Messages;
using Praetor.Core.Mesh.Entries;
using Praetor.Transport.Http1;

namespace Praetor.Api.Proxy.Routing;

/// <summary>The conditions of a route or a permission (dataplane 12.3). Immutable once made.</summary>
internal sealed class RequestMatch
{
    private readonly List<Func<RequestHead, bool>> _conditions = [];
    private readonly Func<string, Regex?> _compile;

    private RequestMatch(IReadOnlyList<string>? methods, Func<string, Regex?> compile)
    {
        _compile = compile;
        if (methods is { Count: > 0 })
            _conditions.Add(request => methods.Contains(request.Method));
    }

    private delegate bool TextTest(ReadOnlySpan<char> text);

    /// <summary>True if one of its expressions does not compile. It then matches nothing.</summary>
    public bool IsBroken { get; private set; }

    public static RequestMatch Of(RouteHttpMatch? given, Func<string, Regex?> compile)
    {
        var match = new RequestMatch(given?.Methods, compile);
        if (given is null)
            return match;
        match.AddPath(match.TestOf(given.PathExact, given.PathRegex, given.PathPrefix, ignoresCase: given.CaseInsensitive));
        foreach (RouteHeaderMatch header in given.Header ?? [])
            match.AddHeader(header.Name, header.Invert, match.TestOf(header.Exact, header.Regex, header.Prefix, header.Suffix));
        foreach (RouteQueryMatch parameter in given.QueryParam ?? [])
        {
            TextTest? test = match.TestOf(parameter.Exact, parameter.Regex);
            match._conditions.Add(request => request.Parameter(parameter.Name) is { } value && test?.Invoke(value) != false);
        }

        return match;
    }

    public static RequestMatch Of(IntentionHttpMatch? given, Func<string, Regex?> compile)
    {
        var match = new RequestMatch(given?.Methods, compile);
        match.AddPath(given is null ? null : match.TestOf(given.PathExact, given.PathRegex, given.PathPrefix));
        foreach (IntentionHeaderMatch header in given?.Header ?? [])
            match.AddHeader(header.Name, header.Invert, match.TestOf(header.Exact, header.Regex, header.Prefix, header.Suffix, header.Contains, header.IgnoreCase));
        return match;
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

    private void AddPath(TextTest? test)
    {
        if (test is not null)
            _conditions.Add(request => test(request.Path));
    }

    /// <summary>Without a test, the header must be present. A missing header fails every test of its value, inverted or not.</summary>
    private void AddHeader(string name, bool inverts, TextTest? test)
    {
        name = name.ToLowerInvariant();
        _conditions.Add(request => request.Find(name) is { } value ? (test?.Invoke(value) ?? true) != inverts : test is null && inverts);
    }

    /// <summary>At most one of the texts is given. Returns null for none.</summary>
    private TextTest? TestOf(string exact, string regex, string prefix = "", string suffix = "", string part = "", bool ignoresCase = false)
    {
        if (regex.Length > 0)
        {
            Regex? compiled = _compile($"{(ignoresCase ? "(?i)" : "")}^(?:{regex})$");
            IsBroken |= compiled is null;
            return compiled is null ? null : compiled.IsMatch;
        }

        StringComparison comparison = ignoresCase ? StringComparison.OrdinalIgnoreCase : StringComparison.Ordinal;
        string wanted = HttpSyntax.BytesOf(exact + prefix + suffix + part);
        return exact.Length > 0 ? text => text.Equals(wanted, comparison)
            : prefix.Length > 0 ? text => text.StartsWith(wanted, comparison)
            : suffix.Length > 0 ? text => text.EndsWith(wanted, comparison)
            : part.Length > 0 ? text => text.Contains(wanted, comparison)
            : null;
    }
}
