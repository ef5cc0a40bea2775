using System.Net;
using System.Text;
using Grpc.Core;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.Extensions.Logging;
using Praetor.Api.Http.Connections;
using Praetor.Api.Proxy.Links;
using Praetor.Core.Background;
using Praetor.Transport.Sockets;

namespace Praetor.Api.Grpc.Serving;

/// <summary>
/// The listeners of the gRPC ports. Kestrel, the library and the services start with the first client that speaks HTTP/2. Add services and
/// listeners before the start; otherwise thread-safe.
/// </summary>
internal sealed class GrpcServer : IAsyncDisposable
{
    private const string OnlyHttp2 = "This is a gRPC port of Praetor. It speaks only HTTP/2; the HTTP API has a port of its own.";
    private const string NotTheApi = "This is a gRPC port of Praetor. The HTTP API has a port of its own.\n";

    /// <summary>On average. A call takes memory before its token is checked, and consul-dataplane needs about four.</summary>
    private const int CallsPerConnection = 8;

    private readonly GrpcOptions _options;
    private readonly TimeProvider _time;
    private readonly GrpcLog _log;
    private readonly KestrelHost _kestrel;
    private readonly Lazy<GrpcMethods> _methods;
    private readonly List<Action<ServiceBinderBase>> _services = [];
    private readonly List<(SocketListener Socket, GrpcTls? Tls)> _listeners = [];
    private readonly AddressLimit _connections = new(0);
    private readonly AddressLimit _calls = new(0);
    private readonly UnprovenConnections _unproven;
    private readonly OpenConnections _open = new();
    private readonly Duties _duties;
    private int _isDisposed;

    /// <summary>Creates the server. It does not listen yet.</summary>
    public GrpcServer(GrpcOptions options, TimeProvider time, ILogger log)
    {
        _duties = new Duties(time);
        (_options, _time, _log) = (options, time, new GrpcLog(log, time));
        _unproven = new UnprovenConnections(options.Host.GrpcUnprovenConnections);
        _kestrel = new KestrelHost(options.Limit) { TakesAnyAuthority = true };
        _methods = new(() => new GrpcMethods(_services, options, _calls, _log));
    }

    /// <summary>Limits the connections per client address, and with them its calls. 0 means no limit.</summary>
    public int MaxConnectionsPerAddress
    {
        set => (_connections.MaxPerAddress, _calls.MaxPerAddress) = (value, (int)Math.Min((long)value * CallsPerConnection, int.MaxValue));
    }

    /// <summary>Answers the requests that are not gRPC calls. Optional.</summary>
    public ProxyRoutes? ProxyRoutes { get; set; }

    private static ReadOnlySpan<byte> Preface => "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"u8;

    /// <summary>Adds a service. It is created at the first call of any service.</summary>
    public void Add(Action<ServiceBinderBase> bind) => _services.Add(bind);

    /// <summary>Binds an address, and returns it with the actual port. Clients wait until <see cref="Start"/>.</summary>
    /// <exception cref="IOException">It is in use or cannot be bound.</exception>
    public EndPoint Listen(EndPoint endPoint, GrpcTls? tls = null)
    {
        _listeners.Add((SocketListener.Open(endPoint, path => _options.UnixSockets.Apply(path, _log.Logger)), tls));
        return _listeners[^1].Socket.EndPoint;
    }

    /// <summary>Starts to answer.</summary>
    public void Start()
    {
        // Peers need waits that can be cancelled, which event loops do not offer.
        foreach ((SocketListener listener, GrpcTls? tls) in _listeners)
        {
            bool useLoops = _options.UseEventLoops && tls is null;
            listener.Start(socket => _duties.Track("gRPC connection", AcceptAsync(socket, tls)), useLoops, _time, _log.Logger);
        }
    }

    /// <summary>Resets all connections at once, because their streams never end by themselves, and waits for the handlers.</summary>
    public async ValueTask DisposeAsync()
    {
        if (Interlocked.Exchange(ref _isDisposed, 1) == 1)
            return;
        _listeners.ForEach(static listener => listener.Socket.Dispose());
        Task stopped = _duties.StopAsync();
        await _open.EndAsync(new CancellationToken(canceled: true)).ConfigureAwait(false);
        await stopped.ConfigureAwait(false);
        await _kestrel.StopAsync().ConfigureAwait(false);
    }

    private async Task AcceptAsync(AcceptedSocket socket, GrpcTls? tls)
    {
        try
        {
            // Frees the accept loop.
            await Task.Yield();
            if (await AdmitAsync(socket, tls).ConfigureAwait(false) is not { } ofPeer)
                return;
            await tls!.Peers!.ServeAsync(ofPeer, socket.Client, _duties.Stopping).ConfigureAwait(false);
            await socket.LingerAsync(_time).ConfigureAwait(false);
        }
#pragma warning disable CA1031 // A fault in one connection must not go unnoticed, and must not end the others.
        catch (Exception fault)
#pragma warning restore CA1031
        {
            if (!_duties.Stopping.IsCancellationRequested)
                _log.Failed($"connection from {socket.Client}", fault);
        }
        finally
        {
            socket.Dispose();
        }
    }

    /// <summary>Serves a connection of gRPC to its end. That of a peer is returned, because peers have limits of their own.</summary>
    private async Task<Stream?> AdmitAsync(AcceptedSocket socket, GrpcTls? tls)
    {
        IPAddress? source = socket.Client?.Address;
        if (source is not null && !_connections.TryEnter(source))
        {
            _log.Refused(socket.Client, "its address has limits.grpc_max_conns_per_client connections");
            return null;
        }

        LinkedListNode<AcceptedSocket> place = _unproven.Add(socket, out AcceptedSocket? dropped);
        try
        {
            if (dropped is not null)
                _log.Refused(dropped.Client, "the heap has no room for more connections without a successful call, and this is the oldest");
            if (!_open.TrySet(socket, null))
                return null;
            using ITimer opening = socket.AbortAfter(_options.HandshakeTimeout, _time);
            if (tls is null)
            {
                await ServeAsync(socket, opening, place, signers: null).ConfigureAwait(false);
                return null;
            }

            if (await ReadHelloAsync(socket).ConfigureAwait(false) is not { } hello)
                return null;
            if (tls.IsForPeers(hello.Seen.Span))
                return hello.ToStream();
            using TlsSocket? secured = await tls.SecureAsync(hello, _log).ConfigureAwait(false);
            if (secured is not null)
                await ServeAsync(secured, opening, place, tls.SignersOf(secured)).ConfigureAwait(false);
            return null;
        }
        finally
        {
            if (source is not null)
                _connections.Leave(source);
            _unproven.Remove(place);
            _open.Remove(socket);
        }
    }

    /// <summary>Waits for the first message of TLS. Null if the client disconnects first, or if the message is too long.</summary>
    private static async Task<PeekedSocket?> ReadHelloAsync(AcceptedSocket socket)
    {
        var hello = new PeekedSocket(socket, ClientHello.MaxBytes - 1);
        while (await hello.PeekAsync().ConfigureAwait(false))
        {
            if (ClientHello.ServerName(hello.Seen.Span) is not null)
                return hello;
        }

        return null;
    }

    private async Task ServeAsync(AcceptedSocket socket, ITimer opening, LinkedListNode<AcceptedSocket> place, MeshSigners? signers)
    {
        var peeked = new PeekedSocket(socket, Preface.Length);
        if (!await BeginsHttp2Async(peeked).ConfigureAwait(false))
            return;
        await opening.DisposeAsync().ConfigureAwait(false);
        await new Http2Connection(peeked, (stream, client) => AnswerAsync(stream, client, place, signers), _kestrel).RunAsync()
            .ConfigureAwait(false);
    }

    /// <summary>Waits for the preface of HTTP/2. Any other input gets an error in HTTP/1.1.</summary>
    private async Task<bool> BeginsHttp2Async(PeekedSocket socket)
    {
        while (Preface.StartsWith(socket.Seen.Span))
        {
            if (socket.Seen.Length == Preface.Length)
                return true;
            if (!await socket.PeekAsync().ConfigureAwait(false))
                return false;
        }

        const byte TlsHandshake = 22;
        bool isTls = socket.Seen.Span[0] == TlsHandshake;
        _log.Refused(socket.Client, isTls ? "it speaks TLS, which needs ports.grpc_tls" : "it does not speak HTTP/2");
        string answer = $"HTTP/1.1 400 Bad Request\r\nContent-Type: text/plain; charset=utf-8\r\nConnection: close\r\n\r\n{OnlyHttp2}\n";
        await socket.SendAsync(Encoding.ASCII.GetBytes(answer)).ConfigureAwait(false);
        await socket.LingerAsync(_time).ConfigureAwait(false);
        return false;
    }

    private Task AnswerAsync(IFeatureCollection stream, IPEndPoint? client, LinkedListNode<AcceptedSocket> place, MeshSigners? signers)
    {
        if (signers is not null)
            stream.Set(signers);
        _unproven.Watch(place, stream);
        if (!GrpcMethods.IsCall(stream.GetRequiredFeature<IHttpRequestFeature>()))
            return ProxyRoutes?.TryAnswerAsync(new Http2Exchange(stream, client)) ?? AnswerNotFoundAsync(stream);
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

    private static Task AnswerNotFoundAsync(IFeatureCollection stream)
    {
        IHttpResponseFeature response = stream.GetRequiredFeature<IHttpResponseFeature>();
        (response.StatusCode, response.Headers.ContentType) = (404, "text/plain; charset=utf-8");
        return stream.GetRequiredFeature<IHttpResponseBodyFeature>().Writer.WriteAsync(Encoding.ASCII.GetBytes(NotTheApi)).AsTask();
    }
}
