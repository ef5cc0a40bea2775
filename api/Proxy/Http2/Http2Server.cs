using System.Collections.Concurrent;
using System.IO.Pipelines;
using System.Numerics;
using Microsoft.AspNetCore.Http.Features;
using Praetor.Api.Proxy.Listeners;
using Praetor.Core.Background;
using Praetor.Transport.Sockets;

namespace Praetor.Api.Proxy.Http2;

/// <summary>Serves the connections of the proxy that speak HTTP/2. Thread-safe.</summary>
internal sealed class Http2Server
{
    private const int LargestHeadBytes = 8 * 1024 * 1024;

    /// <summary>A Kestrel has one limit for all heads: the default, or a power of two. Visitors have others than the mesh.</summary>
    private readonly ConcurrentDictionary<(int HeadBytes, int StalledStreams), KestrelHost> _kestrels = new();

    /// <summary>Each stream's watchdog limits its time.</summary>
    private static KestrelHost NewKestrel(int maxHeadBytes, int stalledStreams) => new(limits =>
    {
        limits.MaxRequestBufferSize = Math.Max(limits.MaxRequestBufferSize ?? 0, maxHeadBytes);
        limits.MaxRequestLineSize = maxHeadBytes;
        limits.MaxRequestHeadersTotalSize = maxHeadBytes;
        limits.MaxRequestHeaderCount = ProxyLimits.MaxHeaders;
        limits.KeepAliveTimeout = ProxyLimits.IdleConnection;
        limits.RequestHeadersTimeout = ProxyLimits.Head;
        limits.Http2.MaxStreamsPerConnection = ProxyLimits.Concurrency;
        // Unread bytes count against both windows. While the connection has room, no stream waits for another.
        limits.Http2.InitialStreamWindowSize = ProxyLimits.StreamWindowBytes;
        limits.Http2.InitialConnectionWindowSize = ProxyLimits.StreamWindowBytes * stalledStreams;
        limits.Http2.MaxRequestHeaderFieldSize = maxHeadBytes;
    });

    /// <summary>The start of a client's first bytes.</summary>
    public static ReadOnlySpan<byte> Preface => "PRI * HTTP/2.0\r\n"u8;

    /// <summary>Serves a connection to its end.</summary>
    public async Task ServeAsync(Connection connection)
    {
        KestrelHost kestrel = KestrelFor(connection.Entrance!.HeadPolicy.MaxHeadBytes, connection.Entrance.IsEdge);
        var streams = new Streams(connection, new GoAwayStream(connection.Link.AsStream()));
        Task served = kestrel.ServeAsync(streams);
        if (await Task.WhenAny(served, Task.WhenAll(streams.Started.Task, connection.Draining)).ConfigureAwait(false) != served)
            await streams.DrainAsync(served).ConfigureAwait(false);
        await served.ConfigureAwait(false);
        await connection.LingerAsync().ConfigureAwait(false);
    }

    /// <summary>Call this after all connections have ended.</summary>
    public Task StopAsync() => Task.WhenAll(_kestrels.Values.Select(static each => each.StopAsync()));

    private KestrelHost KestrelFor(int maxHeadBytes, bool isEdge)
    {
        int headBytes = maxHeadBytes <= ProxyLimits.MaxHeadBytes ? ProxyLimits.MaxHeadBytes
            : (int)Math.Min(BitOperations.RoundUpToPowerOf2((uint)maxHeadBytes), LargestHeadBytes);
        int stalled = isEdge ? ProxyLimits.StalledStreamsOfVisitor : ProxyLimits.Concurrency;
        // One that loses the race has started nothing.
        return _kestrels.GetOrAdd((headBytes, stalled), _ => NewKestrel(headBytes, stalled));
    }

    private sealed class Streams(Connection connection, GoAwayStream bytes) : IHttp2Connection
    {
        private readonly TaskCompletionSource _used = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public PipeReader Input { get; } = PipeReader.Create(bytes, new StreamPipeReaderOptions(leaveOpen: true, useZeroByteReads: true));

        public PipeWriter Output { get; } = PipeWriter.Create(bytes, new StreamPipeWriterOptions(leaveOpen: true));

        /// <summary>Completes with the action that lets Kestrel close after its last stream.</summary>
        public TaskCompletionSource<Action> Started { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public CancellationToken Gone => CancellationToken.None;

        public void OnDrain(Action requestClose) => Started.TrySetResult(requestClose);

        public Task AnswerAsync(IFeatureCollection stream)
        {
            _used.TrySetResult();
            return Http2Exchange.RunAsync(connection, stream);
        }

        /// <summary>Warns the client, gives its last requests time to arrive, and then lets Kestrel close.</summary>
        public async Task DrainAsync(Task served)
        {
            Task Briefly(Task task) => task.WithinAsync(ProxyLimits.IdleWhileDraining, connection.Services.Time);
            // The runtime's client fails a request if the connection that it has opened for it goes away unused.
            await Briefly(Task.WhenAny(served, _used.Task)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            using var ended = new CancellationTokenSource();
            Task warning = bytes.GoAwayAsync(ended.Token);
            await Briefly(served).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (!served.IsCompleted)
                (await Started.Task.ConfigureAwait(false)).Invoke();
            await served.ConfigureAwait(false);
            await ended.CancelAsync().ConfigureAwait(false);
            await warning.ConfigureAwait(false);
        }

        public void Abort() => connection.Abort();
    }
}
