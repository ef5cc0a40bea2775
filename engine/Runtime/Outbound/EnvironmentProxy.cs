using System.Globalization;
using System.Net;
using Praetor.Core.Codec;

namespace Praetor.Runtime.Outbound;

/// <summary>
/// Decides which proxy a request takes, from HTTP_PROXY, HTTPS_PROXY and NO_PROXY as Go reads them. Each may be written in lower case;
/// upper case wins. ALL_PROXY and the settings of Windows do not count. A request to loopback never takes a proxy.
/// </summary>
public sealed class EnvironmentProxy : IWebProxy, ICredentials
{
    internal const string Socks4 = "socks4";

    private readonly Server? _http;
    private readonly Server? _https;
    private readonly Exemption[] _exemptions;

    /// <summary>Reads the variables once. What cannot be parsed is ignored.</summary>
    public EnvironmentProxy(Func<string, string?> environment)
    {
        string Read(string name) => environment(name) is { Length: > 0 } upper ? upper : environment(name.ToLowerInvariant()) ?? "";
        _http = Server.Parse(Read("HTTP_PROXY").Trim());
        _https = Server.Parse(Read("HTTPS_PROXY").Trim());
        string[] entries = Read("NO_PROXY").Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries);
        _exemptions = Array.ConvertAll(entries, Exemption.Parse);
    }

    /// <summary>The proxies of this process.</summary>
    public static EnvironmentProxy OfProcess { get; } = new(Environment.GetEnvironmentVariable);

    /// <summary>True if a proxy speaks SOCKS 4.</summary>
    internal bool HasSocks4 => _http?.Url.Scheme == Socks4 || _https?.Url.Scheme == Socks4;

    /// <inheritdoc/>
    public ICredentials? Credentials
    {
        get => _http?.Login is null && _https?.Login is null ? null : this;
        set => throw new NotSupportedException("The credentials are part of the variables.");
    }

    /// <inheritdoc/>
    public Uri? GetProxy(Uri destination) =>
        (destination.Scheme == Uri.UriSchemeHttps ? _https : _http) is { } server && !IsExempt(destination) ? server.Url : null;

    /// <inheritdoc/>
    public bool IsBypassed(Uri host) => GetProxy(host) is null;

    /// <inheritdoc/>
    public NetworkCredential? GetCredential(Uri uri, string authType) =>
        (_https?.Url == uri ? _https.Login : null) ?? (_http?.Url == uri ? _http.Login : null);

    private bool IsExempt(Uri destination)
    {
        string host = destination.IdnHost;
        IPAddress? address = GoAddress.ParsePlain(host.Split('%')[0]);
        return host == "localhost" || (address is not null && IPAddress.IsLoopback(address))
            || Array.Exists(_exemptions, exemption => exemption.Covers(host, address, destination.Port));
    }

    /// <summary>A proxy. Its URL appears in error messages, so the password is kept apart.</summary>
    private sealed record Server(Uri Url, NetworkCredential? Login)
    {
        public static Server? Parse(string text)
        {
            string[] parts = text.Split("://", 2);
            string scheme = parts.Length == 1 ? "http" : parts[0].ToLowerInvariant().Replace("5h", "5", StringComparison.Ordinal);
            int at = parts[^1].LastIndexOf('@');
            string place = parts[^1][(at + 1)..].Split('/')[0];
            if (scheme is not ("http" or "https" or Socks4 or "socks4a" or "socks5") || GoAddress.Ambiguity(place) is not null
                || !Uri.TryCreate($"{scheme}://{place}", UriKind.Absolute, out Uri? url) || url.Host.Length == 0)
                return null;
            if (url.Port < 0)
                url = new Uri($"{scheme}://{url.Host}:1080");
            if (at < 0)
                return new Server(url, null);
            string[] login = Array.ConvertAll(parts[^1][..at].Split(':', 2), Uri.UnescapeDataString);
            string[] user = login[0].Split('\\', 2);
            return new Server(url, new NetworkCredential(user[^1], login.Length > 1 ? login[1] : "", user.Length > 1 ? user[0] : null));
        }
    }

    /// <summary>An entry of NO_PROXY: <c>*</c>, a network, or an address or a domain with an optional port.</summary>
    private sealed record Exemption(string Host, string Port, IPNetwork? Network)
    {
        public static Exemption Parse(string entry)
        {
            if (GoAddress.TryParseNetwork(entry, out IPNetwork network))
                return new Exemption("", "", network);
            int colon = entry.LastIndexOf(':');
            bool hasPort = colon > 0 && (entry[colon - 1] == ']' || entry.IndexOf(':', StringComparison.Ordinal) == colon);
            string host = (hasPort ? entry[..colon] : entry).Trim('[', ']').ToLowerInvariant();
            string port = hasPort ? entry[(colon + 1)..] : "";
            if (GoAddress.ParsePlain(host) is { } address)
                return new Exemption("", port, new IPNetwork(address, address.GetAddressBytes().Length * 8));
            string domain = host.StartsWith("*.", StringComparison.Ordinal) ? host[1..] : host;
            if (!System.Text.Ascii.IsValid(domain) && Uri.TryCreate($"http://{domain.TrimStart('.')}", UriKind.Absolute, out Uri? url))
                domain = (domain[0] == '.' ? "." : "") + url.IdnHost;
            return new Exemption(domain, port, null);
        }

        public bool Covers(string host, IPAddress? address, int port)
        {
            if (Port.Length > 0 && Port != port.ToString(CultureInfo.InvariantCulture))
                return false;
            if (Network is { } network)
                return address is not null && network.Contains(address);
            // A leading dot leaves out the domain itself.
            string suffix = Host.StartsWith('.') ? Host : $".{Host}";
            return Host == "*" || (address is null && Host.Length > 0 && (host == Host || host.EndsWith(suffix, StringComparison.Ordinal)));
        }
    }
}
