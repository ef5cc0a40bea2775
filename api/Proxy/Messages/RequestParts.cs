using System.Globalization;
using Praetor.Transport.Http1;

namespace Praetor.Api.Proxy.Messages;

/// <summary>The parts of a request that routes, intentions and logs name.</summary>
internal static class RequestParts
{
    extension(RequestHead request)
    {
        public ReadOnlySpan<char> Path =>
            request.Target.AsSpan().IndexOf('?') is >= 0 and int end ? request.Target.AsSpan(0, end) : request.Target;

        /// <summary>With its question mark; empty if there is none.</summary>
        public ReadOnlySpan<char> Query => request.Target.AsSpan(request.Path.Length);

        public bool IsGrpc => request.Headers.Find("content-type") is { } type
            && (type == "application/grpc" || type.StartsWith("application/grpc+", StringComparison.Ordinal));

        /// <summary>Returns a header as rules name it, in lower case: pseudo-headers and framing included. Null if it is missing.</summary>
        public string? Find(string name) => name switch
        {
            ":authority" or "host" => request.Host,
            ":method" => request.Method,
            ":path" => request.Target,
            ":scheme" => request.Headers.Find("x-forwarded-proto"),
            "upgrade" => request.Upgrade,
            "content-length" => request.ContentLength?.ToString(CultureInfo.InvariantCulture),
            _ => request.Headers.Find(name),
        };

        /// <summary>Returns the first value of a query parameter, not decoded; null if it is missing.</summary>
        public string? Parameter(string name) => request.Query.IsEmpty ? null : ValueIn(request.Query[1..], '&', name);

        public string? Cookie(string name) => ValueIn(request.Headers.Find("cookie", ";"), ';', name)?.Trim('"');

        public void RemoveParameter(string name)
        {
            string[] pairs = request.Query.TrimStart('?').ToString().Split('&');
            string rest = string.Join('&', pairs.Where(pair => ValueIn(pair, '&', name) is null));
            request.Target = string.Concat(request.Path, rest.Length > 0 ? "?" : "", rest);
        }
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
