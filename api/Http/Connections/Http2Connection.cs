using System.IO.Pipelines;
using System.Net;
using System.Net.Sockets;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Praetor.Api.Config;
using Praetor.Core.Background;
using Praetor.Transport.Sockets;

namespace Praetor.Api.Http.Connections;

/// <summary>A connection of HTTP/2, which Kestrel speaks. Thread-safe.</summary>
/// <param name="socket">The connection.</param>
/// <param name="answer">Answers one request of a client.</param>
/// <param name="kestrel">Speaks the protocol.</param>
internal sealed class Http2Connection(AcceptedSocket socket, Func<IFeatureCollection, IPEndPoint?, Task> answer, KestrelHost kestrel)
    : IClientConnection, IHttp2Connection
{
    /// <summary>
    /// Maximum number of concurrent requests. Clients use one connection per host, and each blocking query lasts minutes. At the limit, a
    /// renewal of a session could wait until the session has expired. Go's server allows 250.
    /// </summary>
    private const int MaxStreams = 2000;

    /// <summary>
    /// Never reached. Kestrel's value for no time-out overflows, and idle connections would be closed within two seconds.
    /// </summary>
    private static readonly TimeSpan s_noTimeout = TimeSpan.FromDays(3650);

    /// <summary>A request that has arrived begins within this time.</summary>
    private static readonly TimeSpan s_interval = TimeSpan.FromSeconds(1);

    /// <summary>Kestrel parses on the thread that has received. It runs requests on the pool.</summary>
    private static readonly PipeOptions s_input = new(readerScheduler: PipeScheduler.Inline, useSynchronizationContext: false);

    private static readonly PipeOptions s_output = new(minimumSegmentSize: 16 * 1024, useSynchronizationContext: false);

    private readonly Pipe _input = new(s_input);
    private volatile Action? _requestClose;
    private int _running;

    /// <summary>If set, running requests may finish after the client has closed its side. Otherwise they end at once.</summary>
    public TimeProvider? HalfCloseClock { get; init; }

    /// <summary>
    /// If set, answers that are ready together leave in one record of TLS. A single one then costs a change of thread, and an abort may
    /// overtake the last frames.
    /// </summary>
    public bool GathersWrites { get; init; }

    public PipeReader Input => _input.Reader;

    public PipeWriter Output { get; private set; } = null!;

    public CancellationToken Gone => socket.Gone;

    /// <summary>Sets Kestrel's limits. Of the time-outs, it applies those for heads and for idle connections (http-core 1.1).</summary>
    public static void Limit(KestrelServerLimits limits, int maxHeaderBytes, HttpTimeouts? timeouts = null)
    {
        limits.MaxRequestLineSize = maxHeaderBytes;
        limits.MaxRequestHeadersTotalSize = maxHeaderBytes;
        limits.MaxRequestHeaderCount = 4096;
        limits.MaxRequestBufferSize = Math.Max(maxHeaderBytes, 1 << 20);
        limits.KeepAliveTimeout = Shorter(timeouts?.Idle ?? default, s_noTimeout);
        limits.RequestHeadersTimeout = Shorter(timeouts?.ReadHeader ?? default, Shorter(timeouts?.Read ?? default, s_noTimeout));
        limits.Http2.MaxStreamsPerConnection = MaxStreams;
        limits.Http2.MaxRequestHeaderFieldSize = maxHeaderBytes;
    }

    public async Task RunAsync()
    {
        Pipe? gathered = GathersWrites ? new Pipe(s_output) : null;
        Output = gathered?.Writer ?? PipeWriter.Create(new SocketStream(socket));
        Task receiving = ReceiveAsync();
        Task sending = gathered is null ? Task.CompletedTask : GatheredFrames.SendAsync(gathered.Reader, socket);
        await kestrel.ServeAsync(this).ConfigureAwait(false);
        gathered?.Writer.Complete();
        await sending.ConfigureAwait(false);
        await _input.Reader.CompleteAsync().ConfigureAwait(false);
        socket.Shutdown(SocketShutdown.Both);
        await receiving.ConfigureAwait(false);
    }

    public void Drain() => _requestClose?.Invoke();

    /// <summary>Kestrel cannot answer a stream early. Writes go on, and waits end with the connection, which the caller aborts.</summary>
    public bool TryEndWait() => true;

    public void OnDrain(Action requestClose) => _requestClose = requestClose;

    public void Abort() => socket.Abort();

    public async Task AnswerAsync(IFeatureCollection stream)
    {
        Interlocked.Increment(ref _running);
        try
        {
            await answer(stream, socket.Client).ConfigureAwait(false);
        }
        finally
        {
            Interlocked.Decrement(ref _running);
        }
    }

    private static TimeSpan Shorter(TimeSpan setting, TimeSpan most) => setting > TimeSpan.Zero && setting < most ? setting : most;

    /// <summary>At the end of the input Kestrel abandons all requests, so it learns of the end only after they were carried out.</summary>
    private async Task ReceiveAsync()
    {
        bool isRead = true;
        for (int count = AcceptedSocket.Nothing; count != 0 && isRead;)
        {
            await socket.WaitAsync(onLoop: false).ConfigureAwait(false);
            count = await socket.ReceiveAsync(_input.Writer.GetMemory()).ConfigureAwait(false);
            _input.Writer.Advance(Math.Max(count, 0));
            isRead = !(await _input.Writer.FlushAsync().ConfigureAwait(false)).IsCompleted;
        }

        if (isRead && HalfCloseClock is { } time)
        {
            do
                await time.Delay(s_interval, Gone).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            while (Volatile.Read(ref _running) > 0 && !Gone.IsCancellationRequested);
        }

        await _input.Writer.CompleteAsync().ConfigureAwait(false);
    }
}
