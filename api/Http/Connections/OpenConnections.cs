using Praetor.Transport.Sockets;

namespace Praetor.Api.Http.Connections;

/// <summary>A connection with its protocol.</summary>
internal interface IClientConnection
{
    /// <summary>Serves it to its end. The caller closes the socket.</summary>
    Task RunAsync();

    /// <summary>Ends it as soon as no request runs. Thread-safe.</summary>
    void Drain();
}

/// <summary>The connections of a server, for its stop. Thread-safe.</summary>
internal sealed class OpenConnections
{
    private readonly Lock _gate = new();
    private readonly Dictionary<AcceptedSocket, IClientConnection?> _open = [];
    private readonly TaskCompletionSource _emptied = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private bool _isDraining;

    /// <summary>Adds a socket, or tells its protocol after the handshake. False if the server stops.</summary>
    public bool TrySet(AcceptedSocket socket, IClientConnection? connection)
    {
        lock (_gate)
        {
            if (!_isDraining)
                _open[socket] = connection;
            return !_isDraining;
        }
    }

    public void Remove(AcceptedSocket socket)
    {
        lock (_gate)
        {
            _open.Remove(socket);
            if (_isDraining && _open.Count == 0)
                _emptied.TrySetResult();
        }
    }

    /// <summary>Lets running requests finish, and completes when all connections have ended.</summary>
    public Task DrainAsync()
    {
        foreach ((AcceptedSocket socket, IClientConnection? connection) in Close())
        {
            if (connection is null)
                socket.Abort();
            connection?.Drain();
        }

        return _emptied.Task;
    }

    /// <summary>Resets all connections.</summary>
    public void Abort()
    {
        foreach ((AcceptedSocket socket, _) in Close())
            socket.Abort();
    }

    private KeyValuePair<AcceptedSocket, IClientConnection?>[] Close()
    {
        lock (_gate)
        {
            _isDraining = true;
            if (_open.Count == 0)
                _emptied.TrySetResult();
            return [.. _open];
        }
    }
}
