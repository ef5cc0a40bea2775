using System.Net.Security;
using Praetor.Core.Background;
using Praetor.Core.Ports;
using Praetor.Transport.Framing;

namespace Praetor.Transport.Peering;

/// <summary>Messages between clusters, as frames on a stream that it owns.</summary>
public sealed class PeeringConnection(Stream stream, TimeProvider time) : IPeeringConnection
{
    /// <summary>A connection without progress for this long is lost. Peers send several heartbeats in this time.</summary>
    public static readonly TimeSpan Silence = TimeSpan.FromSeconds(15);

    internal static readonly SslApplicationProtocol Protocol = new(IPeeringConnection.Protocol);

    private const int PieceBytes = 64 * 1024;

    private readonly SemaphoreSlim _sending = new(1);

    /// <inheritdoc/>
    public async Task SendAsync(PeeringMessage kind, ReadOnlyMemory<byte> body, CancellationToken cancellation)
    {
        byte[] frame = FrameHeader.Frame(FrameType.Message, (byte)kind, body.Span);
        await _sending.WaitAsync(cancellation).ConfigureAwait(false);
        try
        {
            await MoveAsync(frame, stream.WriteAsync, cancellation).ConfigureAwait(false);
        }
        finally
        {
            _sending.Release();
        }
    }

    /// <inheritdoc/>
    public async Task<ReceivedMessage> ReceiveAsync(int maxBytes, CancellationToken cancellation)
    {
        if (!FrameHeader.TryRead(await ReadAsync(FrameHeader.SizeBytes, cancellation).ConfigureAwait(false), out FrameHeader header) || header is not { Type: FrameType.Message, Flags: FrameFlags.None })
            throw new IOException("the other side does not speak Praetor's peering protocol");
        if ((uint)header.Length > maxBytes)
            throw new IOException($"a message of {(uint)header.Length} bytes is longer than the limit of {maxBytes}");
        return new ReceivedMessage((PeeringMessage)header.Method, await ReadAsync(header.Length, cancellation).ConfigureAwait(false));
    }

    /// <inheritdoc/>
    public ValueTask DisposeAsync() => stream.DisposeAsync();

    private async Task<byte[]> ReadAsync(int length, CancellationToken cancellation)
    {
        byte[] bytes = new byte[length];
        await MoveAsync(bytes, (_, at, count, limit) => stream.ReadExactlyAsync(bytes, at, count, limit).AsTask(), cancellation).ConfigureAwait(false);
        return bytes;
    }

    /// <summary>Each piece has its own time limit, so that a long message passes a slow link.</summary>
    private async Task MoveAsync(byte[] bytes, Func<byte[], int, int, CancellationToken, Task> move, CancellationToken cancellation)
    {
        using var silent = time.Deadline(Silence);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(silent.Token, cancellation);
        try
        {
            for (int at = 0; at < bytes.Length; at += PieceBytes)
            {
                await move(bytes, at, Math.Min(PieceBytes, bytes.Length - at), either.Token).ConfigureAwait(false);
                silent.SetDeadline(Silence);
            }
        }
        catch (Exception ended) when (ended is EndOfStreamException || (ended is OperationCanceledException && !cancellation.IsCancellationRequested))
        {
            throw new IOException(silent.IsCancellationRequested ? "heartbeat timeout" : "stream ended unexpectedly", ended);
        }
    }
}
