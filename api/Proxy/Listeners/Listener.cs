using System.Net.Sockets;
using Praetor.Api.Proxy.Links;
using Praetor.Transport.Sockets;

namespace Praetor.Api.Proxy.Listeners;

/// <summary>A listening socket and its connections. Both outlast changes of its rules. One caller at a time changes it.</summary>
internal sealed class Listener(ListenerRules first, ProxyServices services)
{
    private static readonly TimeSpan s_pauseAfterError = TimeSpan.FromMilliseconds(50);

    private readonly HashSet<Connection> _connections = [];
    private readonly TaskCompletionSource _ended = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private volatile ListenerRules _rules = first;
    private volatile bool _isClosed;
    private volatile bool _isAborted;
    private bool _isAccepting;
    private Socket? _socket;
    private string _address = first.Place;
    private string _error = "";

    public ProxyServices Services => services;

    public ListenerRules Rules => _rules;

    public string Name => _rules.Plan.Name;

    public LogPace Denials { get; } = new(services.Time);

    /// <summary>When it was closed, as a timestamp.</summary>
    public long ClosedAt { get; private set; }

    /// <summary>Completes when it is closed and has no connections.</summary>
    public Task Ended => _ended.Task;

    public ListenerStatus Status => new(Name, _address, Connections().Length, _error);

    /// <summary>Binds, unless it is open. A failure is logged once, and shown in <see cref="Status"/>.</summary>
    public void Open()
    {
        if (_socket is not null)
            return;
        try
        {
            _socket = ListeningSocket.Open(_rules.Plan);
        }
        catch (Exception error) when (error is SocketException or IOException or FormatException or ArgumentException or UnauthorizedAccessException)
        {
            if (_error != error.Message)
                ProxyLog.CannotListen(services.Log, Name, _error = error.Message);
            return;
        }

        (_address, _error, _isAccepting) = ($"{_socket.LocalEndPoint}", "", true);
        ProxyLog.Listening(services.Log, Name, _address);
        ThreadPool.UnsafeQueueUserWorkItem(socket => _ = AcceptAsync(socket), _socket, preferLocal: false);
    }

    public void Update(ListenerRules rules)
    {
        _rules = rules;
        Array.ForEach(Connections(), static connection => connection.Follow());
    }

    /// <summary>Frees the address, and drains the connections.</summary>
    public void Close()
    {
        (_isClosed, ClosedAt) = (true, services.Time.GetTimestamp());
        _socket?.Dispose();
        Array.ForEach(Connections(), static connection => connection.Drain());
        lock (_connections)
            EndIfEmpty();
    }

    /// <summary>Resets the connections that are left after <see cref="Close"/>.</summary>
    public void Abort()
    {
        _isAborted = true;
        Array.ForEach(Connections(), static connection => connection.Abort());
    }

    private Connection[] Connections()
    {
        lock (_connections)
            return [.. _connections];
    }

    private async Task AcceptAsync(Socket socket)
    {
        while (!_isClosed)
        {
            Socket? accepted = null;
            try
            {
                accepted = await socket.AcceptAsync().ConfigureAwait(false);
                if (HandleReserve.Refuses(accepted, services.Log) || !TryAdd(accepted))
                    accepted.Dispose();
            }
            catch (Exception error) when (Link.IsBreak(error))
            {
                accepted?.Dispose();
                // Without free handles or memory, the next try would fail at once.
                if (error is SocketException { SocketErrorCode: SocketError.TooManyOpenSockets or SocketError.NoBufferSpaceAvailable })
                    await Task.Delay(s_pauseAfterError, services.Time).ConfigureAwait(false);
            }
        }

        lock (_connections)
        {
            _isAccepting = false;
            EndIfEmpty();
        }
    }

    private bool TryAdd(Socket accepted)
    {
        lock (_connections)
        {
            if (_isAborted || (_rules.Plan.MaxConnections is > 0 and long limit && _connections.Count >= limit))
                return false;
            var connection = new Connection(accepted, this);
            _connections.Add(connection);
            if (_isClosed)
                connection.Drain();
            return ThreadPool.UnsafeQueueUserWorkItem(each => _ = ServeAsync(each), connection, preferLocal: false);
        }
    }

    private async Task ServeAsync(Connection connection)
    {
        try
        {
            await (await connection.OpenAsync().ConfigureAwait(false)).ConfigureAwait(false);
        }
        catch (Exception error)
        {
            services.NoteEnd(error);
        }

        lock (_connections)
            _connections.Remove(connection);
        connection.Dispose();
        lock (_connections)
            EndIfEmpty();
    }

    private void EndIfEmpty()
    {
        if (_isClosed && !_isAccepting && _connections.Count == 0)
            _ended.TrySetResult();
    }
}
