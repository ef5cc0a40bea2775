using System.Globalization;
using System.Net;
using System.Net.Sockets;
using System.Text;
using System.Text.Json.Nodes;
using Praetor.Core.Codec;
using static Praetor.Api.Grpc.Xds.Messages;

namespace Praetor.Api.Grpc.Xds;

/// <summary>Addresses in the forms that Envoy takes.</summary>
internal static class Addresses
{
    private const int MaxPathLength = 107;

    /// <summary>Returns the usual spelling of an IP address; null for other texts, also for short forms such as <c>127.1</c>.</summary>
    public static string? Ip(string text) => !GoAddress.TryParse(text, out IPAddress? address) ? null
        : address.AddressFamily == AddressFamily.InterNetworkV6 ? new IPAddress(address.GetAddressBytes()).ToString()
        : address.ToString() == text ? text : null;

    /// <summary>Returns an address or a network as <c>address/length</c>; null if it is neither.</summary>
    public static string? Network(string text) => text.Contains('/', StringComparison.Ordinal)
        ? GoAddress.TryParseNetwork(text, out IPNetwork network) ? network.ToString() : null
        : Ip(text) is { } ip ? $"{ip}/{(ip.Contains(':', StringComparison.Ordinal) ? 128 : 32)}" : null;

    /// <summary>Translates a result of <see cref="Network"/>.</summary>
    public static JsonObject Range(string network)
    {
        string[] parts = network.Split('/');
        return Message(("addressPrefix", parts[0]), ("prefixLen", int.Parse(parts[1], CultureInfo.InvariantCulture)));
    }

    public static JsonObject Socket(string host, int port) =>
        Message(("socketAddress", Message(("address", Ip(host) ?? host), ("portValue", port))));

    /// <summary>Returns the further addresses of a listener or an endpoint; null if there is no second one.</summary>
    public static JsonArray? Additional(string host, int port) =>
        host.Length == 0 ? null : Repeated(Message(("address", Socket(host, port))));

    public static bool IsPath(string path) => Encoding.UTF8.GetByteCount(path) is > 0 and <= MaxPathLength;

    /// <summary>An abstract socket has no file, and Envoy refuses a mode for it.</summary>
    public static JsonObject Pipe(string path, int mode = 0) =>
        Message(("pipe", Message(("path", path), ("mode", path.StartsWith('@') ? null : Positive(mode)))));
}
