using Praetor.Core.Background;
using Praetor.Transport.Framing;
using Praetor.Transport.Sockets;

namespace Praetor.Transport.Rpc;

/// <summary>
/// Data that the receiver of a stream sends back before its answer. Writing waits while the other side is slow. One writer beside
/// <see cref="PulseAsync"/>. A write that is cancelled while it waits aborts the connection.
/// </summary>
internal sealed class ReplyStream(Stream output, RpcOptions options, Action abort) : AsyncStream
{
    /// <summary>The receiver's kernel takes so much, even if its program reads nothing.</summary>
    private const int ShortBytes = 32 * 1024;

    private readonly FrameBuffer _frames = new();
    private readonly SemaphoreSlim _turn = new(1, 1);
    private long _sentBytes;

    /// <summary>Called once, before the data become so long that a receiver who pauses can hold them up. Optional.</summary>
    public Action? OnLong { get; init; }

    /// <inheritdoc/>
    public override bool CanRead => false;

    /// <inheritdoc/>
    public override async ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
    {
        bool wasShort = _sentBytes <= ShortBytes;
        _sentBytes += buffer.Length;
        if (wasShort && _sentBytes > ShortBytes)
            OnLong?.Invoke();
        for (; !buffer.IsEmpty; buffer = buffer[Math.Min(buffer.Length, options.StreamPieceBytes)..])
            await SendPieceAsync(buffer[..Math.Min(buffer.Length, options.StreamPieceBytes)], cancellationToken).ConfigureAwait(false);
    }

    /// <summary>
    /// Sends empty frames until the answer is complete. An answer may pause for a long time; these frames show that the connection still
    /// works.
    /// </summary>
    public async Task PulseAsync(Task answered, TimeProvider time, CancellationToken gone)
    {
        using var next = time.Ticker(options.PulseInterval);
        while (await Task.WhenAny(answered, next.WaitForNextTickAsync(CancellationToken.None).AsTask()).ConfigureAwait(false) != answered)
            await SendPieceAsync(default, gone).AsTask().ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await answered.ConfigureAwait(false);
    }

    private async ValueTask SendPieceAsync(ReadOnlyMemory<byte> piece, CancellationToken cancellation)
    {
        await _turn.WaitAsync(cancellation).ConfigureAwait(false);
        try
        {
            _frames.Append(FrameType.StreamData, FrameFlags.None, 0, 0, piece.Span);
            ValueTask sent = output.WriteAsync(_frames.Memory, CancellationToken.None);
            using (sent.IsCompleted ? default : cancellation.Register(abort))
                await sent.ConfigureAwait(false);
        }
        catch (IOException lost)
        {
            throw new OperationCanceledException("the caller has gone", lost, cancellation);
        }
        finally
        {
            _frames.Release();
            _turn.Release();
        }
    }
}
