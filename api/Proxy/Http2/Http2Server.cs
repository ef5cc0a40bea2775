using System.IO.Pipelines;
using Microsoft.AspNetCore.Http.Features;
using Praetor.Api.Proxy.Listeners;
using Praetor.Transport.Sockets;

namespace Praetor.Api.Proxy.Http2;

/// <summary>Serves the connections of the proxy that speak HTTP/2. Thread-safe.</summary>
internal sealed class Http2Server
{
    /// <summary>Each stream's watchdog limits its time.</summary>
    private readonly KestrelHost _kestrel = new(static limits =>
    {
        limits.MaxRequestLineSize = ProxyLimits.MaxHeadBytes;
        limits.MaxRequestHeadersTotalSize = ProxyLimits.MaxHeadBytes;
        limits.MaxRequestHeaderCount = ProxyLimits.MaxHeaders;
        limits.KeepAliveTimeout = ProxyLimits.IdleConnection;
        limits.RequestHeadersTimeout = ProxyLimits.Head;
        limits.Http2.MaxStreamsPerConnection = ProxyLimits.Concurrency;
        limits.Http2.MaxRequestHeaderFieldSize = ProxyLimits.MaxHeadBytes;
    });

    /// <summary>The start of a client's first bytes.</summary>
    public static ReadOnlySpan<byte> Preface => "PRI * HTTP/2.0\r\n"u8;

    /// <summary>Serves a connection to its end.</summary>
    public async Task ServeAsync(Connection connection)
    {
        await _kestrel.ServeAsync(new Streams(connection, connection.Link.AsStream())).ConfigureAwait(false);
        await connection.LingerAsync().ConfigureAwait(false);
    }

    /// <summary>Call this after all connections have ended.</summary>
    public Task StopAsync() => _kestrel.StopAsync();

    private sealed class Streams(Connection connection, Stream bytes) : IHttp2Connection
    {
        public PipeReader Input { get; } = PipeReader.Create(bytes, new StreamPipeReaderOptions(leaveOpen: true, useZeroByteReads: true));

        public PipeWriter Output { get; } = PipeWriter.Create(bytes, new StreamPipeWriterOptions(leaveOpen: true));

        public CancellationToken Gone => CancellationToken.None;

        public void OnDrain(Action requestClose) => connection.OnDrain(requestClose);

        public Task AnswerAsync(IFeatureCollection stream) => Http2Exchange.RunAsync(connection, stream);

        public void Abort() => connection.Abort();
    }
}
