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

namespace Praetor.Transport.Sockets;

/// <summary>A connection on which Kestrel speaks HTTP/2.</summary>
public interface IHttp2Connection : IDuplexPipe
{
    /// <summary>Cancelled when its streams must end.</summary>
    CancellationToken Gone { get; }

    /// <summary>Takes the action that asks the client to begin no further request.</summary>
    void OnDrain(Action requestClose);

    /// <summary>Answers one request.</summary>
    Task AnswerAsync(IFeatureCollection stream);

    /// <summary>Resets the connection.</summary>
    void Abort();
}

/// <summary>
/// Lets Kestrel speak HTTP/2 on connections that others have accepted. It starts with its first connection.
/// Kestrel logs nothing, because its messages hold whole targets and headers, and with them tokens. Thread-safe.
/// </summary>
public sealed class KestrelHost
{
    private readonly Channel<ConnectionContext> _arrivals = Channel.CreateUnbounded<ConnectionContext>();
    private readonly EndPoint _endPoint = new IPEndPoint(IPAddress.None, 0);
    private readonly Lazy<Task<KestrelServer>> _kestrel;

    /// <summary>Creates it. Unless <paramref name="limit"/> says otherwise, bodies have any length and any pace.</summary>
    public KestrelHost(Action<KestrelServerLimits> limit) => _kestrel = new(() => StartAsync(limit));

    /// <summary>If set, a request whose authority is no host is served, with the host <c>invalid</c>. Otherwise it is reset.</summary>
    public bool TakesAnyAuthority { get; init; }

    /// <summary>False if answers have headers that change each time, such as an index. Kestrel's table of headers is slow then.</summary>
    public bool CompressesHeaders { get; init; } = true;

    /// <summary>False for an authority that Kestrel takes for no host.</summary>
    public static bool IsAuthority(ReadOnlySpan<byte> text) => AnyAuthority.HostOf(text).SequenceEqual(text);

    /// <summary>Serves a connection to its end.</summary>
    public async Task ServeAsync(IHttp2Connection connection)
    {
        await _kestrel.Value.ConfigureAwait(false);
        var arrival = new Arrival(connection);
        if (_arrivals.Writer.TryWrite(arrival))
            await arrival.Ended.Task.ConfigureAwait(false);
    }

    /// <summary>Call this after all connections have ended, or were aborted.</summary>
    public async Task StopAsync()
    {
        if (!_kestrel.IsValueCreated)
            return;
        using KestrelServer kestrel = await _kestrel.Value.ConfigureAwait(false);
        await kestrel.StopAsync(new CancellationToken(canceled: true)).ConfigureAwait(false);
    }

    private async Task<KestrelServer> StartAsync(Action<KestrelServerLimits> limit)
    {
        var options = new KestrelServerOptions
        {
            AddServerHeader = false,
            AllowResponseHeaderCompression = CompressesHeaders,
            // Proxies end TLS and begin it again.
            AllowAlternateSchemes = true,
            RequestHeaderEncodingSelector = TakesAnyAuthority ? AnyAuthority.For : static _ => Encoding.Latin1,
            ResponseHeaderEncodingSelector = static _ => Encoding.Latin1,
            Limits = { MaxRequestBodySize = null, MinRequestBodyDataRate = null, MinResponseDataRate = null },
        };
        limit(options.Limits);
        options.Listen(_endPoint, static listener =>
        {
            listener.Protocols = HttpProtocols.Http2;
            listener.Use(static next => context =>
            {
                Action requestClose = context.Features.GetRequiredFeature<IConnectionLifetimeNotificationFeature>().RequestClose;
                context.Features.GetRequiredFeature<IHttp2Connection>().OnDrain(requestClose);
                return next(context);
            });
        });
        var ends = new BothEnds(_arrivals, _endPoint);
        var kestrel = new KestrelServer(Options.Create(options), ends, NullLoggerFactory.Instance);
        await kestrel.StartAsync(ends, CancellationToken.None).ConfigureAwait(false);
        return kestrel;
    }

    /// <summary>Kestrel's transport and its application. Nothing is bound to the end point.</summary>
    private sealed class BothEnds(Channel<ConnectionContext> arrivals, EndPoint endPoint)
        : IConnectionListenerFactory, IConnectionListener, IHttpApplication<IFeatureCollection>
    {
        public EndPoint EndPoint => endPoint;

        public ValueTask<IConnectionListener> BindAsync(EndPoint endpoint, CancellationToken cancellationToken) => new(this);

        public async ValueTask<ConnectionContext?> AcceptAsync(CancellationToken cancellationToken) =>
            await arrivals.Reader.WaitToReadAsync(cancellationToken).ConfigureAwait(false) && arrivals.Reader.TryRead(out var next)
                ? next
                : null;

        public ValueTask UnbindAsync(CancellationToken cancellationToken)
        {
            arrivals.Writer.TryComplete();
            return default;
        }

        public ValueTask DisposeAsync() => default;

        public IFeatureCollection CreateContext(IFeatureCollection contextFeatures) => contextFeatures;

        public Task ProcessRequestAsync(IFeatureCollection context) => context.GetRequiredFeature<IHttp2Connection>().AnswerAsync(context);

        public void DisposeContext(IFeatureCollection context, Exception? exception)
        {
        }
    }

    private sealed class Arrival : DefaultConnectionContext
    {
        private readonly IHttp2Connection _connection;

        public Arrival(IHttp2Connection connection)
        {
            (_connection, Transport, ConnectionClosed) = (connection, connection, connection.Gone);
            Features.Set(connection);
        }

        public TaskCompletionSource Ended { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public override void Abort(ConnectionAbortedException abortReason) => _connection.Abort();

        public override ValueTask DisposeAsync()
        {
            Ended.TrySetResult();
            return base.DisposeAsync();
        }
    }
}
