using System.Net;
using System.Net.Sockets;
using Praetor.Api.Dns.Lookups;
using Praetor.Core;
using Praetor.Transport.Sockets;

namespace Praetor.Api.Dns.Sockets;

/// <summary>The UDP threads and TCP listeners of all addresses of an agent.</summary>
/// <param name="answers">Provides answers that may take time.</param>
/// <param name="newResponder">Gives the UDP thread with this number its responder; null on a client agent.</param>
/// <param name="time">Clock.</param>
/// <param name="log">Log.</param>
internal sealed class DnsListeners(IDnsAnswers answers, Func<int, Responder?> newResponder, TimeProvider time, RequestLog log)
    : IAsyncDisposable
{
    private readonly List<IPEndPoint> _endPoints = [];
    private readonly List<UdpLoops> _udpLoops = [];
    private readonly List<TcpListenerLoop> _tcpLoops = [];
    private int _isDisposed;
    private int _loopsMade;

    /// <summary>Gives the UDP thread with this number its <see cref="UdpLoop.Shortcut"/>. Optional.</summary>
    public Func<int, AnswerInPlace?>? NewShortcut { get; init; }

    /// <summary>The addresses with their actual ports.</summary>
    public IReadOnlyList<IPEndPoint> EndPoints => _endPoints;

    /// <summary>Number of open TCP connections.</summary>
    public int ConnectionCount => _tcpLoops.Sum(static loop => loop.ConnectionCount);

    /// <summary>Starts to answer on the bound sockets of one address.</summary>
    public void Listen(Socket udp, Socket tcp)
    {
        var endPoint = (IPEndPoint)BoundSocket.PlaceOf(tcp);
        _endPoints.Add(endPoint);
        _udpLoops.Add(new UdpLoops(udp, HostShape.Current.UdpThreads, NewLoop));
        DnsLog.Started(log.Logger, endPoint.ToString(), "udp");
        _tcpLoops.Add(new TcpListenerLoop(tcp, answers, time, log));
        _tcpLoops[^1].Start();
        DnsLog.Started(log.Logger, endPoint.ToString(), "tcp");
    }

    /// <summary>Closes all listeners and connections.</summary>
    public async ValueTask DisposeAsync()
    {
        if (Interlocked.Exchange(ref _isDisposed, 1) != 0)
            return;
        foreach (UdpLoops loops in _udpLoops)
            await loops.DisposeAsync().ConfigureAwait(false);
        foreach (TcpListenerLoop loop in _tcpLoops)
            await loop.DisposeAsync().ConfigureAwait(false);
    }

    /// <summary>Creates a loop, and does not start it.</summary>
    internal UdpLoop NewLoop(Socket socket)
    {
        int number = Interlocked.Increment(ref _loopsMade) - 1;
        var loop = UdpLoop.Create(socket, newResponder(number), answers, log);
        loop.Shortcut = NewShortcut?.Invoke(number);
        return loop;
    }
}
