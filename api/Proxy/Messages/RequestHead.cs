using System.Globalization;

namespace Praetor.Api.Proxy.Messages;

/// <summary>The head of a request.</summary>
internal sealed class RequestHead : MessageHead
{
    public string Method { get; set; } = "";

    /// <summary>Path and query, as written.</summary>
    public string Target { get; set; } = "";

    public bool IsHttp2 { get; init; }

    public ReadOnlySpan<char> Path => Target.IndexOf('?', StringComparison.Ordinal) is >= 0 and int end ? Target.AsSpan(0, end) : Target;

    /// <summary>With its question mark; empty if there is none.</summary>
    public ReadOnlySpan<char> Query => Target.AsSpan(Path.Length);

    public bool IsGrpc => Headers.Find("content-type") is { } type && (type == "application/grpc" || type.StartsWith("application/grpc+", StringComparison.Ordinal));

    /// <summary>Returns a header as rules name it, in lower case: pseudo-headers and framing included. Null if it is missing.</summary>
    public string? Find(string name) => name switch
    {
        ":authority" or "host" => Host,
        ":method" => Method,
        ":path" => Target,
        ":scheme" => Headers.Find("x-forwarded-proto"),
        "upgrade" => Upgrade,
        "content-length" => ContentLength?.ToString(CultureInfo.InvariantCulture),
        _ => Headers.Find(name),
    };

    /// <summary>Returns the first value of a query parameter, not decoded; null if it is missing.</summary>
    public string? Parameter(string name) => Query.IsEmpty ? null : ValueIn(Query[1..], '&', name);

    public string? Cookie(string name) => ValueIn(Headers.Find("cookie", ";"), ';', name)?.Trim('"');

    public void RemoveParameter(string name)
    {
        string rest = string.Join('&', Query.TrimStart('?').ToString().Split('&').Where(pair => ValueIn(pair, '&', name) is null));
        Target = string.Concat(Path, rest.Length > 0 ? "?" : "", rest);
    }

    private static string? ValueIn(ReadOnlySpan<char> pairs, char separator, string name)
    {
        foreach (Range each in pairs.Split(separator))
        {
            ReadOnlySpan<char> pair = pairs[each].Trim(' ');
            if (pair.StartsWith(name, StringComparison.Ordinal) && pair[name.Length..] is [] or ['=', ..])
                return pair[Math.Min(pair.Length, name.Length + 1)..].ToString();
        }

        return null;
    }
}
