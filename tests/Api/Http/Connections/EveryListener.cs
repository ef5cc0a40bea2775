using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using Microsoft.Extensions.Logging.Abstractions;
using Praetor.Api.Http;
using Praetor.Api.Http.Catalog;
using Praetor.Api.Http.Connections;
using Praetor.Api.Http.Kv;
using Praetor.Api.Http.Pipeline;
using Praetor.Api.Http.Status;
using Praetor.Tests.Storage;
using Praetor.Tests.Support;
using Praetor.Tests.Transport;
using Praetor.Transport.Sockets;
using Praetor.Transport.Tls;
using HttpTimeouts = Praetor.Api.Config.HttpTimeouts;
using TlsContext = Praetor.Transport.Tls.TlsContext;

namespace Praetor.Tests.Http.Connections;

/// <summary>One server with a listener of each kind, shared by the tests of a class.</summary>
public sealed class EveryListener : IAsyncLifetime
{
    /// <summary>The kinds: on event loops, and on the sockets of the runtime.</summary>
    public static readonly string[] Kinds = ["tcp", "unix", "tls", "runtime tcp", "runtime unix", "runtime tls"];

    private readonly TemporaryDirectory _files = new();
    private readonly Certificates _certificates = new();
    private TestServer _server = null!;
    private HttpServer[] _http = [];

    /// <summary>The kinds, for a theory.</summary>
    public static TheoryData<string> Each => [.. Kinds];

    /// <summary>The server behind the listeners.</summary>
    public TestServer Server => _server;

    private HttpOptions Options { get; init; } = new() { MaxConnectionsPerClient = 0 };

    private TimeProvider Time { get; init; } = TimeProvider.System;

    private ApiHandler Probe { get; init; } = static request => request.RespondEmptyAsync();

    /// <summary>Starts listeners for one test. Heads have at most 8 KB, and no time limit passes unless the test moves the clock.</summary>
    /// <param name="probe">Answers <c>/v1/probe/</c>, on a loop where there is one.</param>
    /// <param name="time">The clock of the listeners.</param>
    /// <param name="timeouts">Their time-outs. Optional.</param>
    public static async Task<EveryListener> StartAsync(ApiHandler? probe = null, TimeProvider? time = null, HttpTimeouts? timeouts = null)
    {
        var listeners = new EveryListener
        {
            Options = new HttpOptions { MaxConnectionsPerClient = 0, MaxHeaderBytes = 8192, Timeouts = timeouts },
            Time = time ?? new ManualTime(),
            Probe = probe ?? (static request => request.RespondEmptyAsync()),
        };
        await listeners.InitializeAsync();
        return listeners;
    }

    /// <inheritdoc/>
    public async ValueTask InitializeAsync()
    {
        _server = await TestServer.StartAsync(new TestServerOptions { Http = Options });
        var routes = new RouteTable();
        routes.Map("GET,PUT", "/v1/probe/", Probe, RouteRules.None with { IsQuick = static _ => true });
        KvEndpoints.Map(routes);
        StatusEndpoints.Map(routes);
        CatalogEndpoints.Map(routes);
        (string certificate, string key) = _certificates.Issue("server.dc1.consul", "s");
        TlsContext tls = TlsContext.Load(new TlsSettings { CertFile = certificate, KeyFile = key });
        _http = [Start(useLoops: true), Start(useLoops: false)];

        HttpServer Start(bool useLoops)
        {
            HttpOptions options = _server.Services.Options with { UseEventLoops = useLoops };
            var http = new HttpServer(new ApiServices(_server.Runtime, options, Time, NullLoggerFactory.Instance), routes);
            var local = new IPEndPoint(IPAddress.Loopback, 0);
            http.Start([local, new UnixDomainSocketEndPoint(Path.Combine(_files.Path, $"{useLoops}.sock"))], [local], tls);
            return http;
        }
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        foreach (HttpServer http in _http)
            await http.DisposeAsync();
        await _server.DisposeAsync();
        _certificates.Dispose();
        _files.Dispose();
    }

    /// <summary>Stops all listeners.</summary>
    public Task StopAsync(CancellationToken cancellation) => Task.WhenAll(_http.Select(http => http.StopAsync(cancellation)));

    /// <summary>Connects in memory.</summary>
    public MemorySocket ConnectInMemory()
    {
        var socket = new MemorySocket();
        _http[0].Accept(socket);
        return socket;
    }

    /// <summary>The address of the listener of a kind.</summary>
    public EndPoint EndPointOf(string kind) => _http.SelectMany(static http => http.EndPoints).ElementAt(Array.IndexOf(Kinds, kind));

    /// <summary>The server that has the listener of a kind.</summary>
    public HttpServer HttpOf(string kind) => _http[kind.StartsWith("runtime", StringComparison.Ordinal) ? 1 : 0];

    /// <summary>Connects to the listener of a kind.</summary>
    /// <param name="kind">One of <see cref="Kinds"/>.</param>
    /// <param name="protocol">ALPN under TLS.</param>
    /// <param name="receiveBytes">Size of the client's buffer in the kernel. Optional.</param>
    public async Task<RawConnection> ConnectAsync(string kind, string protocol = "http/1.1", int? receiveBytes = null)
    {
        EndPoint endPoint = EndPointOf(kind);
        var socket = new Socket(endPoint.AddressFamily, SocketType.Stream, endPoint is IPEndPoint ? ProtocolType.Tcp : default);
        if (receiveBytes is { } bytes)
            socket.ReceiveBufferSize = bytes;
        await socket.ConnectAsync(endPoint);
        if (endPoint is IPEndPoint)
            socket.NoDelay = true;
        if (!kind.EndsWith("tls", StringComparison.Ordinal))
            return new RawConnection(socket);
        var secured = new SslStream(new NetworkStream(socket));
        await secured.AuthenticateAsClientAsync(new SslClientAuthenticationOptions
        {
            ApplicationProtocols = [new SslApplicationProtocol(protocol)],
            RemoteCertificateValidationCallback = static (_, certificate, _, _) => certificate!.Subject == "CN=server.dc1.consul",
        });
        return new RawConnection(socket, secured);
    }
}
