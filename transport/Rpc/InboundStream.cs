using Praetor.Transport.Framing;
using Praetor.Transport.Sockets;

namespace Praetor.Transport.Rpc;

/// <summary>
/// The body of an incoming stream. Unread bytes stay in the network, so the reader sets the pace. Only the sender's end frame ends the
/// stream. If the connection ends earlier, reading throws an <see cref="IOException"/>. One reader at a time.
/// </summary>
internal sealed class InboundStream(FrameInput input, RpcOptions options, Action onFrame) : AsyncStream
{
    private ReadOnlyMemory<byte> _piece;

    /// <summary>The socket's wait cannot be cancelled, so it outlasts a cancelled read. One that has failed stays, too.</summary>
    private Task<byte[]?>? _next;

    /// <summary>The sender's protocol error, if any.</summary>
    public RpcDropException? Violation => _next?.Exception?.InnerException as RpcDropException;

    /// <summary>True while the reader waits for the network.</summary>
    public bool IsWaiting => _next is { IsCompleted: false };

    /// <inheritdoc/>
    public override bool CanWrite => false;

    /// <summary>Reads the stream's method and header.</summary>
    public async Task<(byte Method, byte[] Header)> OpenAsync()
    {
        byte[] header = await (_next = NextAsync(FrameType.StreamOpen)).ConfigureAwait(false) ?? throw input.Unexpected();
        _next = null;
        return (input.Header.Method, header);
    }

    /// <inheritdoc/>
    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        while (_piece.IsEmpty)
        {
            if (await (_next ??= NextAsync(FrameType.StreamData)).WaitAsync(cancellationToken).ConfigureAwait(false) is not { } piece)
                return 0;
            (_piece, _next) = (piece, null);
        }

        int count = Math.Min(buffer.Length, _piece.Length);
        _piece[..count].CopyTo(buffer);
        _piece = _piece[count..];
        return count;
    }

    /// <summary>Returns the next body; null for the end frame.</summary>
    private async Task<byte[]?> NextAsync(FrameType expected)
    {
        if (!await input.NextAsync(options.StreamPieceBytes * 2).ConfigureAwait(false))
            throw new EndOfStreamException("the stream ended before its end");
        onFrame();
        return input.Header.Type == expected ? input.Copy(options.StreamPieceBytes * 2)
            : input.Header is { Type: FrameType.StreamEnd, Length: 0 } ? null : throw input.Unexpected();
    }
}
