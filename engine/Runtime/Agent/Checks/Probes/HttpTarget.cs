using System.Buffers;
using Praetor.Core.Codec;

namespace Praetor.Runtime.Agent.Checks.Probes;

/// <summary>Pure rules about the URL, method and headers of an HTTP check, with the wording that clients know.</summary>
internal static class HttpTarget
{
    private static readonly SearchValues<char> s_tokenChars =
        SearchValues.Create("!#$%&'*+-.^_`|~0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz");

    /// <summary>The URL to ask; null if no request can be made, with the reason.</summary>
    public static GoUrl? Read(string text, string method, IReadOnlyDictionary<string, string[]>? headers, out string refusal)
    {
        refusal = "";
        if (method.AsSpan().ContainsAnyExcept(s_tokenChars))
            refusal = $"net/http: invalid method \"{method}\"";
        else if (GoUrl.TryParse(text, out var url, out refusal) && (RefuseHeaders(headers) ?? RefuseUrl(url)) is var reason)
        {
            if (reason is null)
                return url;
            refusal = Failure(method, url.ToString(), reason);
        }

        refusal = refusal.Replace(GoQuote.Quote(text), GoQuote.Quote(WithoutPassword(text)), StringComparison.Ordinal);
        return null;
    }

    /// <summary>The URL as it was written, for an output: every reader of the service sees that.</summary>
    public static string WithoutPassword(string url)
    {
        var start = url.IndexOf("//", StringComparison.Ordinal) is >= 0 and var slashes ? slashes + 2 : 0;
        var authority = url[start..].Split('/', '?', '#')[0];
        int colon = authority.IndexOf(':'), at = authority.LastIndexOf('@');
        return colon >= 0 && colon < at ? $"{url[..(start + colon)]}:***{url[(start + at)..]}" : url;
    }

    /// <summary>Why the URL cannot be asked over HTTP; null if it can.</summary>
    public static string? RefuseUrl(GoUrl url)
    {
        if (url.Scheme is not ("http" or "https"))
            return $"unsupported protocol scheme \"{url.Scheme}\"";
        if (url.Host.Length == 0)
            return "http: no Host in request URL";
        if (GoAddress.Ambiguity(url.Host) is { } reason)
            return $"dial tcp: {reason}";
        if (url.TryToUri(out _))
            return null;
        return url.Port.Length > 0 && !ushort.TryParse(url.Port, out _) ? $"dial tcp: address {url.Port}: invalid port" : $"dial tcp: lookup {url.HostName}: no such host";
    }

    /// <summary>The text of a request that failed: <c>Get "http://x/": EOF</c>.</summary>
    public static string Failure(string method, string url, string reason) =>
        $"{char.ToUpperInvariant(method[0])}{method[1..].ToLowerInvariant()} {GoQuote.Quote(url)}: {reason}";

    private static string? RefuseHeaders(IReadOnlyDictionary<string, string[]>? headers)
    {
        foreach (var (name, values) in headers ?? new Dictionary<string, string[]>())
        {
            if (name.Length == 0 || name.AsSpan().ContainsAnyExcept(s_tokenChars))
                return $"net/http: invalid header field name \"{name}\"";
            if (Array.Exists(values, static value => value.AsSpan().IndexOfAny('\r', '\n', '\0') >= 0))
                return $"net/http: invalid header field value for \"{name}\"";
        }

        return null;
    }
}
