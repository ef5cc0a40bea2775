using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using Praetor.Core;
using Praetor.Transport.Sockets;

namespace Praetor.Api.Dns.Sockets;

/// <summary>
/// Accepts connections: at most <see cref="SocketPolicy.MaxConnections"/> at a time, and <see cref="SocketPolicy.MaxConnectionsPerClient"/>
/// per client. Closes all when stopped.
/// </summary>
internal sealed class TcpListenerLoop(Socket listener, IDnsAnswers answers, TimeProvider time, RequestLog log) : IAsyncDisposable
{
    private readonly string _address = $"{BoundSocket.PlaceOf(listener)}";
    private readonly CancellationTokenSource _stopping = new();
    private readonly SemaphoreSlim _slots = new(SocketPolicy.MaxConnections);
    private readonly AddressLimit _clients = new(SocketPolicy.MaxConnectionsPerClient);
    private readonly LogPace _refusals = new(1);
    private readonly ConcurrentDictionary<Task, byte> _connections = new();
    private Task _accepting = Task.CompletedTask;

    /// <summary>Number of open connections.</summary>
    public int ConnectionCount => _connections.Count;

    /// <summary>Starts to accept.</summary>
    public void Start() => _accepting = AcceptAsync().Vital("DNS listener", _stopping.Token);

    /// <summary>Closes the listener and all connections, and waits for their end.</summary>
    public async ValueTask DisposeAsync()
    {
        await _stopping.CancelAsync().ConfigureAwait(false);
        await _accepting.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        listener.Dispose();
        await Task.WhenAll(_connections.Keys).ConfigureAwait(false);
        _stopping.Dispose();
    }

    private async Task AcceptAsync()
    {
        while (!_stopping.IsCancellationRequested)
        {
            await _slots.WaitAsync(_stopping.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            Socket? socket = null;
            IPAddress client;
            try
            {
                socket = await listener.AcceptAsync(_stopping.Token).ConfigureAwait(false);
                client = BoundSocket.PeerOf(socket)!.Address;
            }
            catch (SocketException gone) when (gone.SocketErrorCode is SocketError.ConnectionAborted or SocketError.ConnectionReset)
            {
                // The client disconnected before it was accepted.
                socket?.Dispose();
                _slots.Release();
                continue;
            }
#pragma warning disable CA1031 // Logged and retried: a failing socket must not end the agent.
            catch (Exception cause)
#pragma warning restore CA1031
            {
                socket?.Dispose();
                if (_stopping.IsCancellationRequested)
                    return;
                DnsLog.ListenerFailed(log.Logger, _address, "tcp", cause);
                _slots.Release();
                await Task.Delay(SocketPolicy.RetryPause, time, _stopping.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                continue;
            }

            if (HandleReserve.Refuses(socket, log.Logger) || !TryEnter(client))
            {
                socket.Dispose();
                _slots.Release();
                continue;
            }

            Track(ServeAsync(socket, client));
        }
    }

    private bool TryEnter(IPAddress client)
    {
        if (_clients.TryEnter(client))
            return true;
        if (_refusals.MayWrite(0, Environment.TickCount64, out long leftOut))
            DnsLog.ConnectionRefused(log.Logger, client, LogPace.More(leftOut));
        return false;
    }

    private async Task ServeAsync(Socket socket, IPAddress client)
    {
        try
        {
            await new TcpConnection(socket, answers, time, log).ServeAsync(_stopping.Token).ConfigureAwait(false);
        }
        finally
        {
            _clients.Leave(client);
        }
    }

    private void Track(Task connection)
    {
        _connections.TryAdd(connection, 0);
        connection.Detach("DNS connection");
        connection.ContinueWith(
            static (ended, state) =>
            {
                TcpListenerLoop loop = (TcpListenerLoop)state!;
                loop._connections.TryRemove(ended, out _);
                loop._slots.Release();
            },
            this, CancellationToken.None, TaskContinuationOptions.ExecuteSynchronously, TaskScheduler.Default).Detach("DNS connection");
    }
}
