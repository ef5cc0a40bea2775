using System.Net;
using System.Text;
using Grpc.Core;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.Extensions.Logging;
using Praetor.Api.Http.Connections;
using Praetor.Transport.Sockets;

namespace Praetor.Api.Grpc.Serving;

/// <summary>
/// The listeners of the gRPC ports. Kestrel, the library and the services start with the first client that speaks HTTP/2. Add services and
/// listeners before the start; otherwise thread-safe.
/// </summary>
internal sealed class GrpcServer : IAsyncDisposable
{
    private const string OnlyHttp2 = "This is a gRPC port of Praetor. It speaks only HTTP/2; the HTTP API has a port of its own.";

    private readonly GrpcOptions _options;
    private readonly TimeProvider _time;
    private readonly GrpcLog _log;
    private readonly KestrelHost _kestrel;
    private readonly Lazy<GrpcMethods> _methods;
    private readonly List<Func<ServerServiceDefinition>> _services = [];
    private readonly List<SocketListener> _listeners = [];
    private readonly OpenConnections _open = new();
    private int _isDisposed;

    /// <summary>Creates the server. It does not listen yet.</summary>
    public GrpcServer(GrpcOptions options, TimeProvider time, ILogger log)
    {
        (_options, _time, _log) = (options, time, new GrpcLog(log, time));
        _kestrel = new KestrelHost(options.Limit);
        _methods = new(() => new GrpcMethods(_services, options, _log));
    }

    /// <summary>Limits the connections per client address.</summary>
    public AddressLimit Connections { get; } = new(0);

    private static ReadOnlySpan<byte> Preface => "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"u8;

    /// <summary>Adds a service. It is created at the first call of any service.</summary>
    public void Add(Func<ServerServiceDefinition> create) => _services.Add(create);

    /// <summary>Binds an address, and returns it with the actual port. Clients wait until <see cref="Start"/>.</summary>
    /// <exception cref="IOException">It is in use or cannot be bound.</exception>
    public EndPoint Listen(EndPoint endPoint)
    {
        _listeners.Add(SocketListener.Open(endPoint, _options.UnixSockets.Apply));
        return _listeners[^1].EndPoint;
    }

    /// <summary>Starts to answer.</summary>
    public void Start()
    {
        foreach (SocketListener listener in _listeners)
            _ = listener.AcceptAllAsync(socket => _ = AcceptAsync(socket), _options.UseEventLoops, _time, _log.Logger);
    }

    /// <summary>Resets all connections at once, because their streams never end by themselves, and waits for the handlers.</summary>
    public async ValueTask DisposeAsync()
    {
        if (Interlocked.Exchange(ref _isDisposed, 1) == 1)
            return;
        _listeners.ForEach(static listener => listener.Dispose());
        await _open.EndAsync(new CancellationToken(canceled: true)).ConfigureAwait(false);
        await _kestrel.StopAsync().ConfigureAwait(false);
    }

    private async Task AcceptAsync(AcceptedSocket socket)
    {
        IPAddress? source = socket.Client?.Address;
        bool isAdmitted = source is null || Connections.TryEnter(source);
        try
        {
            // The caller accepts other connections.
            await Task.Yield();
            if (!isAdmitted)
                _log.Refused(socket.Client, "its address has limits.grpc_max_conns_per_client connections");
            else if (_open.TrySet(socket, null))
                await ServeAsync(socket).ConfigureAwait(false);
        }
#pragma warning disable CA1031 // A fault in one connection must not go unnoticed, and must not end the others.
        catch (Exception fault)
#pragma warning restore CA1031
        {
            _log.Failed($"connection from {socket.Client}", fault);
        }
        finally
        {
            if (isAdmitted && source is not null)
                Connections.Leave(source);
            socket.Dispose();
            _open.Remove(socket);
        }
    }

    private async Task ServeAsync(AcceptedSocket socket)
    {
        var peeked = new PeekedSocket(socket);
        using (socket.AbortAfter(_options.HandshakeTimeout, _time))
        {
            if (!await BeginsHttp2Async(peeked).ConfigureAwait(false))
                return;
        }

        await new Http2Connection(peeked, AnswerAsync, _kestrel).RunAsync().ConfigureAwait(false);
    }

    /// <summary>Waits for the preface of HTTP/2. A client that sends something else is told so.</summary>
    private async Task<bool> BeginsHttp2Async(PeekedSocket socket)
    {
        while (Preface.StartsWith(socket.Seen.Span))
        {
            if (socket.Seen.Length == Preface.Length)
                return true;
            if (!await socket.PeekAsync(Preface.Length - socket.Seen.Length).ConfigureAwait(false))
                return false;
        }

        const byte TlsHandshake = 22;
        _log.Refused(socket.Client, socket.Seen.Span[0] == TlsHandshake ? "it speaks TLS, which needs ports.grpc_tls" : "it does not speak HTTP/2");
        string answer = $"HTTP/1.1 400 Bad Request\r\nContent-Type: text/plain; charset=utf-8\r\nConnection: close\r\n\r\n{OnlyHttp2}\n";
        await socket.SendAsync(Encoding.ASCII.GetBytes(answer)).ConfigureAwait(false);
        await socket.LingerAsync(_time).ConfigureAwait(false);
        return false;
    }

    private Task AnswerAsync(IFeatureCollection stream, IPEndPoint? client)
    {
        if (!GrpcMethods.IsCall(stream.GetRequiredFeature<IHttpRequestFeature>()))
        {
            stream.GetRequiredFeature<IHttpResponseFeature>().StatusCode = 404;
            return Task.CompletedTask;
        }

        try
        {
            return _methods.Value.AnswerAsync(stream, client);
        }
        catch (Exception fault)
        {
            // Kestrel answers 500, and logs nothing.
            _log.Failed("the services cannot be created", fault);
            throw;
        }
    }
}
