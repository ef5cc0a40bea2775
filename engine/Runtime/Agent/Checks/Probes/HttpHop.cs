using System.Net;
using System.Net.Http.Headers;
using System.Text;
using Praetor.Core.Codec;

namespace Praetor.Runtime.Agent.Checks.Probes;

/// <summary>One request of a check: the first, or one that a redirect led to.</summary>
internal sealed record HttpHop(GoUrl Url, string Method, string Body, IReadOnlyDictionary<string, string[]>? Headers, string? Referer)
{
    private const string Accept = "text/plain, text/*, */*";

    /// <summary>Headers that the sender of a request decides, whatever a definition says.</summary>
    private static readonly HashSet<string> s_framing = new(StringComparer.OrdinalIgnoreCase) { "Content-Length", "Transfer-Encoding", "Trailer", "Connection" };

    /// <summary>Headers for which an empty value means the default.</summary>
    private static readonly HashSet<string> s_defaulted = new(StringComparer.OrdinalIgnoreCase) { "Host", "User-Agent", "Accept" };

    /// <summary>Headers that must not reach another site.</summary>
    private static readonly HashSet<string> s_secrets = new(StringComparer.OrdinalIgnoreCase) { "Authorization", "Www-Authenticate", "Cookie", "Cookie2" };

    private readonly Uri? _uri = Url.TryToUri(out var uri) ? uri : null;

    /// <summary>Where the answer sends us; null if it is no redirect.</summary>
    public static string? LocationOf(HttpResponseMessage response)
    {
        if ((int)response.StatusCode is not (301 or 302 or 303 or 307 or 308))
            return null;
        return response.Headers.TryGetValues("Location", out var values) ? values.FirstOrDefault(static value => value.Length > 0) : null;
    }

    /// <summary>The request after a redirect; null if it leads nowhere, with the reason.</summary>
    public HttpHop? Follow(HttpStatusCode status, string location, out string refusal)
    {
        refusal = "";
        if (!Url.TryResolve(location, out var target, out var wrong))
        {
            refusal = $"failed to parse Location header {GoQuote.Quote(location)}: {wrong}";
            return null;
        }

        if (HttpTarget.RefuseUrl(target) is { } reason)
        {
            refusal = reason;
            return null;
        }

        // 307 and 308 repeat the request; after the others only the method's kind survives.
        var repeats = (int)status is 307 or 308;
        var method = repeats || Method is "GET" or "HEAD" ? Method : "GET";
        var leavesSite = !IsSameSite(target.HostName, Url.HostName);
        var isAbsolute = location.Contains("://", StringComparison.Ordinal);
        var headers = Headers?
            .Where(header => !(leavesSite && s_secrets.Contains(header.Key)) && !(isAbsolute && header.Key.Equals("Host", StringComparison.OrdinalIgnoreCase)))
            .ToDictionary(static header => header.Key, static header => header.Value);
        var isDowngrade = Url.Scheme == "https" && target.Scheme == "http";
        return new HttpHop(target, method, repeats ? Body : "", headers, isDowngrade ? null : Url.WithoutUser().ToString());
    }

    /// <summary>The message to send.</summary>
    public HttpRequestMessage ToRequest(string userAgent)
    {
        if (_uri is null)
            throw new HttpRequestException("no such host");
        var request = new HttpRequestMessage(new HttpMethod(Method), _uri) { Version = HttpVersion.Version11 };
        if (Body.Length > 0)
            request.Content = new ByteArrayContent(Encoding.UTF8.GetBytes(Body));
        request.Headers.ConnectionClose = true;
        foreach (var (name, values) in Headers ?? new Dictionary<string, string[]>())
        {
            if (values.Length == 0 || (values[0].Length == 0 && s_defaulted.Contains(name)) || s_framing.Contains(name))
                continue;
            var isHost = name.Equals("Host", StringComparison.OrdinalIgnoreCase);
            if (request.Headers.TryAddWithoutValidation(name, isHost ? values[..1] : values))
                continue;
            request.Content ??= new ByteArrayContent([]);
            request.Content.Headers.TryAddWithoutValidation(name, values);
        }

        // As written. A name beyond ASCII has a form of its own, and beside a host that it cannot parse the handler would send a second.
        if (Ascii.IsValid(Url.Host) && !request.Headers.Contains("Host") && request.Headers.TryAddWithoutValidation("Host", Url.Host)
            && request.Headers.Host is null)
            request.Headers.Remove("Host");
        SetDefault(request.Headers, "User-Agent", userAgent);
        SetDefault(request.Headers, "Accept", Accept);
        if (Referer is not null)
            SetDefault(request.Headers, "Referer", Referer);
        if (Url.User is not null)
            SetDefault(request.Headers, "Authorization", "Basic " + Convert.ToBase64String(Encoding.UTF8.GetBytes($"{Url.User}:{Url.Password}")));
        return request;
    }

    private static void SetDefault(HttpRequestHeaders headers, string name, string value)
    {
        if (!headers.Contains(name))
            headers.TryAddWithoutValidation(name, value);
    }

    private static bool IsSameSite(string host, string from) =>
        host.Equals(from, StringComparison.OrdinalIgnoreCase) || host.EndsWith("." + from, StringComparison.OrdinalIgnoreCase);
}
