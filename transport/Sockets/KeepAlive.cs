using System.Net.Sockets;
using System.Runtime.InteropServices;

namespace Praetor.Transport.Sockets;

/// <summary>Makes TCP probe an idle connection. No state.</summary>
public static class KeepAlive
{
    /// <summary>
    /// Ends an idle connection to an unreachable host within half a minute, and one whose bytes stay unacknowledged for the given time.
    /// Otherwise TCP resends ever more rarely after a partition, and may stay silent for a minute after the network has recovered.
    /// </summary>
    internal static void SetBetweenNodes(Socket socket, TimeSpan unacknowledged)
    {
        // Values from Linux, netinet/tcp.h.
        const int TcpLevel = 6, UserTimeout = 18;
        Set(socket, idleSeconds: 15, intervalSeconds: 5, probes: 3);
        if (OperatingSystem.IsLinux())
            socket.SetRawSocketOption(TcpLevel, UserTimeout, BitConverter.GetBytes((int)unacknowledged.TotalMilliseconds));
    }

    /// <summary>Switches it on. <paramref name="probes"/> unanswered probes end the connection; 0 keeps the default.</summary>
    public static void Set(Socket socket, int idleSeconds, int intervalSeconds, int probes = 0)
    {
        if (OperatingSystem.IsWindows())
        {
            // Windows Server 2016 lacks the options for the times. All versions have this call: on, and both times in milliseconds.
            ReadOnlySpan<int> values = [1, idleSeconds * 1000, intervalSeconds * 1000];
            socket.IOControl(IOControlCode.KeepAliveValues, MemoryMarshal.AsBytes(values).ToArray(), null);
        }
        else
        {
            socket.SetSocketOption(SocketOptionLevel.Socket, SocketOptionName.KeepAlive, true);
            socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveTime, idleSeconds);
            socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveInterval, intervalSeconds);
        }

        try
        {
            if (probes > 0)
                socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveRetryCount, probes);
        }
        catch (SocketException unknown) when (OperatingSystem.IsWindows()
            && unknown.SocketErrorCode is SocketError.ProtocolOption or SocketError.InvalidArgument)
        {
            // These versions always send ten.
        }
    }
}
