using System.Net;
using Praetor.Core.Background;
using Praetor.Transport.Sockets;

namespace Praetor.Api.Http.Connections;

/// <summary>A connection with its protocol.</summary>
internal interface IClientConnection
{
    /// <summary>Serves it to its end. The caller closes the socket.</summary>
    Task RunAsync();

    /// <summary>Ends it as soon as no request runs. Thread-safe.</summary>
    void Drain();

    /// <summary>For a client that has closed its sending side. False if no request waits. Thread-safe, and returns at once.</summary>
    bool TryEndWait();
}

/// <summary>The connections of a server, for its stop and for making room at a limit. Thread-safe.</summary>
internal sealed class OpenConnections
{
    /// <summary>How long a stop waits for the handlers of connections that it has aborted.</summary>
    private static readonly TimeSpan s_abortLimit = TimeSpan.FromSeconds(1);

    /// <summary>How long a connection may take to close after its wait was ended.</summary>
    private static readonly TimeSpan s_lastAnswerLimit = TimeSpan.FromSeconds(1);

    private readonly Lock _gate = new();
    private readonly Dictionary<AcceptedSocket, IClientConnection?> _open = [];
    private readonly TaskCompletionSource _emptied = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly HashSet<AcceptedSocket> _halfClosed = [];
    private readonly Dictionary<AcceptedSocket, ITimer> _ending = [];
    private TaskCompletionSource? _ended;
    private bool _isDraining;

    /// <summary>Number of connections whose waits <see cref="EndHalfClosed"/> would end.</summary>
    public int HalfClosedCount
    {
        get
        {
            lock (_gate)
                return _halfClosed.Count;
        }
    }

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
            _halfClosed.Remove(socket);
            if (_ending.Remove(socket, out ITimer? limit))
            {
                limit.Dispose();
                if (_ending.Count == 0)
                    Interlocked.Exchange(ref _ended, null)?.SetResult();
            }

            if (_isDraining && _open.Count == 0)
                _emptied.TrySetResult();
        }
    }

    /// <summary>Notes a client that has closed its sending side. It has most likely gone, but TCP tells that only after a minute.</summary>
    public void NoteHalfClosed(AcceptedSocket socket)
    {
        lock (_gate)
        {
            if (_open.ContainsKey(socket) && !_ending.ContainsKey(socket))
                _halfClosed.Add(socket);
        }
    }

    /// <summary>Ends the waits of such clients. Returns a task for the end of their connections; null if there are none.</summary>
    /// <param name="address">The address whose limit is reached; null for all.</param>
    /// <param name="time">Clock.</param>
    public Task? EndHalfClosed(IPAddress? address, TimeProvider time)
    {
        lock (_gate)
        {
            _halfClosed.RemoveWhere(socket => address?.Equals(socket.Client?.Address) != false && _open[socket]?.TryEndWait() == true
                && _ending.TryAdd(socket, socket.AbortAfter(s_lastAnswerLimit, time)));
            return _ending.Count == 0 ? null : (_ended ??= new(TaskCreationOptions.RunContinuationsAsynchronously)).Task;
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
        await _emptied.Task.WithinAsync(s_abortLimit, TimeProvider.System, CancellationToken.None)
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
