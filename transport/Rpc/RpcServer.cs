using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Server.Kestrel.Transport.Sockets;
using Microsoft.Extensions.Logging;
using Praetor.Core;
using Praetor.Core.Ports;
using Praetor.Transport.Sockets;
using Praetor.Transport.Tls;

namespace Praetor.Transport.Rpc;

/// <summary>
/// The listening side of connections between nodes: one port for messages, calls and streams, plain and TLS. Start it once and stop it
/// once. Thread-safe.
/// </summary>
public sealed class RpcServer : IAsyncDisposable
{
    private static readonly TimeSpan s_sweepPeriod = TimeSpan.FromSeconds(5);

    private static readonly TimeSpan s_unacknowledgedTimeout = TimeSpan.FromSeconds(60);

    private readonly NodeIdentity _identity;
    private readonly IRpcHandler _callee;
    private readonly RpcOptions _options;
    private readonly TlsContext? _tls;
    private readonly TimeProvider _time;
    private readonly ILogger _log;
    private readonly AddressLimit _limit;
    private readonly HeldBytes _held;
    private readonly ConcurrentDictionary<RpcServerConnection, Task> _connections = new();
    private readonly CancellationTokenSource _stopping = new();
    private IConnectionListener? _listener;
    private IPEndPoint? _place;
    private ITimer? _sweep;
    private Task _accepting = Task.CompletedTask;

    /// <summary>
    /// Creates a server that passes all requests to <paramref name="callee"/>. It accepts only plain connections unless
    /// <paramref name="tls"/> is given.
    /// </summary>
    public RpcServer(NodeIdentity identity, IRpcHandler callee, RpcOptions options, TlsContext? tls, TimeProvider time, ILogger log)
    {
        _identity = identity;
        _callee = callee;
        _options = options;
        _tls = tls;
        _time = time;
        _log = log;
        _limit = new AddressLimit(options.MaxConnectionsPerClient);
        _held = new HeldBytes(options);
    }

    /// <summary>The listening address with the actual port.</summary>
    public IPEndPoint EndPoint => _place ?? throw new InvalidOperationException("the server was not started");

    /// <summary>Limits the connections of each source address.</summary>
    public AddressLimit Limit => _limit;

    /// <summary>Counters of refused and dropped items.</summary>
    public RpcDrops Drops { get; } = new();

    /// <summary>Called for each accepted connection. Optional. Set it before the start.</summary>
    public Action? OnAccepted { get; init; }

    /// <summary>Number of open connections.</summary>
    public int ConnectionCount => _connections.Count;

    /// <summary>Binds the port and serves it until disposed.</summary>
    /// <exception cref="IOException">The address is in use or cannot be bound.</exception>
    public async Task StartAsync(IPEndPoint endPoint, CancellationToken cancellation = default)
    {
        var sockets = new SocketTransportOptions { UnsafePreferInlineScheduling = true };
        (_listener, _place) =
            await ConnectionListener.BindAsync(endPoint, sockets, SetInheritedOptions, cancellation).ConfigureAwait(false);
        RpcLog.Listening(_log, _place);
        _sweep = _time.CreateTimer(static server => ((RpcServer)server!).Sweep(), this, s_sweepPeriod, s_sweepPeriod);
        _accepting = ConnectionListener.AcceptAllAsync(_listener, Serve, fault => RpcLog.AcceptFailed(_log, fault), _time, _log, _stopping.Token);
    }

    /// <summary>Stops listening and closes all connections. Completes after the last one has ended.</summary>
    public async ValueTask DisposeAsync()
    {
        if (_listener is null || _stopping.IsCancellationRequested)
            return;
        await _stopping.CancelAsync().ConfigureAwait(false);
        await _listener.UnbindAsync().ConfigureAwait(false);
        await _accepting.ConfigureAwait(false);
        foreach ((RpcServerConnection connection, _) in _connections)
            connection.Close(null, "the server stops");
        await Task.WhenAll(_connections.Values).ConfigureAwait(false);
        if (_sweep is not null)
            await _sweep.DisposeAsync().ConfigureAwait(false);
        await _listener.DisposeAsync().ConfigureAwait(false);
        _stopping.Dispose();
    }

    private static void SetInheritedOptions(Socket socket)
    {
        SocketTuning.SetKeepAlive(socket);
        SocketTuning.SetUnacknowledgedTimeout(socket, s_unacknowledgedTimeout);
    }

    private void Serve(ConnectionContext transport)
    {
        IPAddress source = (transport.RemoteEndPoint as IPEndPoint)?.Address ?? IPAddress.None;
        if (!_limit.TryEnter(source))
        {
            if (Drops.CountToTell(RpcDrop.TooManyConnections, out string more))
                RpcLog.Refused(_log, transport.RemoteEndPoint, "too many connections from this address" + more);
            ConnectionListener.Abort(transport);
            return;
        }

        OnAccepted?.Invoke();
        var connection = new RpcServerConnection(transport, source, _identity, _callee, _options, _tls, _held, _time, Drops, _log);
        var served = new TaskCompletionSource();
        _connections[connection] = served.Task;
        ServeAsync(connection, source, served).Detach("RPC connection");
    }

    private async Task ServeAsync(RpcServerConnection connection, IPAddress source, TaskCompletionSource served)
    {
        try
        {
            await connection.ServeAsync().ConfigureAwait(false);
        }
        finally
        {
            _connections.TryRemove(connection, out _);
            _limit.Leave(source);
            served.SetResult();
        }
    }

    private void Sweep()
    {
        foreach ((RpcServerConnection connection, _) in _connections)
            connection.CloseIfStill();
    }
}
