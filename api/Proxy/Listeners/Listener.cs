using System.Diagnostics.CodeAnalysis;
using System.Net.Sockets;
using Microsoft.Extensions.Logging;
using Praetor.Api.Proxy.Links;
using Praetor.Core;
using Praetor.Core.Background;
using Praetor.Transport.Sockets;

namespace Praetor.Api.Proxy.Listeners;

/// <summary>A listening socket and its connections. Both outlast changes of its rules. One caller at a time changes it.</summary>
[SuppressMessage("Design", "CA1001", Justification = "A source of tokens without a timer holds nothing.")]
internal sealed class Listener(ListenerRules first, ProxyServices services)
{
    private static readonly TimeSpan s_pauseAfterError = TimeSpan.FromMilliseconds(50);

    private readonly HashSet<Connection> _connections = [];
    private readonly TaskCompletionSource _ended = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly CancellationTokenSource _releasing = new();
    private readonly LogPace _mismatchPace = new(services.Time);
    private readonly DutyState _opening = services.Duties.State("proxy listener");
    private volatile ListenerRules _rules = first;
    private volatile bool _isClosed;
    private volatile bool _isAborted;
    private TaskCompletionSource? _accepting;
    private Socket? _socket;
    private string _address = first.Place;
    private string _error = "";
    private string _lastMismatch = "";
    private long _mismatches;

    public ProxyServices Services => services;

    public ListenerRules Rules => _rules;

    public string Name => _rules.Plan.Name;

    public RefusalLog Refusals { get; } = new(services);

    /// <summary>When it was closed, as a timestamp.</summary>
    public long ClosedAt { get; private set; }

    /// <summary>Completes when it is closed and has no connections.</summary>
    public Task Ended => _ended.Task;

    public ListenerStatus Status => new(Name, _address, Connections().Length, _error)
    {
        Mismatches = Volatile.Read(ref _mismatches),
        Mismatch = _lastMismatch,
    };

    public bool HasDraining => Array.Exists(Connections(), static connection => connection.IsDraining);

    /// <summary>Binds, unless it is open. A failure is logged once, and shown in <see cref="Status"/>.</summary>
    public void Open()
    {
        if (_socket is not null || _releasing.IsCancellationRequested)
            return;
        try
        {
            _socket = ListeningSocket.Inherit(_rules.Plan, services.Options.Inherited) ?? ListeningSocket.Open(_rules.Plan, services.Log);
        }
        catch (Exception error) when (error is SocketException or IOException or FormatException or ArgumentException or UnauthorizedAccessException)
        {
            if (_error != error.Message)
                ProxyLog.CannotListen(services.Log, Name, _error = error.Message);
            _opening.Set($"{Name}: {error.Message}");
            return;
        }

        (_address, _error, _accepting) = ($"{_socket.LocalEndPoint}", "", new(TaskCreationOptions.RunContinuationsAsynchronously));
        _opening.Set(null);
        ProxyLog.Listening(services.Log, Name, _address);
        ThreadPool.UnsafeQueueUserWorkItem(
            socket => services.Duties.Track("proxy listener", AcceptAsync(socket)), _socket, preferLocal: false);
    }

    /// <summary>A client does not speak the HTTP that its entrance expects (dataplane 12.1). Any thread may call this.</summary>
    public void NoteMismatch(Entrance entrance, string what)
    {
        string advice = entrance.IsEdge ? "" : "; a service without HTTP needs Protocol = \"tcp\" in its service-defaults";
        string text = _lastMismatch = $"protocol mismatch: the listener expects HTTP, but a client {what}{advice}";
        Interlocked.Increment(ref _mismatches);
        entrance.Stats.ProtocolErrors.Add(1);
        // Scanners send anything to a public port.
        if (_mismatchPace.IsDue())
            ProxyLog.Mismatch(services.Log, entrance.IsEdge ? LogLevel.Debug : LogLevel.Warning, Name, text);
    }

    public void Update(ListenerRules rules)
    {
        _rules = rules;
        Array.ForEach(Connections(), static connection => connection.Follow());
    }

    /// <summary>Drains the present connections. New ones are served as before.</summary>
    public void DrainPresent() => Array.ForEach(Connections(), static connection => connection.Drain());

    /// <summary>Stops accepting, and gives up the socket with the connections in its backlog. Null if it is not open.</summary>
    public async Task<Socket?> ReleaseAsync()
    {
        await _releasing.CancelAsync().ConfigureAwait(false);
        await (_accepting?.Task ?? Task.CompletedTask).ConfigureAwait(false);
        return Interlocked.Exchange(ref _socket, null);
    }

    /// <summary>Frees the address, and drains the connections.</summary>
    public void Close()
    {
        (_isClosed, ClosedAt) = (true, services.Time.GetTimestamp());
        _opening.Set(null);
        if (_socket is not null)
        {
            _socket.Dispose();
            ListeningSocket.RemoveFile(_rules.Plan);
        }

        DrainPresent();
        EndIfEmpty();
    }

    /// <summary>Resets the connections that drain. After <see cref="Close"/> those are all.</summary>
    public void AbortDraining(string limit)
    {
        _isAborted = _isClosed;
        Connection[] connections = Array.FindAll(Connections(), static connection => connection.IsDraining);
        if (connections.Count(static connection => connection.Watchdog.IsBusy) is > 0 and int count)
            ProxyLog.DrainCut(services.Log, Name, count, limit);
        Array.ForEach(connections, static connection => connection.Abort());
    }

    private Connection[] Connections()
    {
        lock (_connections)
            return [.. _connections];
    }

    private async Task AcceptAsync(Socket socket)
    {
        while (!_isClosed && !_releasing.IsCancellationRequested)
        {
            Socket? accepted = null;
            try
            {
                accepted = await socket.AcceptAsync(_releasing.Token).ConfigureAwait(false);
                if (HandleReserve.Refuses(accepted, services.Log) || !TryAdd(accepted))
                    accepted.Dispose();
            }
            catch (Exception error)
            {
                accepted?.Dispose();
                services.NoteEnd(error);
                // Without free handles or memory, the next try would fail at once.
                if (!Link.IsBreak(error)
                    || error is SocketException { SocketErrorCode: SocketError.TooManyOpenSockets or SocketError.NoBufferSpaceAvailable })
                    await services.Time.Delay(s_pauseAfterError).ConfigureAwait(false);
            }
        }

        _accepting!.SetResult();
        EndIfEmpty();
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
            return ThreadPool.UnsafeQueueUserWorkItem(
                each => services.Duties.Track("proxy connection", ServeAsync(each)), connection, preferLocal: false);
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
        EndIfEmpty();
    }

    private void EndIfEmpty()
    {
        lock (_connections)
        {
            if (_isClosed && _accepting is not { Task.IsCompleted: false } && _connections.Count == 0)
                _ended.TrySetResult();
        }
    }
}
