using System.Net.Security;
using Praetor.Api.Proxy.Links;
using Praetor.Api.Proxy.Listeners;
using Praetor.Api.Proxy.Messages;
using Praetor.Api.Proxy.Requests;
using Praetor.Api.Proxy.Security;
using Praetor.Transport.Http1;

namespace Praetor.Api.Proxy.Http1;

/// <summary>Serves the requests of a client's HTTP/1.1 connection, one after the other.</summary>
internal sealed class Http1Exchange(Connection connection) : Exchange(connection, new RequestHead(), connection.Watchdog)
{
    private static readonly byte[] s_continue = "HTTP/1.1 100 Continue\r\n\r\n"u8.ToArray();
    private static readonly byte[] s_processing = "HTTP/1.1 102 Processing\r\n\r\n"u8.ToArray();

    private readonly Link _link = connection.Link;
    private readonly MessageReader _reader = new(connection.Link, connection.Entrance!.HeadPolicy);
    private readonly MessageWriter _writer = new(connection.Link);
    private bool _closes;
    private bool _isOfEnvoy;

    public async Task RunAsync()
    {
        for (bool isFirst = true; !_closes; isFirst = false)
        {
            Watchdog.Watch(ProxyLimits.IdleConnection, isResting: true);
            try
            {
                if (_link.Unread.IsEmpty && !await _link.FillAsync(Watchdog.Token).ConfigureAwait(false))
                    return;
            }
            catch (OperationCanceledException) when (Connection.IsDraining && Watchdog.Reason == Expiry.Idle)
            {
                if (!await WaitForLastRequestAsync().ConfigureAwait(false))
                    return;
            }

            Watchdog.Watch(ProxyLimits.Head);
            Answer? refusal = null;
            try
            {
                while (!_reader.TryReadHead(Request))
                {
                    if (isFirst && ForeignBytes.AreNoRequest(_link.Unread.Span))
                        throw new BadMessageException("malformed request line");
                    if (!await _link.FillAsync(Watchdog.Token).ConfigureAwait(false))
                        return;
                }
            }
            catch (Exception error) when (error is BadMessageException or OperationCanceledException)
            {
                refusal = error is BadMessageException bad ? Answer.Malformed(bad.Status) : Answer.RequestIncomplete;
                if (isFirst && ForeignBytes.AreNoRequest(_link.Unread.Span))
                    Connection.NoteMismatch($"sent {ForeignBytes.NameOf(_link.Unread.Span)}");
                Request.Clear();
                (Request.Method, Request.Target, Request.Closes) = ("", "", true);
            }

            _isOfEnvoy |= isFirst && IsOfEnvoy();
            // HTTP/1.0 needs no host, but the next hop does.
            if (Request.IsHttp10 && string.IsNullOrEmpty(Request.Host))
                Request.Host = Connection.Destination?.ToString() ?? "localhost";
            await ServeAsync(_reader.BeginBody(Request), refusal).ConfigureAwait(false);
        }

        // A tunnel has ended both directions already.
        if (Record.Status != 101)
            await Connection.LingerAsync().ConfigureAwait(false);
    }

    public override ValueTask ContinueAsync() => _link.WriteAsync(s_continue, Watchdog.Token);

    public override Task TunnelAsync(Link upstream) =>
        Tunnel.RunAsync(_link, upstream, Watchdog, count => Record.BytesReceived += count, count => Record.BytesSent += count);

    protected override ValueTask WriteAsync(ResponseHead response, IBody? body)
    {
        // The rest of an unread body, and what follows a refused upgrade, must never be taken for a request.
        _closes = Request.Closes || !_reader.IsBodyComplete || Request.Upgrade is not null
            || Request.Method == "CONNECT" || Connection.IsDraining;
        ValueTask write = _writer.WriteAsync(response, body, _closes && response.Upgrade is null, !Request.IsHttp10, Watchdog.Token);
        return Request.IsHttp10 && response.ContentLength is null ? ResetUnlessWholeAsync(write) : write;
    }

    /// <summary>
    /// HTTP/1.1 cannot announce the end of an idle connection. But a proxy drops one on which bytes arrive unasked, and skips an interim
    /// response if its request is already on the way. So the proxies of the mesh get one, and none of their requests meets the end.
    /// Other programs may take it for their answer, and each later answer for that of the next request.
    /// </summary>
    private async Task<bool> WaitForLastRequestAsync()
    {
        Watchdog.Watch(ProxyLimits.IdleWhileDraining, isResting: true);
        if (Connection.Caller is not null && (_isOfEnvoy || _link.AgreedProtocol == ClientTls.ProxyHttp11))
            await _link.WriteAsync(s_processing, Watchdog.Token).ConfigureAwait(false);
        return await _link.FillAsync(Watchdog.Token).ConfigureAwait(false);
    }

    /// <summary>
    /// A program may pass on the header of Envoy's router. But a proxy that carries its bytes offers no protocol, and a program with TLS
    /// of its own has no reason to ask for the server name of a cluster.
    /// </summary>
    private bool IsOfEnvoy() => _link.AgreedProtocol == SslApplicationProtocol.Http11
        && Connection.ServerName?.Split('.') is [_, .., "internal" or "external" or "query", _, "consul"]
        && Request.Headers.Find("x-envoy-expected-rq-timeout-ms") is not null;

    /// <summary>The end of the connection is the end of such a body, so only a reset can show that it broke off.</summary>
    private async ValueTask ResetUnlessWholeAsync(ValueTask write)
    {
        try
        {
            await write.ConfigureAwait(false);
        }
        catch (Exception error) when (Link.IsBreak(error))
        {
            _link.Abort();
            throw;
        }
    }
}
