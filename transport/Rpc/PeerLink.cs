using Microsoft.Extensions.Logging;
using Praetor.Core;
using Praetor.Core.Background;
using Praetor.Core.Ports;
using Praetor.Transport.Framing;
using Praetor.Transport.Sockets;

namespace Praetor.Transport.Rpc;

/// <summary>
/// One lane to one server. Creates a connection on demand and replaces it after it has ended. Failed attempts on the message lane are
/// followed by a pause; calls retry at once, because they are rare after a failure. <c>onLost</c> gets each connection that has ended,
/// or was never established. Thread-safe.
/// </summary>
internal sealed class PeerLink(
    Dialer dialer, ServerAddress to, Lane lane, int number, RpcOptions options, TimeProvider time, ILogger log,
    Action<ServerAddress, Lane, ClientConnection>? onLost)
{
    /// <summary>With more calls than this between two sweeps, a loop deserves a connection of its own.</summary>
    internal const int BusyCalls = 500;

    private readonly Lock _gate = new();
    private readonly Backoff _backoff = new(options.FirstDialPause, options.MaxDialPause);
    private readonly List<ClientConnection> _retired = [];
    private volatile ClientConnection? _connection;
    private ClientConnection? _outdated;
    private string _clusterId = "";
    private int _failures;
    private long _failedAt;
    private bool _isClosed;
    private int _calls;

    /// <inheritdoc cref="ClientConnection.IsReceiving"/>
    public bool IsReceiving => _connection is { IsClosed: false, IsReceiving: true };

    /// <inheritdoc cref="ClientConnection.IsStuck"/>
    public bool IsStuck => _connection is { IsClosed: false, IsStuck: true };

    /// <summary>Counts a call, roughly. Under load it connects, and returns the connection while that works; otherwise null.</summary>
    public ClientConnection? TryGetIfBusy() =>
        ++_calls > BusyCalls && TryGet() is { WasOpened: true, IsSilent: false } open ? open : null;

    /// <summary>The connection, which may still be being established. Null if the last attempt failed too recently.</summary>
    public ClientConnection? TryGet()
    {
        if (lane == Lane.Calls && _connection is { IsClosed: false, IsRetired: false } known)
            return known;
        ClientConnection connection;
        ClientConnection? outdated = null;
        string clusterId = dialer.ClusterId;
        lock (_gate)
        {
            // The receiver assumes that all messages of a connection belong to the cluster that its hello named.
            bool isOutdated = lane == Lane.Messages && clusterId != _clusterId;
            if (!isOutdated && _connection is { IsClosed: false, IsRetired: false })
                return _connection;
            bool mayPause = lane == Lane.Messages || number > 0;
            if (_isClosed || (mayPause && _failures > 0 && time.GetElapsedTime(_failedAt) < _backoff.After(_failures)))
                return null;
            connection = new ClientConnection(to, lane, options, time, log);
            if (isOutdated)
                outdated = _outdated = _connection;
            if (_connection is { IsRetired: true })
                _retired.Add(_connection);
            (_connection, _clusterId) = (connection, clusterId);
        }

        outdated?.Close("this server has joined a cluster", null);
        Duties.OfProcess.Track("RPC connection", RunAsync(connection));
        return connection;
    }

    /// <summary>Ends the connection if it is idle. True if no connection is open or being established.</summary>
    public bool Sweep()
    {
        _calls = _calls > 2 * BusyCalls ? BusyCalls : 0;
        _connection?.CloseIfIdle();
        lock (_gate)
            return _connection is null && _retired.Count == 0;
    }

    /// <summary>Ends the connection; the next use creates a new one.</summary>
    public void Renew(string reason) => _connection?.Close(reason, null);

    /// <summary>Ends the connection permanently.</summary>
    public void Close()
    {
        ClientConnection[] retired;
        lock (_gate)
        {
            _isClosed = true;
            retired = [.. _retired];
        }

        Renew("this node stops");
        foreach (ClientConnection connection in retired)
            connection.Close("this node stops", null);
    }

    private async Task RunAsync(ClientConnection connection)
    {
        // Connect on another thread: the caller may be the Raft loop.
        await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        bool isOnLoop = lane == Lane.Calls && options.UseEventLoops && to.Datacenter.Length == 0;
        await connection.RunAsync(dialer, isOnLoop ? EpollLoop.At(number) : null).ConfigureAwait(false);
        lock (_gate)
        {
            if (_outdated == connection)
                return;
            if (_connection == connection)
                _connection = null;
            _retired.Remove(connection);
            _failedAt = time.GetTimestamp();
            _failures = connection.WasOpened ? 0 : _failures + 1;
            if (_isClosed)
                return;
        }

        onLost?.Invoke(to, lane, connection);
    }
}
