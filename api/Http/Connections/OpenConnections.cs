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
    /// <summary>How long a stop waits for the handlers of connections that it has aborted.</summary>
    private static readonly TimeSpan s_abortLimit = TimeSpan.FromSeconds(1);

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

    /// <summary>Lets running requests finish until the token is cancelled, and then resets their connections.</summary>
    public async Task EndAsync(CancellationToken patience)
    {
        foreach ((AcceptedSocket socket, IClientConnection? connection) in Close())
        {
            if (connection is null)
                socket.Abort();
            connection?.Drain();
        }

        await _emptied.Task.WaitAsync(patience).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        foreach ((AcceptedSocket socket, _) in Close())
            socket.Abort();
        await _emptied.Task.WaitAsync(s_abortLimit, TimeProvider.System, CancellationToken.None)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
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
