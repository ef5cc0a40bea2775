using System.Net;
using System.Net.Sockets;
using Praetor.Transport.Sockets;

namespace Praetor.Api.Dns.Sockets;

/// <summary>Creates the UDP and the TCP socket of an address.</summary>
internal static class BoundSockets
{
    /// <summary>Binds all addresses, or none on an error.</summary>
    /// <exception cref="SocketException">An address cannot be bound.</exception>
    public static List<(Socket Udp, Socket Tcp)> Bind(IReadOnlyList<IPEndPoint> addresses)
    {
        List<(Socket Udp, Socket Tcp)> sockets = [];
        try
        {
            foreach (IPEndPoint address in addresses)
                sockets.Add(Bind(address));
            return sockets;
        }
        catch
        {
            foreach ((Socket udp, Socket tcp) in sockets)
            {
                udp.Dispose();
                tcp.Dispose();
            }

            throw;
        }
    }

    /// <summary>Binds UDP and TCP to the same port.</summary>
    public static (Socket Udp, Socket Tcp) Bind(IPEndPoint address)
    {
        for (int attempt = 1; ; attempt++)
        {
            Socket tcp = BoundSocket.Open(address, SocketType.Stream);
            try
            {
                tcp.Listen(SocketPolicy.Backlog);
                Socket udp = BoundSocket.Open(BoundSocket.PlaceOf(tcp), SocketType.Dgram,
                    static udp => udp.ReceiveBufferSize = udp.SendBufferSize = SocketPolicy.UdpBufferBytes);
                return (udp, tcp);
            }
            catch (SocketException e)
            {
                tcp.Dispose();
                bool portWasTaken = address.Port == 0 && e.SocketErrorCode == SocketError.AddressAlreadyInUse;
                if (!portWasTaken || attempt >= SocketPolicy.MaxPortAttempts)
                    throw;
            }
        }
    }

    /// <summary>Wakes a blocked receive. A UDP socket without a peer also reports "not connected", which is ignored.</summary>
    public static void Wake(Socket socket)
    {
        try
        {
            socket.Shutdown(SocketShutdown.Both);
        }
        catch (SocketException)
        {
            // Linux wakes the readers anyway. On other systems, closing the socket does.
        }
        if (!OperatingSystem.IsLinux())
            socket.Dispose();
    }
}
