using System.IO.Pipelines;
using System.Net;
using System.Text;
using System.Threading.Channels;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Hosting.Server;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Options;
using Praetor.Api.Proxy.Listeners;

namespace Praetor.Api.Proxy.Http2;

/// <summary>Lets Kestrel speak HTTP/2 on connections that the proxy has accepted. To Kestrel it is both transport and application. It starts with its first connection. Thread-safe.</summary>
internal sealed class Http2Server : IConnectionListenerFactory, IConnectionListener, IHttpApplication<IFeatureCollection>
{
    private readonly Channel<ConnectionContext> _arrivals = Channel.CreateUnbounded<ConnectionContext>();
    private readonly Lazy<Task<KestrelServer>> _kestrel;

    public Http2Server() => _kestrel = new(StartAsync);

    /// <summary>The start of a client's first bytes.</summary>
    public static ReadOnlySpan<byte> Preface => "PRI * HTTP/2.0\r\n"u8;

    /// <summary>Kestrel wants one. Nothing is bound.</summary>
    public EndPoint EndPoint { get; } = new IPEndPoint(IPAddress.None, 0);

    /// <summary>Serves a connection to its end.</summary>
    public async Task ServeAsync(Connection connection)
    {
        await _kestrel.Value.ConfigureAwait(false);
        var arrival = new Arrival(connection);
        if (!_arrivals.Writer.TryWrite(arrival))
            return;
        await arrival.Ended.Task.ConfigureAwait(false);
        await connection.LingerAsync().ConfigureAwait(false);
    }

    /// <summary>Call this after all connections have ended.</summary>
    public async Task StopAsync()
    {
        if (!_kestrel.IsValueCreated)
            return;
        using KestrelServer kestrel = await _kestrel.Value.ConfigureAwait(false);
        await kestrel.StopAsync(CancellationToken.None).ConfigureAwait(false);
    }

    ValueTask<IConnectionListener> IConnectionListenerFactory.BindAsync(EndPoint endpoint, CancellationToken cancellationToken) => new(this);

    async ValueTask<ConnectionContext?> IConnectionListener.AcceptAsync(CancellationToken cancellationToken) =>
        await _arrivals.Reader.WaitToReadAsync(cancellationToken).ConfigureAwait(false) && _arrivals.Reader.TryRead(out ConnectionContext? next) ? next : null;

    ValueTask IConnectionListener.UnbindAsync(CancellationToken cancellationToken)
    {
        _arrivals.Writer.TryComplete();
        return default;
    }

    ValueTask IAsyncDisposable.DisposeAsync() => default;

    IFeatureCollection IHttpApplication<IFeatureCollection>.CreateContext(IFeatureCollection contextFeatures) => contextFeatures;

    Task IHttpApplication<IFeatureCollection>.ProcessRequestAsync(IFeatureCollection context) => Http2Exchange.RunAsync(context);

    void IHttpApplication<IFeatureCollection>.DisposeContext(IFeatureCollection context, Exception? exception)
    {
    }

    private async Task<KestrelServer> StartAsync()
    {
        var options = new KestrelServerOptions
        {
            AddServerHeader = false,
            AllowAlternateSchemes = true,
            RequestHeaderEncodingSelector = static _ => Encoding.Latin1,
            ResponseHeaderEncodingSelector = static _ => Encoding.Latin1,
            Limits =
            {
                MaxRequestLineSize = ProxyLimits.MaxHeadBytes,
                MaxRequestHeadersTotalSize = ProxyLimits.MaxHeadBytes,
                MaxRequestHeaderCount = ProxyLimits.MaxHeaders,
                KeepAliveTimeout = ProxyLimits.IdleConnection,
                RequestHeadersTimeout = ProxyLimits.Head,
                // Each stream's watchdog limits its time.
                MaxRequestBodySize = null,
                MinRequestBodyDataRate = null,
                MinResponseDataRate = null,
                Http2 = { MaxStreamsPerConnection = ProxyLimits.Concurrency, MaxRequestHeaderFieldSize = ProxyLimits.MaxHeadBytes },
            },
        };
        options.Listen(EndPoint, static listener =>
        {
            listener.Protocols = HttpProtocols.Http2;
            listener.Use(static next => context =>
            {
                context.Features.GetRequiredFeature<Connection>().OnDrain(context.Features.GetRequiredFeature<IConnectionLifetimeNotificationFeature>().RequestClose);
                return next(context);
            });
        });
        var kestrel = new KestrelServer(Options.Create(options), this, NullLoggerFactory.Instance);
        await kestrel.StartAsync(this, CancellationToken.None).ConfigureAwait(false);
        return kestrel;
    }

    private sealed class Arrival : DefaultConnectionContext, IDuplexPipe
    {
        private readonly Connection _connection;

        public Arrival(Connection connection)
        {
            _connection = connection;
            Stream stream = connection.Link.AsStream();
            Input = PipeReader.Create(stream, new StreamPipeReaderOptions(leaveOpen: true, useZeroByteReads: true));
            Output = PipeWriter.Create(stream, new StreamPipeWriterOptions(leaveOpen: true));
            Transport = this;
            Features.Set(connection);
        }

        public TaskCompletionSource Ended { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public PipeReader Input { get; }

        public PipeWriter Output { get; }

        public override void Abort(ConnectionAbortedException abortReason) => _connection.Abort();

        public override ValueTask DisposeAsync()
        {
            Ended.TrySetResult();
            return base.DisposeAsync();
        }
    }
}
