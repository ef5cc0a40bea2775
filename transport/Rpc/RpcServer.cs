using System.Collections.Concurrent;
using System.Net;
using Microsoft.Extensions.Logging;
using Praetor.Core.Background;
using Praetor.Core.Ports;
using Praetor.Transport.Framing;
using Praetor.Transport.Sockets;
using Praetor.Transport.Tls;

namespace Praetor.Transport.Rpc;

/// <summary>
/// The listening side of connections between nodes: one port for messages, calls and streams, plain and TLS. Start it once and stop it
/// once. It passes all requests to <c>callee</c>, and accepts only plain connections unless <c>tls</c> is given. Thread-safe.
/// </summary>
public sealed class RpcServer(
    NodeIdentity identity, IRpcHandler callee, RpcOptions options, TlsContext? tls, TimeProvider time, ILogger log) : IAsyncDisposable
{
    private static readonly TimeSpan s_sweepPeriod = TimeSpan.FromSeconds(5);

    private readonly Duties _duties = new(time);
    private readonly HeldBytes _held = new(options);
    private readonly ConcurrentDictionary<RpcServerConnection, Task> _connections = new();
    private SocketListener? _listener;
    private bool _isStopped;

    /// <summary>The listening address with the actual port.</summary>
    public IPEndPoint EndPoint => _listener?.EndPoint as IPEndPoint ?? throw new InvalidOperationException("the server was not started");

    /// <summary>Limits the connections of each source address.</summary>
    public AddressLimit Limit { get; } = new(options.MaxConnectionsPerClient);

    /// <summary>Counters of refused and dropped items.</summary>
    public Drops<RpcDrop> Drops { get; } = new(time);

    /// <summary>Called for each accepted connection. Optional. Set it before the start.</summary>
    public Action? OnAccepted { get; init; }

    /// <summary>Called for each client agent that does not get its connection. Must not block or throw. Optional.</summary>
    public Action<RefusedCaller>? OnRefused { get; init; }

    /// <summary>The hellos of the client agents that are connected now, one for each connection. Newcomers do not count.</summary>
    public IEnumerable<Hello> Clients => _connections.Select(static each => each.Key.Client).OfType<Hello>();

    /// <summary>Number of open connections.</summary>
    public int ConnectionCount => _connections.Count;

    /// <summary>Binds the port and serves it until disposed.</summary>
    /// <exception cref="IOException">The address is in use or cannot be bound.</exception>
    public void Start(IPEndPoint endPoint)
    {
        _listener = SocketListener.Open(endPoint);
        RpcLog.Listening(log, _listener.EndPoint);
        _duties.Timer("idle RPC connections", Sweep).Every(s_sweepPeriod);
        _listener.Start(socket => _duties.Track("RPC connection", ServeAsync(socket)), useLoops: false, time, log);
    }

    /// <summary>Stops listening and closes all connections. Completes after the last one has ended.</summary>
    public async ValueTask DisposeAsync()
    {
        Interlocked.Exchange(ref _isStopped, true);
        _listener?.Dispose();
        foreach (RpcServerConnection connection in _connections.Keys)
            connection.Close(null, "the server stops");
        await Task.WhenAll(_connections.Values).ConfigureAwait(false);
        await _duties.DisposeAsync().ConfigureAwait(false);
    }

    private async Task ServeAsync(AcceptedSocket socket)
    {
        IPAddress source = socket.Client?.Address ?? IPAddress.None;
        if (!Limit.TryEnter(source))
        {
            if (Drops.CountToTell(RpcDrop.TooManyConnections, out string more))
                RpcLog.Refused(log, socket.Client, "too many connections from this address" + more);
            socket.Abort();
            OnRefused?.Invoke(new RefusedCaller(source, "", RefusalCause.TooManyConnections));
            return;
        }

        OnAccepted?.Invoke();
        // Until its hello, any connection may be Raft's, and must not wait for a loop that serves requests.
        if (options.UseEventLoops)
            socket = EpollLoop.Aside?.TryAdd(new LoopSocket(socket.Socket!) { Client = socket.Client, IsLoad = true }) ?? socket;
        var connection = new RpcServerConnection(socket, identity, callee, options, tls, _held, time, Drops, log);
        // Listed first, because other threads may answer its calls before ServeAsync returns.
        var ended = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        _connections[connection] = ended.Task;
        Task served = connection.ServeAsync();
        if (Volatile.Read(ref _isStopped))
            connection.Close(null, "the server stops");
        await served.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        Limit.Leave(source);
        _connections.TryRemove(connection, out _);
        ended.SetResult();
        if (connection.Refused is { } refused)
            OnRefused?.Invoke(refused);
    }

    private void Sweep()
    {
        foreach ((RpcServerConnection connection, _) in _connections)
            connection.CloseIfStill();
    }
}
