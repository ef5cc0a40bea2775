using System.Globalization;
using System.Net;
using Praetor.Core.Codec;

namespace Praetor.Runtime.Gossip;

/// <summary>Resolves a host name to its addresses.</summary>
/// <exception cref="IOException">The name has no address.</exception>
public delegate Task<IReadOnlyList<IPAddress>> HostResolver(string host, CancellationToken cancellation);

/// <summary>
/// Parses addresses for joining: <c>host</c>, <c>host:port</c>, <c>[v6]:port</c>, <c>name/host:port</c> (gossip-raft 3.2).
/// </summary>
public static class SeedAddress
{
    /// <summary>Returns all end points of an address.</summary>
    /// <exception cref="FormatException">The address is malformed.</exception>
    /// <exception cref="IOException">The name cannot be resolved.</exception>
    public static async Task<IReadOnlyList<IPEndPoint>> ResolveAsync(string text, int defaultPort, HostResolver resolve, CancellationToken cancellation)
    {
        (string host, int port) = Split(text, defaultPort);
        if (GoAddress.TryParse(host, out IPAddress? address))
            return [new IPEndPoint(address, port)];
        if (GoAddress.Ambiguity(host) is { } reason)
            throw new FormatException(reason);
        return [.. (await resolve(host, cancellation).ConfigureAwait(false)).Select(each => new IPEndPoint(each, port))];
    }

    /// <summary>Splits an address into host and port.</summary>
    /// <exception cref="FormatException">The address is malformed.</exception>
    public static (string Host, int Port) Split(string text, int defaultPort)
    {
        string rest = text[(text.IndexOf('/', StringComparison.Ordinal) + 1)..].Trim();
        if (rest.Length == 0)
            throw new FormatException($"'{text}' is no address");
        if (rest[0] == '[')
        {
            int end = rest.IndexOf(']', StringComparison.Ordinal);
            if (end < 0)
                throw new FormatException($"'{text}' is no address: missing ']'");
            return (rest[1..end], rest.Length == end + 1 ? defaultPort : Port(text, rest[(end + 1)..].TrimStart(':')));
        }

        int colon = rest.IndexOf(':', StringComparison.Ordinal);
        // Several colons without brackets are an IPv6 address without a port.
        if (colon < 0 || rest.IndexOf(':', colon + 1) >= 0)
            return (rest, defaultPort);
        return (rest[..colon], Port(text, rest[(colon + 1)..]));
    }

    private static int Port(string text, string port) =>
        ushort.TryParse(port, NumberStyles.None, CultureInfo.InvariantCulture, out ushort number) && number > 0 ? number : throw new FormatException($"'{text}' is no address: bad port '{port}'");
}
