using System.Net;
using System.Net.Sockets;
using System.Runtime.InteropServices;
using Microsoft.Extensions.Logging;
using Praetor.Transport.Sockets;

namespace Praetor.Api.Proxy.Links;

/// <summary>
/// Ends connections to a machine that has stopped answering (mesh 14). Keep-alive finds the idle ones, and a look at the kernel's
/// counts those with bytes under way. TCP_USER_TIMEOUT would also end a connection whose peer answers but does not read. Thread-safe.
/// </summary>
internal sealed partial class DeadPeers(TimeProvider time, ILogger log)
{
    /// <summary>The start of struct tcp_info, up to tcpi_last_ack_recv.</summary>
    public const int InfoBytes = 60;

    private const int IdleSeconds = 10;
    private const int IntervalSeconds = 5;
    private const int Probes = 3;
    private const int SilentMilliseconds = (IdleSeconds + (Probes * IntervalSeconds)) * 1000;
    private const int TicksPerLook = 2;

    // Linux: TCP_INFO, the places of three of its fields, and TCP_RTO_MAX_MS.
    private const int InfoOption = 11, RetransmitsAt = 2, ProbesAt = 3, LastAckAt = 56, LongestPauseOption = 44;

    private static bool s_lacksLongestPause;

    private readonly List<Link> _watched = [];
    private readonly LogPace _pace = new(time);
    private int _ticks;

    /// <summary>True if the peer has long been silent although it was asked several times. A full window alone is silent, too.</summary>
    public static bool IsDead(ReadOnlySpan<byte> info) =>
        MemoryMarshal.Read<uint>(info[LastAckAt..]) >= SilentMilliseconds && (info[RetransmitsAt] >= Probes || info[ProbesAt] >= Probes);

    /// <summary>Watches a connection until it is closed, unless it stays on this machine.</summary>
    public void Watch(Link link, EndPoint? peer)
    {
        if (peer is not IPEndPoint { Address: var address } || IPAddress.IsLoopback(address))
            return;
        KeepAlive.Set(link.Socket, IdleSeconds, IntervalSeconds, Probes);
        if (!OperatingSystem.IsLinux())
            return;
        ProbeOften(link.Socket);
        lock (_watched)
            _watched.Add(link);
    }

    /// <summary>Call it every second, from one thread at a time.</summary>
    public void Tick()
    {
        Link[] open;
        lock (_watched)
        {
            _watched.RemoveAll(static link => link.Socket.SafeHandle.IsClosed);
            open = ++_ticks % TicksPerLook == 0 ? [.. _watched] : [];
        }

        Span<byte> info = stackalloc byte[InfoBytes];
        foreach (Link link in open)
        {
            try
            {
                if (link.Socket.GetRawSocketOption((int)SocketOptionLevel.Tcp, InfoOption, info) < InfoBytes || !IsDead(info))
                    continue;
                EndPoint? peer = link.Socket.RemoteEndPoint;
                link.Abort();
                if (_pace.IsDue())
                    Silent(log, peer, SilentMilliseconds / 1000);
            }
            catch (Exception error) when (Link.IsBreak(error))
            {
                // It has ended meanwhile.
            }
        }
    }

    /// <summary>The pauses between probes of a full window grow to two minutes. Since 6.15, Linux can limit them.</summary>
    private static void ProbeOften(Socket socket)
    {
        try
        {
            if (!s_lacksLongestPause)
                socket.SetRawSocketOption((int)SocketOptionLevel.Tcp, LongestPauseOption, MemoryMarshal.AsBytes([IntervalSeconds * 1000]));
        }
        catch (SocketException error) when (error.SocketErrorCode is SocketError.ProtocolOption or SocketError.OperationNotSupported)
        {
            s_lacksLongestPause = true;
        }
    }

    [LoggerMessage(12390, LogLevel.Warning, "connection ended, because the other machine does not answer: peer={Peer} seconds={Seconds}")]
    private static partial void Silent(ILogger log, EndPoint? peer, int seconds);
}
