using Microsoft.Extensions.Logging;
using Praetor.Core;
using Praetor.Core.Ports;
using Praetor.Transport.Framing;

namespace Praetor.Transport.Rpc;

/// <summary>
/// One lane to one server. Creates a connection on demand and replaces it after it has ended. Failed attempts on the message lane are
/// followed by a pause; calls retry at once, because they are rare after a failure. <c>onLost</c> reports whether an open connection broke;
/// false means that it was never established or was closed as idle. Thread-safe.
/// </summary>
internal sealed class PeerLink(Dialer dialer, ServerAddress to, Lane lane, RpcOptions options, TimeProvider time, ILogger log, Action<ServerAddress, Lane, bool> onLost)
{
    private readonly Lock _gate = new();
    private readonly Backoff _backoff = new(options.FirstDialPause, options.MaxDialPause);
    private ClientConnection? _connection;
    private ClientConnection? _outdated;
    private string _clusterId = "";
    private int _failures;
    private long _failedAt;
    private bool _isClosed;

    /// <summary>True if no connection is open or being established.</summary>
    public bool IsEmpty
    {
        get
        {
            lock (_gate)
                return _connection is null;
        }
    }

    /// <summary>The connection, which may still be being established. Null if the last attempt failed too recently.</summary>
    public ClientConnection? TryGet()
    {
        ClientConnection connection;
        ClientConnection? outdated = null;
        string clusterId = dialer.ClusterId;
        lock (_gate)
        {
            // The receiver assumes that all messages of a connection belong to the cluster that its hello named.
            bool isOutdated = lane == Lane.Messages && clusterId != _clusterId;
            if (!isOutdated && _connection is { IsClosed: false })
                return _connection;
            if (_isClosed || (lane == Lane.Messages && _failures > 0 && time.GetElapsedTime(_failedAt) < _backoff.After(_failures)))
                return null;
            connection = new ClientConnection(dialer, to, lane, options, time, log, OnClosed);
            if (isOutdated)
                outdated = _outdated = _connection;
            (_connection, _clusterId) = (connection, clusterId);
        }

        outdated?.Close("this server has joined a cluster", null);
        // Connect on another thread: the caller may be the Raft loop.
        Task.Run(connection.RunAsync).Detach("RPC connection");
        return connection;
    }

    /// <summary>Ends the connection if it is idle.</summary>
    public void CloseIfIdle()
    {
        ClientConnection? connection;
        lock (_gate)
            connection = _connection;
        connection?.CloseIfIdle();
    }

    /// <summary>Ends the connection; the next use creates a new one.</summary>
    public void Renew(string reason)
    {
        ClientConnection? connection;
        lock (_gate)
            connection = _connection;
        connection?.Close(reason, null);
    }

    /// <summary>Ends the connection permanently.</summary>
    public void Close()
    {
        ClientConnection? connection;
        lock (_gate)
        {
            _isClosed = true;
            connection = _connection;
        }

        connection?.Close("this node stops", null);
    }

    private void OnClosed(ClientConnection connection)
    {
        lock (_gate)
        {
            if (_outdated == connection)
                return;
            if (_connection == connection)
                _connection = null;
            _failedAt = time.GetTimestamp();
            _failures = connection.WasOpened ? 0 : _failures + 1;
            if (_isClosed)
                return;
        }

        onLost(to, lane, connection is { WasOpened: true, WasIdle: false });
    }
}
