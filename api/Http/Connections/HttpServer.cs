using System.Net;
using System.Net.Sockets;
using Praetor.Api.Config;
using Praetor.Api.Http.Pipeline;
using Praetor.Core.Background;
using Praetor.Transport.Sockets;
using Praetor.Transport.Tls;

namespace Praetor.Api.Http.Connections;

/// <summary>The listeners of the HTTP API. Complete the route table before the start, and start it once. Otherwise thread-safe.</summary>
public sealed class HttpServer : IAsyncDisposable
{
    /// <summary>How long a connection beyond the limit waits for the place of one that is closing.</summary>
    private static readonly TimeSpan s_roomLimit = TimeSpan.FromSeconds(2);

    private readonly ApiServices _services;
    private readonly ApiApplication _application;
    private readonly ExchangePools _exchanges;
    private readonly KestrelHost _kestrel;
    private readonly ConnectionLimit _limit;
    private readonly RequestTimers? _timers;
    private readonly OpenConnections _open = new();
    private readonly List<SocketListener> _listeners = [];
    private readonly Action<AcceptedSocket> _noteHalfClosed;
    private readonly Func<Task?> _makeRoom;
    private int _isDisposed;

    /// <summary>Creates the server. It does not listen yet.</summary>
    public HttpServer(ApiServices services, RouteTable routes)
    {
        _services = services;
        _application = new ApiApplication(services, routes);
        _exchanges = new ExchangePools(services);
        HttpTimeouts? timeouts = services.Options.Timeouts;
        _timers = timeouts is null ? null : new RequestTimers(timeouts, services.Time, services.Log);
        _kestrel = new KestrelHost(limits => Http2Connection.Limit(limits, services.Options.MaxHeaderBytes, timeouts))
        {
            CompressesHeaders = false,
        };
        Connections = new AddressLimit(services.Options.MaxConnectionsPerClient);
        _limit = new ConnectionLimit(Connections, services.Time, services.Log);
        _noteHalfClosed = _open.NoteHalfClosed;
        _makeRoom = () => _open.EndHalfClosed(null, services.Time);
    }

    /// <summary>Addresses of the listeners, in the order of the configuration, with the actual ports.</summary>
    public IReadOnlyList<EndPoint> EndPoints => _listeners.ConvertAll(static listener => listener.EndPoint);

    /// <summary>Limits the connections per client address.</summary>
    public AddressLimit Connections { get; }

    /// <summary>Takes the new connections of these listeners from now on. Optional.</summary>
    internal HttpServer? Successor { get; set; }

    /// <inheritdoc cref="OpenConnections.HalfClosedCount"/>
    internal int HalfClosedCount => _open.HalfClosedCount;

    /// <summary>After a failed start, the position of the end point that has failed. The plain ones come first.</summary>
    internal int FailedAt { get; private set; }

    /// <summary>Binds all end points (<see cref="IPEndPoint"/> or <see cref="UnixDomainSocketEndPoint"/>) and serves them.</summary>
    /// <param name="plain">End points without TLS.</param>
    /// <param name="secured">End points with TLS.</param>
    /// <param name="tls">Their certificates.</param>
    /// <exception cref="IOException">An address is in use or cannot be bound; nothing stays bound.</exception>
    public void Start(IReadOnlyList<EndPoint> plain, IReadOnlyList<EndPoint>? secured = null, TlsContext? tls = null)
    {
        HttpOptions options = _services.Options;
        TlsListener? securing = secured is { Count: > 0 }
            ? new(tls ?? throw new ArgumentNullException(nameof(tls)), options.Config.Limits.HttpsHandshakeTimeout.OrLongest(),
                _services.Time, _services.Log)
            : null;
        try
        {
            foreach (EndPoint endPoint in plain.Concat(secured ?? []))
                _listeners.Add(SocketListener.Open(endPoint, path => options.UnixSockets.Apply(path, _services.Log)));
        }
        catch
        {
            FailedAt = _listeners.Count;
            CloseListeners();
            throw;
        }

        HandleReserve.AddHolder(this, _makeRoom);
        for (int i = 0; i < _listeners.Count; i++)
        {
            TlsListener? own = i < plain.Count ? null : securing;
            _listeners[i].WhenRoom = PaceAsync;
            _listeners[i].Start(socket => (Successor ?? this).Accept(socket, own), options.UseEventLoops, _services.Time, _services.Log);
            HttpLog.Listening(_services.Log, _listeners[i].EndPoint.ToString() ?? "");
        }
    }

    /// <summary>Stops listening and waits for running requests. Resets their connections when the token is cancelled.</summary>
    public Task StopAsync(CancellationToken cancellation = default)
    {
        CloseListeners();
        HandleReserve.RemoveHolder(this);
        return _open.EndAsync(cancellation);
    }

    /// <summary>Stops at once.</summary>
    public async ValueTask DisposeAsync()
    {
        if (Interlocked.Exchange(ref _isDisposed, 1) == 1)
            return;
        await StopAsync(new CancellationToken(canceled: true)).ConfigureAwait(false);
        await _kestrel.StopAsync().ConfigureAwait(false);
    }

    /// <summary>Answers a request that has begun at a server whose <see cref="Successor"/> this is.</summary>
    internal ValueTask AdoptAsync(ApiRequest request)
    {
        (request.Services, request.IsWait) = (_services, false);
        return new ValueTask(_application.ServeAsync(request));
    }

    /// <summary>Takes a connection, and closes it at its end.</summary>
    internal void Accept(AcceptedSocket socket, TlsListener? tls = null) =>
        Duties.OfProcess.Track("HTTP connection", _limit.TryEnter(socket) ? ServeAsync(socket, tls) : ServeAtLimitAsync(socket, tls));

    private static RequestTimer TimerOf(AcceptedSocket socket, RequestTimers timers) =>
        new(timers, socket.Client, () => socket.Shutdown(SocketShutdown.Both), socket.Abort);

    /// <summary>
    /// While long requests compete, accepts no faster than the thread pool serves them. A cgroup pays for the unread bytes of a connection
    /// only once it is accepted.
    /// </summary>
    private async Task PaceAsync(CancellationToken stopping)
    {
        if (_services.Budgets.Bodies.IsContended || _services.Budgets.Heads.IsContended)
            await Task.Yield();
    }

    private void CloseListeners() => _listeners.ForEach(static listener => listener.Dispose());

    private async Task ServeAtLimitAsync(AcceptedSocket socket, TlsListener? tls)
    {
        if (_open.EndHalfClosed(socket.Client?.Address, _services.Time) is { } room)
            await room.WithinAsync(s_roomLimit, _services.Time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await (_limit.TryEnter(socket) ? ServeAsync(socket, tls) : _limit.RefuseAsync(socket)).ConfigureAwait(false);
    }

    private async Task ServeAsync(AcceptedSocket plain, TlsListener? tls)
    {
        AcceptedSocket? socket = plain;
        RequestTimer? timer = null;
        plain.OnHalfClosed = _noteHalfClosed;
        try
        {
            if (tls is not null)
                socket = _open.TrySet(plain, null) ? await tls.SecureAsync(plain).ConfigureAwait(false) : null;
            if (socket is null)
                return;
            IClientConnection connection = socket is TlsSocket { IsHttp2: true }
                ? new Http2Connection(
                    socket, (stream, client) => new Http2Exchange(stream, client).AnswerAsync(_application, _timers, _makeRoom), _kestrel)
                {
                    HalfCloseClock = _services.Time,
                    GathersWrites = true,
                }
                : new Http1Connection(socket, _application, _exchanges, timer = _timers is null ? null : TimerOf(socket, _timers))
                {
                    MakeRoom = _makeRoom,
                };
            if (_open.TrySet(plain, connection))
                await connection.RunAsync().ConfigureAwait(false);
        }
#pragma warning disable CA1031 // A fault in one connection must not go unnoticed, and must not end the others.
        catch (Exception fault)
#pragma warning restore CA1031
        {
            HttpLog.ConnectionFailed(_services.Log, plain.Client?.ToString() ?? "", fault);
        }
        finally
        {
            timer?.Dispose();
            _limit.Leave(plain);
            (socket ?? plain).Dispose();
            _open.Remove(plain);
        }
    }
}
