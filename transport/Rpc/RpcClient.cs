using System.Collections.Concurrent;
using System.Security.Authentication;
using Microsoft.Extensions.Logging;
using Praetor.Core;
using Praetor.Core.Background;
using Praetor.Core.Codec;
using Praetor.Core.Ports;
using Praetor.Transport.Framing;
using Praetor.Transport.Sockets;
using Praetor.Transport.Tls;

namespace Praetor.Transport.Rpc;

/// <summary>
/// Sends messages, calls and streams to other servers. Each server has shared connections, opened on demand: for messages, for messages that may overtake
/// these, and for calls. Busy event loops get further ones for their calls. Each stream has its own. Thread-safe.
/// </summary>
public sealed class RpcClient : IRpcClient, IAsyncDisposable
{
    private static readonly TimeSpan s_sweepPeriod = TimeSpan.FromSeconds(5);

    private readonly RpcOptions _options;
    private readonly TimeProvider _time;
    private readonly ILogger _log;
    private readonly Dialer _dialer;
    private readonly ConcurrentDictionary<LinkKey, PeerLink> _links = new();
    private readonly Duties _duties;

    /// <summary>Most connections for calls to one server. More loops than that share them.</summary>
    private readonly int _maxCallLinks;

    /// <summary>Creates a client without connecting. Connections use TLS if <paramref name="tls"/> is given.</summary>
    public RpcClient(NodeIdentity identity, RpcOptions options, TlsContext? tls, TimeProvider time, ILogger log)
    {
        _duties = new Duties(time);
        _options = options;
        _time = time;
        _log = log;
        _maxCallLinks = identity.IsServer ? 16 : 4;
        _dialer = new Dialer(identity, options, tls, time);
        _duties.Timer("idle RPC connections", Sweep).Every(s_sweepPeriod);
    }

    /// <summary>
    /// Called with the server's id when its message connection ends or cannot be established. Called on any thread; must not block.
    /// </summary>
    public Action<string>? Unreachable { get; set; }

    /// <summary>Called with the server's id when a connection for calls breaks or cannot be established. Must not block.</summary>
    public Action<string>? CallsLost { get; set; }

    /// <summary>Called with null for each connection that a server accepts, and otherwise with the failure. Must not block.</summary>
    public Action<RequestFailure?>? OnDialed
    {
        get => _dialer.OnDialed;
        set => _dialer.OnDialed = value;
    }

    /// <summary>Connects to other datacenters only through mesh gateways. Call it before the first call.</summary>
    public void UseGateways(IGatewayRoutes routes) => _dialer.Gateways = routes;

    /// <inheritdoc/>
    public void Send(
        ServerAddress to, ServerMethod method, ReadOnlySpan<byte> message, ReadOnlySpan<ReadOnlyMemory<byte>> rest = default) =>
        TrySend(to, method, message, rest);

    /// <inheritdoc/>
    public void SendAhead(ServerAddress to, ServerMethod method, ReadOnlySpan<byte> message)
    {
        if (to.Address.Length > 0)
            LinkTo(to, Lane.Messages, number: 1).TryGet()?.TrySend((byte)method, new FrameBody(message));
    }

    /// <summary>As <see cref="Send"/>, but returns false if the message was dropped on this node.</summary>
    public bool TrySend(
        ServerAddress to, ServerMethod method, ReadOnlySpan<byte> message, ReadOnlySpan<ReadOnlyMemory<byte>> rest = default) =>
        to.Address.Length > 0 && LinkTo(to, Lane.Messages).TryGet()?.TrySend((byte)method, new FrameBody(message, rest)) == true;

    /// <inheritdoc/>
    public ValueTask<ReadOnlyMemory<byte>> CallAsync(
        ServerAddress to, ServerMethod method, ReadOnlyMemory<byte> request, TimeSpan timeout, CancellationToken cancellation) =>
        CallAsync(to, method, request, default(CallHooks), timeout, cancellation);

    /// <inheritdoc/>
    public ValueTask<ReadOnlyMemory<byte>> CallAsync(
        ServerAddress to, ServerMethod method, ReadOnlyMemory<byte> request, PartReceiver? receiver, TimeSpan timeout,
        CancellationToken cancellation) => CallAsync(to, method, request, new CallHooks(receiver, null), timeout, cancellation);

    /// <inheritdoc/>
    public ValueTask<ReadOnlyMemory<byte>> CallAsync(
        ServerAddress to, ServerMethod method, ReadOnlyMemory<byte> request, TimeSpan timeout, SilencePolicy keepsWaiting,
        CancellationToken cancellation) => CallAsync(to, method, request, new CallHooks(null, keepsWaiting), timeout, cancellation);

    private async ValueTask<ReadOnlyMemory<byte>> CallAsync(
        ServerAddress to, ServerMethod method, ReadOnlyMemory<byte> request, CallHooks hooks, TimeSpan timeout,
        CancellationToken cancellation)
    {
        cancellation.ThrowIfCancellationRequested();
        int maxBytes = Math.Min(_options.MaxFrameBytes, CallerRights.MaxRequestBytes(method) ?? int.MaxValue);
        if (request.Length > maxBytes)
            throw new ServerCallException($"the request has {request.Length} bytes, more than {maxBytes}", mayHaveRun: false);
        long ticks = (long)(timeout.TotalSeconds * _time.TimestampFrequency);
        long dueAt = _time.GetTimestamp() + ticks;
        for (int attempt = 1; ; attempt++)
        {
            // A call with parts lasts, and would keep a further connection open after the load has ended.
            int number = hooks.Receiver is null && to.Datacenter.Length == 0 && EventLoop.Current is EpollLoop loop
                ? loop.Number % _maxCallLinks
                : 0;
            ClientConnection connection = (number > 0 ? LinkTo(to, Lane.Calls, number).TryGetIfBusy() : null)
                ?? LinkTo(to, Lane.Calls).TryGet() ?? throw new ServerCallException("this node stops", mayHaveRun: false);
            try
            {
                return await connection.CallAsync((byte)method, request, hooks, dueAt, ticks, cancellation).ConfigureAwait(false);
            }
            catch (ServerCallException lost) when (attempt == 1 && !lost.MayHaveRun && connection is { WasOpened: true, IsClosed: true })
            {
                // The connection had ended before this call, for example because the server restarted. Retry on a new one.
            }
        }
    }

    /// <inheritdoc/>
    public bool IsReceiving(ServerAddress from) => HasCallLink(from, static link => link.IsReceiving);

    /// <inheritdoc/>
    public bool IsStuck(ServerAddress to) => HasCallLink(to, static link => link.IsStuck);

    /// <inheritdoc/>
    public async Task SendStreamAsync(ServerAddress to, ServerMethod method, ReadOnlyMemory<byte> header, Stream body, Stream? reply, CancellationToken cancellation)
    {
        using var either = CancellationTokenSource.CreateLinkedTokenSource(_duties.Stopping, cancellation);
        using DialedConnection dialed = await _dialer.DialAsync(to, method is ServerMethod.HttpStream or ServerMethod.CopyKeys ? Lane.AgentStream : Lane.Stream, _options.DialTimeout, either.Token).ConfigureAwait(false);
        await new OutboundStream(dialed, to, _options, _time).SendAsync((byte)method, header, body, reply, either.Token).ConfigureAwait(false);
    }

    /// <summary>Opens a new connection and closes it. Returns why one side refuses the other; null also if the server is silent.</summary>
    public async Task<string?> TryHandshakeAsync(ServerAddress to, TimeSpan timeout, CancellationToken cancellation)
    {
        try
        {
            using DialedConnection dialed = await _dialer.DialAsync(to, Lane.Calls, timeout, cancellation).ConfigureAwait(false);
            return null;
        }
        catch (ServerCallException failed)
        {
            return failed.InnerException is AuthenticationException or InvalidDataException ? failed.InnerException.Message : null;
        }
    }

    /// <summary>Closes all connections. Pending calls fail.</summary>
    public async ValueTask DisposeAsync()
    {
        if (_duties.Stopping.IsCancellationRequested)
            return;
        await _duties.DisposeAsync().ConfigureAwait(false);
        foreach (PeerLink link in _links.Values)
            link.Close();
    }

    private bool HasCallLink(ServerAddress to, Func<PeerLink, bool> matches) => Enumerable.Range(0, _maxCallLinks)
        .Any(number => _links.GetValueOrDefault(new(to, Lane.Calls, number)) is { } link && matches(link));

    private PeerLink LinkTo(ServerAddress to, Lane lane, int number = 0)
    {
        if (_links.TryGetValue(new(to, lane, number), out PeerLink? link))
            return link;
        link = _links.GetOrAdd(new(to, lane, number),
            new PeerLink(_dialer, to, lane, number, _options, _time, _log, number > 0 ? OnFurtherLost : OnLost));
        if (_duties.Stopping.IsCancellationRequested)
            link.Close();
        return link;
    }

    /// <summary>Calls do without a further connection that cannot be opened. The one for overtaking messages is mostly idle.</summary>
    private void OnFurtherLost(ServerAddress to, Lane lane, ClientConnection ended)
    {
        if (lane == Lane.Calls && ended.WasOpened)
            OnLost(to, lane, ended);
    }

    private void OnLost(ServerAddress to, Lane lane, ClientConnection ended)
    {
        if (lane == Lane.Calls && !ended.WasIdle)
            CallsLost?.Invoke(to.Id);
        if (lane != Lane.Messages)
            return;
        bool isBroken = ended is { WasOpened: true, WasIdle: false };
        // Both connections use the same network path. After a partition, TCP may delay the calls for minutes, so a new connection is
        // faster.
        for (int number = 0; isBroken && number < _maxCallLinks; number++)
            _links.GetValueOrDefault(new LinkKey(to, Lane.Calls, number))?.Renew("the connection for messages broke");
        Unreachable?.Invoke(to.Id);
    }

    /// <summary>Closes idle connections and removes servers without one, so that old addresses do not accumulate.</summary>
    private void Sweep()
    {
        foreach (KeyValuePair<LinkKey, PeerLink> link in _links)
        {
            if (link.Value.Sweep())
                _links.TryRemove(link);
        }
    }

    private readonly record struct LinkKey(ServerAddress To, Lane Lane, int Number)
    {
        public override int GetHashCode() => QuickHash.Of(To.Address, (int)Lane + (Number << 8));
    }
}
