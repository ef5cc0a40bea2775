using System.Net;
using System.Net.Sockets;
using Praetor.Core.Codec;

namespace Praetor.Runtime.Outbound;

#pragma warning disable RS0030 // The one place that gives host names to .NET.

/// <summary>Gives hosts to the resolver of the system, except those that it would misread (<see cref="GoAddress.Ambiguity"/>).</summary>
public static class SystemResolver
{
    /// <summary>Returns the addresses of a host.</summary>
    /// <exception cref="SocketException">It has none.</exception>
    public static Task<IPAddress[]> ResolveAsync(string host, CancellationToken cancellation) =>
        Dns.GetHostAddressesAsync(Checked(host), cancellation);

    /// <summary>Returns what a socket connects to. A name is resolved at each connection.</summary>
    /// <exception cref="SocketException">The host would be misread.</exception>
    public static EndPoint EndPointOf(string host, int port) =>
        GoAddress.TryParse(host, out IPAddress? address) ? new IPEndPoint(address, port) : new DnsEndPoint(Checked(host), port);

    private static string Checked(string host) =>
        GoAddress.Ambiguity(host) is { } reason ? throw new SocketException((int)SocketError.HostNotFound, reason) : host;
}
