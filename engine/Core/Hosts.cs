using System.Globalization;
using System.Net;
using System.Net.Sockets;
using Praetor.Core.Codec;

namespace Praetor.Core;

/// <summary>Hosts as text: IP addresses of both families, and names.</summary>
public static class Hosts
{
    /// <summary>The loopback address of IPv4.</summary>
    public const string Loopback4 = "127.0.0.1";

    /// <summary>The loopback address of IPv6.</summary>
    public const string Loopback6 = "::1";

    /// <summary>All IPv4 addresses of a machine.</summary>
    public const string Any4 = "0.0.0.0";

    /// <summary>All IPv6 addresses of a machine.</summary>
    public const string Any6 = "::";

    /// <summary>True for an IPv6 address that is not an IPv4 address in another form.</summary>
    public static bool IsIPv6(string? host) => host?.Contains(':', StringComparison.Ordinal) == true
        && GoAddress.TryParse(host, out IPAddress? ip) && ip is { AddressFamily: AddressFamily.InterNetworkV6, IsIPv4MappedToIPv6: false };

    /// <summary>Returns a host as it stands in a URL or before a port.</summary>
    public static string Bracketed(string host) => host.Contains(':', StringComparison.Ordinal) ? $"[{host}]" : host;

    /// <summary>Returns <c>host:port</c>, or <c>[host]:port</c> for IPv6.</summary>
    public static string WithPort(string host, long port) => $"{Bracketed(host)}:{port.ToString(CultureInfo.InvariantCulture)}";
}
