using System.Net.Sockets;
using System.Runtime.InteropServices;

namespace Praetor.Transport.Sockets;

/// <summary>
/// Tells whether sent bytes arrive. Completed writes show that too late: the kernel buffers megabytes, and accepts more only after a third
/// of them has left. No state.
/// </summary>
public static class SocketProgress
{
    // Values from Linux: TCP_INFO, and the places of tcpi_retransmits, tcpi_bytes_acked and tcpi_notsent_bytes in struct tcp_info.
    private const int TcpLevel = 6;
    private const int TcpInfo = 11;
    private const int RetransmitsAt = 2;
    private const int AcknowledgedAt = 120;
    private const int UnsentAt = 144;

    /// <summary>Returns the bytes that the client's machine has accepted so far; null if the system does not tell.</summary>
    public static long? AcknowledgedBytes(Socket? socket)
    {
        Span<byte> info = stackalloc byte[AcknowledgedAt + sizeof(long)];
        return TryReadInfo(socket, info) ? MemoryMarshal.Read<long>(info[AcknowledgedAt..]) : null;
    }

    /// <summary>Returns how often TCP has timed out on the oldest bytes that are on their way; 0 if the system does not tell.</summary>
    public static int Retransmits(Socket? socket)
    {
        Span<byte> info = stackalloc byte[RetransmitsAt + 1];
        return TryReadInfo(socket, info) ? info[RetransmitsAt] : 0;
    }

    /// <summary>True if the kernel holds bytes that the link or the receiver has no room for yet; false if it does not tell.</summary>
    public static bool HasUnsentBytes(Socket? socket)
    {
        Span<byte> info = stackalloc byte[UnsentAt + sizeof(uint)];
        return TryReadInfo(socket, info) && MemoryMarshal.Read<uint>(info[UnsentAt..]) > 0;
    }

    private static bool TryReadInfo(Socket? socket, Span<byte> info)
    {
        if (!OperatingSystem.IsLinux() || socket is not { ProtocolType: ProtocolType.Tcp })
            return false;
        try
        {
            return socket.GetRawSocketOption(TcpLevel, TcpInfo, info) == info.Length;
        }
        catch (Exception closed) when (closed is SocketException or ObjectDisposedException)
        {
            return false;
        }
    }
}
