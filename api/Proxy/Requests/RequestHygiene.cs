using System.Globalization;
using System.Text;
using Praetor.Api.Proxy.Messages;
using Praetor.Core.Codec;
using Praetor.Core.Mesh.Entries;
using Praetor.Transport.Http1;

namespace Praetor.Api.Proxy.Requests;

/// <summary>Gives a request from the mesh one spelling, so that intentions and the service see the same path (dataplane 12.2).</summary>
/// <param name="settings">Null for the defaults.</param>
internal sealed class RequestHygiene(RequestNormalization? settings)
{
    private const string Reject = "REJECT_REQUEST";
    private const string Redirect = "UNESCAPE_AND_REDIRECT";

    /// <summary>Returns the answer to a request that no entrance forwards; otherwise null.</summary>
    /// <remarks>An offer of any upgrade but WebSocket is dropped (RFC 9110 7.8): intentions could not see into that protocol.</remarks>
    public static Answer? Check(RequestHead request, bool hasBody)
    {
        if (request.Upgrade?.Equals("websocket", StringComparison.OrdinalIgnoreCase) == false)
            request.Upgrade = null;
        if (request.Method == "CONNECT" || (request.Upgrade is not null && hasBody))
            return Answer.UpgradeRefused;
        // Intentions compare methods exactly, but some servers take "delete" for "DELETE".
        bool isMethod = HttpSyntax.IsToken(request.Method) && !request.Method.AsSpan().ContainsAnyInRange('a', 'z');
        return isMethod && HttpSyntax.IsTarget(request.Target) && HttpSyntax.IsHost(request.Host ?? "") ? null : Answer.Malformed(400);
    }

    /// <summary>Changes the request. Returns an answer if it is refused or redirected.</summary>
    public Answer? Apply(RequestHead request)
    {
        for (int at = request.Headers.All.Length - 1; at >= 0 && settings?.HeadersWithUnderscoresAction is Reject or "DROP_HEADER"; at--)
        {
            if (!request.Headers.All[at].Name.Contains('_', StringComparison.Ordinal))
                continue;
            if (settings.HeadersWithUnderscoresAction == Reject)
                return Answer.Malformed(400);
            request.Headers.RemoveAt(at);
        }

        ReadOnlySpan<char> path = request.Path;
        return path.ContainsAny('%', '\\') || path.Contains("/.", StringComparison.Ordinal) || path.Contains("//", StringComparison.Ordinal) ? CleanPath(request) : null;
    }

    private Answer? CleanPath(RequestHead request)
    {
        string path = request.Path.ToString();
        string unescaped = path.Replace("%2F", "/", StringComparison.OrdinalIgnoreCase).Replace("%5C", "\\", StringComparison.OrdinalIgnoreCase);
        string? action = unescaped == path ? null : settings?.PathWithEscapedSlashesAction;
        if (action == Reject)
            return Answer.Malformed(400);
        if (action is Redirect or "UNESCAPE_AND_FORWARD")
            path = unescaped;
        if (settings?.InsecureDisablePathNormalization != true)
            path = WithoutDots(Decoded(path));
        while (settings?.MergeSlashes == true && path.Contains("//", StringComparison.Ordinal))
            path = path.Replace("//", "/", StringComparison.Ordinal);
        request.Target = string.Concat(path, request.Query);
        // A location that begins with two slashes would name another host.
        return action == Redirect ? new Answer(307, "", null, "path_normalization_failed", new("location", "/" + request.Target.TrimStart('/', '\\'))) : null;
    }

    /// <summary>Decodes unreserved characters. A stray percent sign is encoded, or it could form a new escape with decoded digits.</summary>
    private static string Decoded(string path)
    {
        var decoded = new StringBuilder(path.Length);
        for (int at = 0; at < path.Length; at++)
        {
            if (path[at] != '%')
            {
                decoded.Append(path[at] == '\\' ? '/' : path[at]);
            }
            else if (at + 2 < path.Length && byte.TryParse(path.AsSpan(at + 1, 2), NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out byte code))
            {
                _ = char.IsAsciiLetterOrDigit((char)code) || (char)code is '-' or '.' or '_' or '~' ? decoded.Append((char)code) : decoded.Append(path, at, 3);
                at += 2;
            }
            else
            {
                decoded.Append("%25");
            }
        }

        return decoded.ToString();
    }

    /// <summary>RFC 3986, 5.2.4. Servlet containers also take <c>..;a</c> for a dot segment, and so does Envoy 1.40.</summary>
    private static string WithoutDots(string path) => GoUrl.WithoutDots("/" + string.Join('/', Array.ConvertAll(
        path[1..].Split('/'), static segment => segment.Split(';', 2)[0] is ("." or "..") and var dots ? dots : segment)));
}
