using System.Globalization;
using System.Net;
using System.Text.Json.Nodes;
using Praetor.Api.Config;
using Praetor.Api.Grpc.Xds;
using Praetor.Core.Codec;
using static Praetor.Api.Grpc.Xds.Messages;

namespace Praetor.Api.Grpc.Bootstrap;

/// <summary>The addresses of a bootstrap. Envoy resolves no name in them, so they are IP addresses or sockets.</summary>
internal static class BootstrapAddresses
{
    /// <summary>Splits <c>host:port</c> or <c>[host]:port</c>. The port may be 0.</summary>
    public static bool TrySplit(string text, out string host, out ushort port)
    {
        int colon = text.LastIndexOf(':');
        string before = text[..Math.Max(0, colon)];
        host = before is ['[', .. string inner, ']'] ? inner : before;
        return ushort.TryParse(text.AsSpan(colon + 1), NumberStyles.None, CultureInfo.InvariantCulture, out port)
            && host.Length > 0 && (before[0] == '[' || !host.Contains(':', StringComparison.Ordinal));
    }

    /// <summary>Reads <c>ip:port</c>; null for anything else.</summary>
    public static IPEndPoint? Parse(string text) => TrySplit(text, out string host, out ushort port) ? Of(host, port) : null;

    /// <summary>Null unless these are an IP address and a port.</summary>
    public static IPEndPoint? Of(string ip, long port) =>
        port is > 0 and <= ushort.MaxValue && Addresses.Ip(ip) is { } usual ? new IPEndPoint(GoAddress.Parse(usual), (int)port) : null;

    /// <summary>The address at which a listener is reached from its own host.</summary>
    public static IPAddress Reachable(IPAddress bound) =>
        bound.Equals(IPAddress.Any) ? IPAddress.Loopback : bound.Equals(IPAddress.IPv6Any) ? IPAddress.IPv6Loopback : bound;

    public static JsonObject Socket(IPEndPoint address) =>
        Message(("socket_address", Message(("address", address.Address.ToString()), ("port_value", address.Port))));

    public static JsonObject SocketOrPipe(ListenAddress address) => address.EndPoint is { } endPoint ? Socket(endPoint)
        : Addresses.IsPath(address.SocketPath!) ? Addresses.Pipe(address.SocketPath!)
        : throw new FormatException("the path of a socket must have 1 to 107 bytes");
}
