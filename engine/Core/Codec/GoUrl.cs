using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using System.Text;

namespace Praetor.Core.Codec;

/// <summary>
/// A URL with the semantics of Go's net/url, so that a request uses exactly the configured URL. <see cref="Uri"/> would resolve dot
/// segments, decode escapes, and refuse an IPv4 address in brackets. Immutable.
/// </summary>
public sealed partial record GoUrl
{
    private GoUrl()
    {
    }

    /// <summary>Scheme in lower case; empty for a relative reference.</summary>
    public string Scheme { get; private init; } = "";

    /// <summary>Decoded user name. Optional.</summary>
    public string? User { get; private init; }

    /// <summary>Decoded password. Optional.</summary>
    public string? Password { get; private init; }

    /// <summary>Host and port as written: "[127.0.0.1]:80". Empty if the URL has none.</summary>
    public string Host { get; private init; } = "";

    /// <summary>
    /// The encoded path. Escapes stay as written, unless a character lacks a necessary one; then the whole path is encoded again.
    /// </summary>
    public string Path { get; private init; } = "";

    /// <summary>The text after the question mark, as written. Optional.</summary>
    public string? Query { get; private init; }

    /// <summary>The text after the scheme if it is not a path: "8080/health" in "localhost:8080/health".</summary>
    private string Opaque { get; init; } = "";

    private string Fragment { get; init; } = "";

    private bool HasAuthority { get; init; }

    /// <summary>The host without port and brackets.</summary>
    public string HostName => SplitHost().Name;

    /// <summary>The port number as text; empty if missing.</summary>
    public string Port => SplitHost().Port;

    /// <summary>The URL for error messages, without the password.</summary>
    public override string ToString()
    {
        var user = User is null ? "" : Password is null ? $"{Encode(Encoding.UTF8.GetBytes(User), s_plainInUser.Contains)}@" : $"{User}:***@";
        var start = Scheme.Length > 0 ? $"{Scheme}:" : "";
        var authority = HasAuthority ? $"//{user}{Host}" : "";
        return string.Concat(start, Opaque.Length > 0 ? Opaque : authority + Path, Query is null ? "" : $"?{Query}", Fragment.Length > 0 ? $"#{Fragment}" : "");
    }

    /// <summary>The URL for a Referer header.</summary>
    public GoUrl WithoutUser() => this with { User = null, Password = null, Fragment = "" };

    /// <summary>
    /// Converts to a <see cref="Uri"/> for .NET's HTTP client, which sends path and query unchanged. False if the host is impossible. Omits
    /// user and fragment. Without a host it is this machine.
    /// </summary>
    public bool TryToUri([NotNullWhen(true)] out Uri? uri)
    {
        var (name, port) = SplitHost();
        var host = name.Length == 0 ? "localhost" : name.Contains(':', StringComparison.Ordinal) ? $"[{name}]" : name;
        var target = (Path.StartsWith('/') ? "" : "/") + Path + (Query is null ? "" : $"?{Encode(Encoding.UTF8.GetBytes(Query), char.IsAscii)}");
        return Uri.TryCreate($"{Scheme}://{host}{(port.Length > 0 ? ":" : "")}{port}{target}", new UriCreationOptions { DangerousDisablePathAndQueryCanonicalization = true }, out uri);
    }

    /// <summary>
    /// Resolves a reference, such as a Location header, relative to this URL. Only this step resolves dot segments (RFC 3986, 5.2).
    /// </summary>
    public bool TryResolve(string reference, [NotNullWhen(true)] out GoUrl? target, out string error)
    {
        if (!TryParse(reference, out target, out error))
            return false;
        if (target.Scheme.Length > 0 || target.HasAuthority)
            target = target with { Scheme = target.Scheme.Length > 0 ? target.Scheme : Scheme, Path = WithoutDots(target.Path) };
        else if (target.Path.Length == 0)
            target = this with { Query = target.Query ?? Query, Fragment = target.Fragment };
        else
            target = this with { Path = WithoutDots(target.Path[0] == '/' ? target.Path : Path[..(Path.LastIndexOf('/') + 1)] + target.Path), Query = target.Query, Fragment = target.Fragment };
        return true;
    }

    /// <summary>Resolves the dot segments of a path (RFC 3986 5.2.4).</summary>
    public static string WithoutDots(string path)
    {
        var kept = new List<string>();
        var segments = path.Split('/');
        for (var at = path.StartsWith('/') ? 1 : 0; at < segments.Length; at++)
        {
            var isLast = at == segments.Length - 1;
            if (segments[at] is not ("." or ".."))
            {
                kept.Add(segments[at]);
                continue;
            }

            if (segments[at] == ".." && kept.Count > 0)
                kept.RemoveAt(kept.Count - 1);
            if (isLast)
                kept.Add("");
        }

        return path.Length == 0 ? "" : "/" + string.Join('/', kept);
    }

    private (string Name, string Port) SplitHost()
    {
        var colon = Host.LastIndexOf(':');
        var hasPort = colon >= 0 && IsPort(Host.AsSpan(colon));
        var name = hasPort ? Host[..colon] : Host;
        return (name.StartsWith('[') && name.EndsWith(']') ? name[1..^1] : name, hasPort ? Host[(colon + 1)..] : "");
    }

    /// <summary>True for an empty text, or a colon and digits.</summary>
    private static bool IsPort(ReadOnlySpan<char> text) => text.IsEmpty || (text[0] == ':' && !text[1..].ContainsAnyExceptInRange('0', '9'));

    /// <summary>Escapes all bytes that are not plain as %XX.</summary>
    internal static string Encode(ReadOnlySpan<byte> bytes, Func<char, bool> isPlain)
    {
        var encoded = new StringBuilder(bytes.Length + 16);
        foreach (var each in bytes)
        {
            if (isPlain((char)each))
                encoded.Append((char)each);
            else
                encoded.Append(CultureInfo.InvariantCulture, $"%{each:X2}");
        }

        return encoded.ToString();
    }
}
