using System.Collections.Concurrent;
using Microsoft.Extensions.Logging;
using Praetor.Core.Ports;
using Praetor.Transport.Framing;
using Praetor.Transport.Tls;

namespace Praetor.Transport.Rpc;

/// <summary>
/// Sends messages, calls and streams to other servers. Each server has shared connections, opened on demand: for messages, for messages that may overtake
/// these, and for calls. Each stream has its own. Thread-safe.
/// </summary>
public sealed class RpcClient : IRpcClient, IAsyncDisposable
{
    private static readonly TimeSpan s_sweepPeriod = TimeSpan.FromSeconds(5);

    private readonly RpcOptions _options;
    private readonly TimeProvider _time;
    private readonly ILogger _log;
    private readonly Dialer _dialer;
    private readonly ConcurrentDictionary<(ServerAddress To, Lane Lane, bool IsAhead), PeerLink> _links = new();
    private readonly CancellationTokenSource _stopping = new();
    private readonly ITimer _sweep;

    /// <summary>Creates a client without connecting. Connections use TLS if <paramref name="tls"/> is given.</summary>
    public RpcClient(NodeIdentity identity, RpcOptions options, TlsContext? tls, TimeProvider time, ILogger log)
    {
        _options = options;
        _time = time;
        _log = log;
        _dialer = new Dialer(identity, options, tls, time);
        _sweep = time.CreateTimer(static client => ((RpcClient)client!).Sweep(), this, s_sweepPeriod, s_sweepPeriod);
    }

    /// <summary>
    /// Called with the server's id when its message connection ends or cannot be established. Called on any thread; must not block.
    /// </summary>
    public Action<string>? Unreachable { get; set; }

    /// <summary>Connects to other datacenters only through mesh gateways. Call it before the first call.</summary>
    public void UseGateways(IGatewayRoutes routes) => _dialer.Gateways = routes;

    /// <inheritdoc/>
    public void Send(ServerAddress to, ServerMethod method, ReadOnlySpan<byte> message) => TrySend(to, method, message);

    /// <inheritdoc/>
    public void SendAhead(ServerAddress to, ServerMethod method, ReadOnlySpan<byte> message)
    {
        if (to.Address.Length > 0)
            LinkTo(to, Lane.Messages, isAhead: true).TryGet()?.TrySend((byte)method, message);
    }

    /// <summary>As <see cref="Send"/>, but returns false if the message was dropped on this node.</summary>
    public bool TrySend(ServerAddress to, ServerMethod method, ReadOnlySpan<byte> message) =>
        to.Address.Length > 0 && LinkTo(to, Lane.Messages).TryGet() is { } connection && connection.TrySend((byte)method, message);

    /// <inheritdoc/>
    public async ValueTask<ReadOnlyMemory<byte>> CallAsync(ServerAddress to, ServerMethod method, ReadOnlyMemory<byte> request, TimeSpan timeout,
        CancellationToken cancellation)
    {
        cancellation.ThrowIfCancellationRequested();
        int maxBytes = Math.Min(_options.MaxFrameBytes, CallerRights.MaxRequestBytes(method) ?? int.MaxValue);
        if (request.Length > maxBytes)
            throw new ServerCallException($"the request has {request.Length} bytes, more than {maxBytes}", mayHaveRun: false);
        long dueAt = _time.GetTimestamp() + (long)(timeout.TotalSeconds * _time.TimestampFrequency);
        for (int attempt = 1; ; attempt++)
        {
            ClientConnection connection = LinkTo(to, Lane.Calls).TryGet() ?? throw new ServerCallException("this node stops", mayHaveRun: false);
            try
            {
                return await connection.CallAsync((byte)method, request, dueAt, cancellation).ConfigureAwait(false);
            }
            catch (ServerCallException lost) when (attempt == 1 && !lost.MayHaveRun && connection is { WasOpened: true, IsClosed: true })
            {
                // The connection had ended before this call, for example because the server restarted. Retry on a new one.
            }
        }
    }

    /// <inheritdoc/>
    public async Task SendStreamAsync(ServerAddress to, ServerMethod method, ReadOnlyMemory<byte> header, Stream body, Stream? reply, CancellationToken cancellation)
    {
        using var either = CancellationTokenSource.CreateLinkedTokenSource(_stopping.Token, cancellation);
        using DialedConnection dialed = await _dialer.DialAsync(to, method is ServerMethod.HttpStream or ServerMethod.CopyKeys ? Lane.AgentStream : Lane.Stream, _options.DialTimeout, either.Token).ConfigureAwait(false);
        await new OutboundStream(dialed, to, _options, _time).SendAsync((byte)method, header, body, reply, either.Token).ConfigureAwait(false);
    }

    /// <summary>Closes all connections. Pending calls fail.</summary>
    public async ValueTask DisposeAsync()
    {
        if (_stopping.IsCancellationRequested)
            return;
        await _stopping.CancelAsync().ConfigureAwait(false);
        await _sweep.DisposeAsync().ConfigureAwait(false);
        foreach (PeerLink link in _links.Values)
            link.Close();
        _stopping.Dispose();
    }

    private PeerLink LinkTo(ServerAddress to, Lane lane, bool isAhead = false)
    {
        if (_links.TryGetValue((to, lane, isAhead), out PeerLink? link))
            return link;
        // The connection for overtaking messages is mostly idle. Its end tells nothing about the server.
        link = _links.GetOrAdd((to, lane, isAhead), new PeerLink(_dialer, to, lane, _options, _time, _log, isAhead ? static (_, _, _) => { } : OnLost));
        if (_stopping.IsCancellationRequested)
            link.Close();
        return link;
    }

    private void OnLost(ServerAddress to, Lane lane, bool isBroken)
    {
        if (lane != Lane.Messages)
            return;
        // Both connections use the same network path. After a partition, TCP may delay the calls for minutes, so a new connection is
        // faster.
        if (isBroken && _links.TryGetValue((to, Lane.Calls, false), out PeerLink? calls))
            calls.Renew("the connection for messages broke");
        Unreachable?.Invoke(to.Id);
    }

    /// <summary>Closes idle connections and removes servers without one, so that old addresses do not accumulate.</summary>
    private void Sweep()
    {
        foreach (KeyValuePair<(ServerAddress To, Lane Lane, bool IsAhead), PeerLink> link in _links)
        {
            link.Value.CloseIfIdle();
            if (link.Value.IsEmpty)
                _links.TryRemove(link);
        }
    }
}
