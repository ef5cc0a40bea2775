using System.Net;
using System.Net.Sockets;
using System.Runtime.InteropServices;
using Praetor.Core.Background;
using Praetor.Transport.Sockets;

namespace Praetor.Api.Dns.Sockets;

/// <summary>
/// The UDP loops of one address. On Linux there is one at first, and a further one with its own socket whenever one falls behind.
/// The first socket is bound without <c>SO_REUSEPORT</c>, so a second agent never joins this one's sockets. Thread-safe.
/// </summary>
internal sealed class UdpLoops : IAsyncDisposable
{
    // SOL_SOCKET, SO_REUSEPORT and SO_ATTACH_REUSEPORT_CBPF of Linux.
    private const int SocketLevel = 1, ReusePort = 15, AttachChooser = 51;

    private readonly Lock _gate = new();
    private readonly List<Socket> _sockets;
    private readonly List<UdpLoop> _loops = [];
    private readonly Func<Socket, UdpLoop> _create;
    private volatile int _room;

    /// <summary>Starts to answer on a bound socket, which it then owns.</summary>
    public UdpLoops(Socket first, int maxLoops, Func<Socket, UdpLoop> create)
    {
        (_sockets, _room, _create) = ([first], maxLoops, create);
        lock (_gate)
        {
            Start(first);
            while (_room > 0 && !OperatingSystem.IsLinux())
                Start(first);
        }
    }

    /// <summary>Ends the loops and closes their sockets.</summary>
    public async ValueTask DisposeAsync()
    {
        lock (_gate)
            _room = 0;
        _loops.ForEach(static loop => loop.RequestStop());
        _sockets.ForEach(BoundSockets.Wake);
        foreach (UdpLoop loop in _loops)
            await loop.Completion.ConfigureAwait(false);
        _sockets.ForEach(static socket => socket.Dispose());
    }

    /// <summary>Starts a further loop, if there is room for one.</summary>
    internal void Grow()
    {
        if (_room == 0)
            return;
        lock (_gate)
        {
            if (_room == 0)
                return;
            Socket? own = TryBindFurther();
            try
            {
                using var spare = SpareThread.Starting();
                Start(own ?? _sockets[0]);
                if (own is not null)
                    _sockets.Add(own);
            }
            catch (Exception refused) when (refused is OutOfMemoryException or ThreadStartException)
            {
                // The process may have no further thread. The kernel gives this socket's share to the others.
                own?.Dispose();
                _room = 0;
            }
        }
    }

    private static void SharePort(Socket socket) => socket.SetRawSocketOption(SocketLevel, ReusePort, BitConverter.GetBytes(1));

    /// <summary>By default the kernel chooses by the sender's port, and a resolver with one port would reach only one loop.</summary>
    private static unsafe void ChooseByChance(Socket member, int sockets)
    {
        // Classic BPF. An instruction has its operand in the upper half.
        const ulong LoadRandom = 0xFFFFF038_00000020, Modulo = 0x94, Return = 0x16;
        ulong* code = stackalloc ulong[] { LoadRandom, ((ulong)(uint)sockets << 32) | Modulo, Return };
        ReadOnlySpan<nint> program = [3, (nint)code];
        member.SetRawSocketOption(SocketLevel, AttachChooser, MemoryMarshal.AsBytes(program));
    }

    private void Start(Socket socket)
    {
        UdpLoop loop = _create(socket);
        loop.OnBacklog = Grow;
        loop.Start();
        _loops.Add(loop);
        _room--;
    }

    /// <summary>Null if the kernel refuses. The new loop then shares the first socket.</summary>
    private Socket? TryBindFurther()
    {
        Socket? further = null;
        try
        {
            var place = (IPEndPoint)_sockets[0].LocalEndPoint!;
            SharePort(_sockets[0]);
            // It must take the same families as the first, so 0.0.0.0 stays as it is.
            further = BoundSocket.Open(place, SocketType.Dgram, isLikeEnvoy: true, prepare: socket =>
            {
                SharePort(socket);
                socket.ReceiveBufferSize = socket.SendBufferSize = SocketPolicy.UdpBufferBytes;
                if (BoundSocket.IsWildcard(place.Address))
                    BatchedUdpLoop.AskForTargets(socket);
            });
            ChooseByChance(further, _sockets.Count + 1);
            return further;
        }
        catch (SocketException)
        {
            further?.Dispose();
            return null;
        }
    }
}
