using System.Globalization;
using System.Net.Sockets;
using Praetor.Runtime.Outbound;

namespace Praetor.Api.Integrations.Statsd;

/// <summary>Opens the socket to a daemon.</summary>
internal static class StatsdConnection
{
    private const string UnixPrefix = "unix://";

    /// <summary>Connects; of UDP that only fixes the far side.</summary>
    /// <exception cref="SocketException">Unknown host, or nobody listens.</exception>
    /// <exception cref="FormatException">The address is not host:port.</exception>
    public static async Task<Socket> OpenAsync(StatsdOptions sink, CancellationToken cancellation)
    {
        if (UnixTarget(sink) is { } path)
            return await OpenAsync(path, cancellation).ConfigureAwait(false);
        (string host, int port) = Split(sink.Address);
        SocketType type = sink.Dialect == StatsdDialect.Statsite ? SocketType.Stream : SocketType.Dgram;
        return await SystemResolver.ConnectAsync(host, port, type, cancellation).ConfigureAwait(false);
    }

    /// <summary>Throws as <see cref="OpenAsync(StatsdOptions, CancellationToken)"/> does for an address that can never work.</summary>
    public static void Check(StatsdOptions sink)
    {
        if (UnixTarget(sink) is null)
            _ = SystemResolver.AddressOf(Split(sink.Address).Host);
    }

    private static async Task<Socket> OpenAsync(UnixDomainSocketEndPoint path, CancellationToken cancellation)
    {
        var socket = new Socket(AddressFamily.Unix, SocketType.Dgram, ProtocolType.Unspecified);
        try
        {
            await socket.ConnectAsync(path, cancellation).ConfigureAwait(false);
            return socket;
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }

    private static UnixDomainSocketEndPoint? UnixTarget(StatsdOptions sink) =>
        sink.Dialect == StatsdDialect.Dogstatsd && sink.Address.StartsWith(UnixPrefix, StringComparison.Ordinal)
            ? new UnixDomainSocketEndPoint(sink.Address[UnixPrefix.Length..])
            : null;

    private static (string Host, int Port) Split(string address)
    {
        int colon = address.LastIndexOf(':');
        if (colon < 0 || !ushort.TryParse(address.AsSpan(colon + 1), NumberStyles.None, CultureInfo.InvariantCulture, out ushort port))
            throw new FormatException($"{address} is not host:port");
        string host = address[..colon].Trim('[', ']');
        return (host.Length == 0 ? "localhost" : host, port);
    }
}
