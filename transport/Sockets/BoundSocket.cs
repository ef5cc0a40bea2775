using System.Net;
using System.Net.Sockets;
using Praetor.Core.Ports;

namespace Praetor.Transport.Sockets;

/// <summary>
/// Binds all sockets of the product, and decides what a wildcard means. As in Go, <c>0.0.0.0</c> and <c>::</c> each take both families.
/// On a machine without IPv6 they take IPv4.
/// </summary>
public sealed class BoundSocket : Socket
{
    private readonly IPAddress? _given;

    private BoundSocket(EndPoint place, SocketType type, IPAddress? given)
        : base(place.AddressFamily, type, given is null ? default : type == SocketType.Stream ? ProtocolType.Tcp : ProtocolType.Udp) =>
        _given = given;

    /// <summary>True for <c>0.0.0.0</c> and <c>::</c>.</summary>
    public static bool IsWildcard(IPAddress? address) => IPAddress.Any.Equals(address) || IPAddress.IPv6Any.Equals(address);

    /// <summary>Creates a socket and binds it.</summary>
    /// <param name="place">An <see cref="IPEndPoint"/> or a <see cref="UnixDomainSocketEndPoint"/>.</param>
    /// <param name="type">Stream or datagrams.</param>
    /// <param name="prepare">Sets options before the bind. Optional.</param>
    /// <param name="isLikeEnvoy">True if <c>0.0.0.0</c> takes only IPv4, as it does in the plan of a proxy.</param>
    /// <exception cref="SocketException">The address is in use or cannot be bound.</exception>
    public static Socket Open(EndPoint place, SocketType type, Action<Socket>? prepare = null, bool isLikeEnvoy = false)
    {
        if (place is not IPEndPoint { Address: var given, Port: var port })
            return Create(place, type, prepare, null);
        if (!IsWildcard(given))
            return Create(Plain(place)!, type, prepare, given);
        bool isIPv4 = given.AddressFamily == AddressFamily.InterNetwork;
        try
        {
            if (OSSupportsIPv6 && !(isIPv4 && isLikeEnvoy))
                return Create(new IPEndPoint(IPAddress.IPv6Any, port), type, prepare, given);
        }
        catch (SocketException) when (isIPv4)
        {
            // Another program has the port on an IPv6 address, or this process may not use IPv6.
        }

        return Create(new IPEndPoint(IPAddress.Any, port), type, prepare, given);
    }

    /// <summary>Returns the address of a socket as it was given to <see cref="Open"/>, with the actual port.</summary>
    public static EndPoint PlaceOf(Socket socket) => socket is BoundSocket { _given: { } given, LocalEndPoint: IPEndPoint bound }
        ? new IPEndPoint(given, bound.Port)
        : socket.LocalEndPoint!;

    /// <summary>A socket of both families shows IPv4 peers as <c>::ffff:a.b.c.d</c>. This undoes that. Null for a Unix socket.</summary>
    public static IPEndPoint? Plain(EndPoint? peer) =>
        peer is IPEndPoint { Address.IsIPv4MappedToIPv6: true } mapped ? new(mapped.Address.MapToIPv4(), mapped.Port) : peer as IPEndPoint;

    /// <summary>Returns the address of the peer, as <see cref="Plain"/> does.</summary>
    public static IPEndPoint? PeerOf(Socket connection) => Plain(connection.RemoteEndPoint);

#pragma warning disable RS0030 // This class replaces the banned members.
    /// <summary>Lets an outgoing connection come from an address.</summary>
    public static void SetSource(Socket outgoing, IPAddress source) => outgoing.Bind(new IPEndPoint(source, 0));

    /// <summary>The same for many TCP connections. On Linux the connect then chooses the port, which other targets may share.</summary>
    public static void SetSharedSource(Socket outgoing, IPAddress? source)
    {
        // IP_BIND_ADDRESS_NO_PORT, for sockets of both families.
        const int NoPort = 24;
        if (source is null)
            return;
        if (OperatingSystem.IsLinux())
            outgoing.SetRawSocketOption((int)SocketOptionLevel.IP, NoPort, BitConverter.GetBytes(1));
        SetSource(outgoing, source);
    }

    private static BoundSocket Create(EndPoint place, SocketType type, Action<Socket>? prepare, IPAddress? given)
    {
        var socket = new BoundSocket(place, type, given);
        try
        {
            if (place is IPEndPoint { Address: var address } && address.Equals(IPAddress.IPv6Any))
                socket.DualMode = true;
            UnsentBytes.Limit(socket);
            prepare?.Invoke(socket);
            socket.Bind(place);
            return socket;
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }
#pragma warning restore RS0030
}
