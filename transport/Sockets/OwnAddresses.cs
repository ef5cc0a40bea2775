using System.Net;
using System.Net.Sockets;
using Praetor.Core;

namespace Praetor.Transport.Sockets;

/// <summary>Asks the kernel which addresses this machine has.</summary>
public static class OwnAddresses
{
    private const int Discard = 9;

    /// <summary>Returns 127.0.0.1, or ::1 on a machine that has only that.</summary>
    public static string Loopback() => Reaches(IPAddress.Loopback) || !Reaches(IPAddress.IPv6Loopback) ? Hosts.Loopback4 : Hosts.Loopback6;

    /// <summary>
    /// True if the machine has an address; null if the kernel cannot be asked. A list of all interfaces costs far more. With
    /// ip_nonlocal_bind any address can be bound, so a route from it is asked for, too. No packet is sent.
    /// </summary>
    public static bool? Has(IPAddress address)
    {
        try
        {
            using Socket socket = BoundSocket.Open(new IPEndPoint(address, 0), SocketType.Dgram);
            socket.Connect(address, Discard);
            return true;
        }
        catch (SocketException refused)
        {
            return refused.SocketErrorCode is SocketError.AddressNotAvailable or SocketError.NetworkUnreachable ? false : null;
        }
    }

    /// <summary>Linux without any IPv4 address lets a socket bind to each one, so the route is asked for. No packet is sent.</summary>
    private static bool Reaches(IPAddress address)
    {
        try
        {
            using var socket = new Socket(address.AddressFamily, SocketType.Dgram, ProtocolType.Udp);
            socket.Connect(address, Discard);
            return true;
        }
        catch (SocketException)
        {
            return false;
        }
    }
}
