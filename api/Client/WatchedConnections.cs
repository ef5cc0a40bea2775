using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using System.Runtime.CompilerServices;
using Praetor.Core.Background;
using Praetor.Runtime.Outbound;

namespace Praetor.Api.Client;

/// <summary>
/// The connections of a client that leaves a silent server (mesh 7.1). TCP cannot tell that, because the kernel of a stopped process still
/// acknowledges. So HTTP/2 has pings, and HTTP/1.1 has short waits with a <see cref="SilenceLimit"/>. Thread-safe.
/// </summary>
internal sealed class WatchedConnections(TimeProvider time)
{
    private const int Probes = 3;

    private static readonly TimeSpan s_silenceWithPings = TimeSpan.FromSeconds(7);

    /// <summary>Silences of connections with pings are in a row if less time lies between them.</summary>
    private static readonly TimeSpan s_row = TimeSpan.FromMinutes(2);

    /// <summary>A connection that has been heard since is not one of a server that has just missed its limit.</summary>
    private static readonly TimeSpan s_lately = TimeSpan.FromSeconds(3);

    private static readonly TimeSpan s_waitWithoutPings = TimeSpan.FromSeconds(4);

    /// <summary>Longer than a server holds a request while it has no leader.</summary>
    private static readonly TimeSpan s_silence = TimeSpan.FromSeconds(8);

    /// <summary>Short, because the silent server may be behind the same address as the others. One lost SYN fits into it.</summary>
    private static readonly TimeSpan s_handshake = TimeSpan.FromSeconds(1.5);

    private static readonly TimeSpan s_longestLimit = TimeSpan.FromSeconds(30);

    private readonly Lock _gate = new();
    private readonly ConcurrentDictionary<WatchedConnection, bool> _open = new();

    /// <summary>The connection that each request has caused. The handler passes nothing else from one step of it to the next.</summary>
    private readonly ConditionalWeakTable<HttpRequestMessage, WatchedConnection> _newest = [];

    /// <summary>Silences in a row by path. The quick answers of one path must not keep a slow one from getting its time.</summary>
    private readonly ConcurrentDictionary<string, int> _silences = new();

    private volatile bool _hasPings;
    private int _leaves;
    private int _missedHandshakes;
    private long _missedAt;
    private int _silentConnections;
    private long _silentAt;
    private TimeSpan _lastHandshake;
    private IPAddress? _used;
    private IPAddress? _failed;

    /// <summary>The runtime looks once a second, so this means a ping after 3 s of silence.</summary>
    public static TimeSpan PingDelay { get; } = TimeSpan.FromSeconds(2.5);

    /// <summary>The longest wait of a blocking query with which a silence is still noticed.</summary>
    public TimeSpan LongestWait => _hasPings ? TimeSpan.MaxValue : s_waitWithoutPings;

    /// <summary>The longest silence of a connection with pings. If that is missed again and again, the link is taken to be slow.</summary>
    public TimeSpan PatienceWithPings
    {
        get
        {
            lock (_gate)
                return Doubled(s_silenceWithPings, SilencesInRow - 1);
        }
    }

    private int SilencesInRow => time.GetElapsedTime(_silentAt) < s_row ? _silentConnections : 0;

    /// <summary>Finds the addresses of a host.</summary>
    public Func<string, CancellationToken, Task<IPAddress[]>> Resolve { get; init; } = SystemResolver.ResolveAsync;

    /// <summary>Opens a connection for a handler: by TCP, or else with the given way to a Unix socket.</summary>
    public async ValueTask<Stream> ConnectAsync(
        SocketsHttpConnectionContext context, Func<CancellationToken, Task<Socket>>? dialLocal, CancellationToken cancellation)
    {
        // A slow resolver is no fault of the server, so the limit begins after the lookup.
        DnsEndPoint target = context.DnsEndPoint;
        IPAddress[] addresses = dialLocal is null ? await Resolve(target.Host.Trim('[', ']'), cancellation).ConfigureAwait(false) : [];
        long begun = time.GetTimestamp();
        TimeSpan patience = PatienceForHandshake();
        using CancellationTokenSource limit = time.Deadline(patience);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(limit.Token, cancellation);
        try
        {
            Task<Socket> dialing = dialLocal?.Invoke(either.Token) ?? DialAsync(addresses, target.Port, either.Token);
            var connection = new WatchedConnection(await dialing.ConfigureAwait(false), this, time, begun);
            _open[connection] = true;
            _newest.AddOrUpdate(context.InitialRequestMessage, connection);
            connection.LimitHandshake(patience);
            return connection;
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            NoteMissedHandshake(begun);
            throw new SocketException((int)SocketError.TimedOut);
        }
    }

    /// <summary>The handler calls this after TLS, if there is any.</summary>
    public Stream Establish(SocketsHttpPlaintextStreamFilterContext context)
    {
        bool hasPings = context.NegotiatedHttpVersion.Major > 1;
        _hasPings = hasPings;
        if (_newest.TryGetValue(context.InitialRequestMessage, out WatchedConnection? connection))
            connection.BeginHttp(hasPings, hasTls: context.PlaintextStream != connection);
        return context.PlaintextStream;
    }

    /// <summary>Sends a request and reads its answer.</summary>
    /// <param name="method">Method.</param>
    /// <param name="target">Path and query.</param>
    /// <param name="exchange">Does it within the limit.</param>
    /// <param name="cancellation">Ends the request.</param>
    /// <exception cref="HttpRequestException">No whole answer has arrived.</exception>
    public async Task<ApiAnswer> ExchangeAsync(
        HttpMethod method, string target, Func<SilenceLimit, Task<ApiAnswer>> exchange, CancellationToken cancellation)
    {
        string path = target.Split('?', 2)[0];
        int silences = _silences.GetValueOrDefault(path);
        int leaves = Volatile.Read(ref _leaves);
        // Plain HTTP has no handshake that shows a stopped process. So the first retries of a read stand in for one.
        bool isProbe = silences is > 0 and <= Probes && method == HttpMethod.Get && !target.Contains("wait=", StringComparison.Ordinal);
        TimeSpan patience = Doubled(s_silence, silences - Probes - 1);
        using var limit = new SilenceLimit(time, isProbe ? s_handshake : patience, patience, () => !_hasPings, cancellation);
        try
        {
            ApiAnswer answer = await exchange(limit).ConfigureAwait(false);
            _silences.TryRemove(path, out _);
            return answer;
        }
        catch (Exception failure) when (failure is HttpRequestException or OperationCanceledException or IOException
            && !cancellation.IsCancellationRequested)
        {
            lock (_gate)
                _failed = _used;
            bool isSilent = limit.Token.IsCancellationRequested;
            if (isSilent && !isProbe)
                CloseQuiet();
            if (isSilent || leaves != Volatile.Read(ref _leaves))
            {
                _silences[path] = silences + 1;
                throw new HttpRequestException(null, new SilentServerException());
            }

            if (failure is IOException)
                throw new HttpRequestException(failure.Message, failure);
            throw;
        }
    }

    /// <summary>Notes that a connection is established.</summary>
    public void NoteHandshake(TimeSpan duration)
    {
        lock (_gate)
        {
            _missedHandshakes = 0;
            _lastHandshake = duration;
        }
    }

    /// <summary>Notes that one was not established in time. Those that fail side by side count once.</summary>
    public void NoteMissedHandshake(long begunAt)
    {
        lock (_gate)
        {
            _failed = _used;
            if (begunAt < _missedAt)
                return;
            _missedHandshakes++;
            _missedAt = time.GetTimestamp();
        }
    }

    /// <summary>Notes that one with pings has fallen silent.</summary>
    public void NoteSilence()
    {
        lock (_gate)
        {
            _failed = _used;
            _silentConnections = SilencesInRow + 1;
            _silentAt = time.GetTimestamp();
        }
    }

    /// <summary>Notes that one is closed.</summary>
    public void Forget(WatchedConnection connection) => _open.TryRemove(connection, out _);

    private static TimeSpan Doubled(TimeSpan first, int times)
    {
        TimeSpan doubled = first * (1 << Math.Clamp(times, 0, 8));
        return doubled < s_longestLimit ? doubled : s_longestLimit;
    }

    /// <summary>Closes the idle ones too, because a retry could take one of them to the same server.</summary>
    private void CloseQuiet()
    {
        Interlocked.Increment(ref _leaves);
        foreach (WatchedConnection connection in _open.Keys.Where(static each => each.Silence >= s_lately))
            connection.Dispose();
    }

    /// <summary>Races the addresses in their order, and begins behind the one that has failed last.</summary>
    private async Task<Socket> DialAsync(IPAddress[] addresses, int port, CancellationToken cancellation)
    {
        int first;
        lock (_gate)
            first = Array.IndexOf(addresses, _failed) + 1;
        ConcurrentDictionary<Socket, IPAddress> connected = new();
        Socket winner = await new AddressRace(time).ConnectAsync([.. addresses[first..], .. addresses[..first]], TryAsync, cancellation)
            .ConfigureAwait(false);
        lock (_gate)
            _used = connected[winner];
        return winner;

        async Task<Socket> TryAsync(IPAddress address, CancellationToken lost)
        {
            // If the time runs out, the next dial begins behind the last address that was tried.
            lock (_gate)
                _used = address;
            Socket socket = await SystemResolver.ConnectAsync(address, port, SocketType.Stream, lost).ConfigureAwait(false);
            connected[socket] = address;
            return socket;
        }
    }

    /// <summary>The second try has the same limit, since it may meet the same server. Later ones take the link to be slow.</summary>
    private TimeSpan PatienceForHandshake()
    {
        lock (_gate)
            return Doubled(2 * _lastHandshake > s_handshake ? 2 * _lastHandshake : s_handshake, _missedHandshakes - 1);
    }
}
