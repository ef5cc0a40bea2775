using System.Buffers.Binary;
using System.Net;
using System.Net.Sockets;
using Praetor.Transport.Sockets;

namespace Praetor.Api.Proxy.Links;

/// <summary>What only the kernel knows about a connection.</summary>
internal static class SocketFacts
{
    // Linux: SO_ORIGINAL_DST.
    private const int OriginalDestinationOption = 80;

    /// <summary>Returns the address that the client has dialed (dataplane 12.12). Null if the connection was not redirected.</summary>
    public static IPEndPoint? OriginalDestination(Socket socket)
    {
        if (!OperatingSystem.IsLinux() || BoundSocket.Plain(socket.LocalEndPoint) is not { } local)
            return null;
        bool isV4 = local.AddressFamily == AddressFamily.InterNetwork;
        // sockaddr_in: family 2, port 2, address 4. sockaddr_in6: family 2, port 2, flow 4, address 16, scope 4.
        Span<byte> found = stackalloc byte[28];
        try
        {
            socket.GetRawSocketOption((int)(isV4 ? SocketOptionLevel.IP : SocketOptionLevel.IPv6), OriginalDestinationOption, found);
        }
        catch (SocketException)
        {
            return null;
        }

        var original = new IPEndPoint(new IPAddress(isV4 ? found[4..8] : found[8..24]), BinaryPrimitives.ReadUInt16BigEndian(found[2..]));
        return original.Equals(local) ? null : original;
    }
}
