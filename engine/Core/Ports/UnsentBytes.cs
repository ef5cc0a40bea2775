using System.Net.Sockets;

namespace Praetor.Core.Ports;

#pragma warning disable RS0030 // It does no I/O. It is here because both the runtime and the transport open sockets.

/// <summary>
/// Bounds what the kernel queues for a peer that does not read. Linux would take 4 MiB for each socket, and cgroup v2 charges them to the
/// agent. Bytes in flight do not count, so a long link loses far less throughput than with a fixed buffer size. No state.
/// </summary>
public static class UnsentBytes
{
    /// <summary>The bound. A write that begins below it may add one more segment of up to 64 KiB.</summary>
    public const int MaxBytes = 64 * 1024;

    /// <summary>The bound of a proxy. The lower one would cost a tenth of its throughput on loopback.</summary>
    public const int OfProxy = 2 * MaxBytes;

    // Values from Linux, netinet/tcp.h.
    private const int TcpLevel = 6;
    private const int NotSentLowWater = 25;

    /// <summary>Sets the bound of a TCP socket, and ignores others. The connections of a listener inherit it.</summary>
    public static void Limit(Socket socket, int maxBytes = MaxBytes)
    {
        if (OperatingSystem.IsLinux() && socket.SocketType == SocketType.Stream && socket.AddressFamily != AddressFamily.Unix)
            socket.SetRawSocketOption(TcpLevel, NotSentLowWater, BitConverter.GetBytes(maxBytes));
    }
}
