using System.Buffers;
using System.Net.Sockets;
using Praetor.Core.Background;
using Praetor.Core.Ports;
using Praetor.Transport.Framing;

namespace Praetor.Transport.Rpc;

/// <summary>Sends one stream over its own connection, at the receiver's pace, and waits for the answer at the same time.</summary>
internal sealed class OutboundStream(DialedConnection connection, ServerAddress to, RpcOptions options, TimeProvider time)
{
    private readonly bool _compress = options.Compress && connection.Welcome.Features.HasFlag(Features.Compression);

    /// <summary>Completes when the receiver has accepted the whole stream.</summary>
    /// <exception cref="ServerCallException">The stream did not arrive, or its answer was lost.</exception>
    /// <exception cref="ServerErrorException">The receiver answered with an error.</exception>
    public async Task SendAsync(byte method, ReadOnlyMemory<byte> header, Stream body, Stream? reply, CancellationToken cancellation)
    {
        using var done = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        Task answer = ReadAnswerAsync(reply, LongestSilence(body, reply), done.Token);
        try
        {
            await SendFramesAsync(method, header, body, answer, cancellation).ConfigureAwait(false);
            await answer.WithinAsync(reply is null ? options.StreamAnswerTimeout : Timeout.InfiniteTimeSpan, time, cancellation)
                .ConfigureAwait(false);
        }
        catch (TimeoutException)
        {
            throw Lost("the server took the stream and did not answer", null);
        }
        catch (Exception broken) when (broken is SocketException or IOException)
        {
            // If an answer arrived, it explains more than the broken connection.
            if (answer is { IsCompleted: true } and not { Exception.InnerException: SocketException or IOException })
                await answer.ConfigureAwait(false);
            throw Lost(broken.Message, broken);
        }
        finally
        {
            await done.CancelAsync().ConfigureAwait(false);
            // Observe the result even if the code above did not: the connection is closed next.
            await answer.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private async Task SendFramesAsync(byte method, ReadOnlyMemory<byte> header, Stream body, Task answer, CancellationToken cancellation)
    {
        byte[] piece = ArrayPool<byte>.Shared.Rent(options.StreamPieceBytes);
        byte[] compressed = ArrayPool<byte>.Shared.Rent(CompressedBody.MaxCompressedBytes(options.StreamPieceBytes));
        var frames = new FrameBuffer();
        try
        {
            frames.Append(FrameType.StreamOpen, FrameFlags.None, method, 0, header.Span);
            await WriteAsync(frames, cancellation).ConfigureAwait(false);
            while (await ReadPieceAsync(body, piece, answer, cancellation).ConfigureAwait(false) is int read)
            {
                int size = _compress && read > 0 ? CompressedBody.TryCompress(piece.AsSpan(0, read), compressed) : 0;
                frames.Append(read > 0 ? FrameType.StreamData : FrameType.StreamEnd, size > 0 ? FrameFlags.Compressed : FrameFlags.None,
                    0, 0, size > 0 ? compressed.AsSpan(0, size) : piece.AsSpan(0, read));
                await WriteAsync(frames, cancellation).ConfigureAwait(false);
                if (read == 0)
                    return;
            }
        }
        finally
        {
            frames.Release();
            ArrayPool<byte>.Shared.Return(piece);
            ArrayPool<byte>.Shared.Return(compressed);
        }
    }

    /// <summary>Returns null once the receiver has answered. The rest may never come: an HTTP client stops sending when it sees a refusal.</summary>
    private async Task<int?> ReadPieceAsync(Stream body, byte[] piece, Task answer, CancellationToken cancellation)
    {
        using var unneeded = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        Task<int> read = body.ReadAtLeastAsync(piece.AsMemory(0, options.StreamPieceBytes), options.StreamPieceBytes, throwOnEndOfStream: false, unneeded.Token).AsTask();
        if (await Task.WhenAny(answer, read).ConfigureAwait(false) == read)
            return await read.ConfigureAwait(false);
        await unneeded.CancelAsync().ConfigureAwait(false);
        await ((Task)read).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return null;
    }

    private async Task WriteAsync(FrameBuffer frames, CancellationToken cancellation)
    {
        using var stall = time.Deadline(options.StreamStallTimeout);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(stall.Token, cancellation);
        try
        {
            await connection.Output.WriteAsync(frames.Memory, either.Token).ConfigureAwait(false);
            frames.Release();
        }
        catch (OperationCanceledException) when (stall.IsCancellationRequested && !cancellation.IsCancellationRequested)
        {
            throw Lost("the stream does not move", null);
        }
    }

    /// <summary>
    /// A read fails early, so that its caller can retry: after a partition TCP may stay silent for as long as the partition lasted. A
    /// write cannot be repeated, and a paused server may still execute it. Without a reply, the server sends no heartbeats.
    /// </summary>
    private TimeSpan LongestSilence(Stream body, Stream? reply)
    {
        if (reply is null)
            return Timeout.InfiniteTimeSpan;
        return body == Stream.Null ? options.UnacknowledgedTimeout : options.StreamStallTimeout;
    }

    private async Task ReadAnswerAsync(Stream? reply, TimeSpan longestSilence, CancellationToken cancellation)
    {
        using var silent = time.Deadline(Timeout.InfiniteTimeSpan);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(silent.Token, cancellation);
        FrameInput input = connection.Input;
        input.OnWait = _ => silent.SetDeadline(longestSilence);
        try
        {
            while (await input.NextAsync(options.MaxFrameBytes, either.Token).ConfigureAwait(false))
            {
                silent.SetDeadline(Timeout.InfiniteTimeSpan);
                if (input.Header.Type == FrameType.Answer)
                    return;
                if (input.Header.Type == FrameType.Error)
                    throw new ServerErrorException(input.Header.Method, input.Text);
                if (input.Header.Type != FrameType.StreamData || reply is null)
                    throw input.Unexpected();
                await reply.WriteAsync(input.Copy(options.StreamPieceBytes * 2), cancellation).ConfigureAwait(false);
            }

            throw Lost("the server closed it", null);
        }
        catch (OperationCanceledException) when (silent.IsCancellationRequested)
        {
            throw Lost("the server is silent", null);
        }
    }

    private ServerCallException Lost(string reason, Exception? cause) =>
        new($"stream to server {to.Id} at {to.Address} was lost: {reason}", mayHaveRun: true, cause);
}
