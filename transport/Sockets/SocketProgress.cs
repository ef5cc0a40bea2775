using System.Net.Sockets;
using System.Runtime.InteropServices;

namespace Praetor.Transport.Sockets;

/// <summary>
/// Tells whether a client reads. Completed writes show that too late: the kernel buffers megabytes, and accepts more only after a third of
/// them has left. No state.
/// </summary>
public static class SocketProgress
{
    // Values from Linux: TCP_INFO, and the place of tcpi_bytes_acked in struct tcp_info.
    private const int TcpLevel = 6;
    private const int TcpInfo = 11;
    private const int AcknowledgedAt = 120;

    /// <summary>Returns the bytes that the client's machine has accepted so far; null if the system does not tell.</summary>
    public static long? AcknowledgedBytes(Socket? socket)
    {
        if (!OperatingSystem.IsLinux() || socket is not { ProtocolType: ProtocolType.Tcp })
            return null;
        Span<byte> info = stackalloc byte[AcknowledgedAt + sizeof(long)];
        try
        {
            return socket.GetRawSocketOption(TcpLevel, TcpInfo, info) == info.Length
                ? MemoryMarshal.Read<long>(info[AcknowledgedAt..])
                : null;
        }
        catch (Exception closed) when (closed is SocketException or ObjectDisposedException)
        {
            return null;
        }
    }
}
