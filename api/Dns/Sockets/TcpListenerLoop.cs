using System.Net;
using System.Net.Sockets;
using Praetor.Core;
using Praetor.Core.Background;
using Praetor.Transport.Sockets;

namespace Praetor.Api.Dns.Sockets;

/// <summary>
/// Accepts connections: at most <see cref="SocketPolicy.MaxConnections"/> at a time, and <see cref="SocketPolicy.MaxConnectionsPerClient"/>
/// per client. Closes all when stopped.
/// </summary>
internal sealed class TcpListenerLoop(Socket listener, IDnsAnswers answers, TimeProvider time, RequestLog log) : IAsyncDisposable
{
    private readonly SocketListener _listener = new(listener);
    private readonly Duties _duties = new(time);
    private readonly SemaphoreSlim _slots = new(SocketPolicy.MaxConnections);
    private readonly AddressLimit _clients = new(SocketPolicy.MaxConnectionsPerClient);
    private readonly LogPace _refusals = new(1);

    /// <summary>Number of open connections.</summary>
    public int ConnectionCount => SocketPolicy.MaxConnections - _slots.CurrentCount;

    /// <summary>Starts to accept.</summary>
    public void Start()
    {
        _listener.WhenRoom = async closed =>
        {
            await _slots.WaitAsync(closed).ConfigureAwait(false);
            _slots.Release();
        };
        _listener.Start(socket => _duties.Track("DNS connection", ServeAsync(socket)), useLoops: false, time, log.Logger);
    }

    /// <summary>Closes the listener and all connections, and waits for their end.</summary>
    public async ValueTask DisposeAsync()
    {
        _listener.Dispose();
        await _duties.DisposeAsync().ConfigureAwait(false);
        for (int i = 0; i < SocketPolicy.MaxConnections; i++)
            await _slots.WaitAsync().ConfigureAwait(false);
        _slots.Release(SocketPolicy.MaxConnections);
    }

    private async Task ServeAsync(AcceptedSocket socket)
    {
        using AcceptedSocket owned = socket;
        IPAddress client = socket.Client!.Address;
        if (!_clients.TryEnter(client))
        {
            if (_refusals.MayWrite(0, Environment.TickCount64, out long leftOut))
                DnsLog.ConnectionRefused(log.Logger, client, LogPace.More(leftOut));
            return;
        }

        await _slots.WaitAsync().ConfigureAwait(false);
        try
        {
            await new TcpConnection(socket.Socket!, answers, time, log).ServeAsync(_duties.Stopping).ConfigureAwait(false);
        }
        finally
        {
            _clients.Leave(client);
            _slots.Release();
        }
    }
}
