using System.Buffers;
using System.Runtime.CompilerServices;
using Praetor.Api.Proxy.Messages;
using Praetor.Transport.Http1;

namespace Praetor.Api.Proxy.Http2;

/// <summary>The body of an HTTP/2 stream.</summary>
/// <param name="stream">Its bytes.</param>
/// <param name="length">What the head has announced. It is enforced, because an HTTP/1.1 receiver would take further bytes for the next message. Optional.</param>
/// <param name="trailers">Asked at the end. Optional.</param>
internal sealed class StreamBody(Stream stream, long? length, Func<HeaderList>? trailers = null) : IBody
{
    private const int FrameBytes = 16 * 1024;

    private byte[] _buffer = [];
    private int _count;
    private bool _isComplete;

    public HeaderList? Trailers => trailers?.Invoke();

    /// <summary>Writes a body to an HTTP/2 stream, and flushes whenever it has to wait.</summary>
    /// <remarks>An upload names its <paramref name="share"/> of a lane.</remarks>
    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder))]
    public static async ValueTask CopyAsync(IBody body, Stream to, Lane.Share? share, CancellationToken cancellation)
    {
        while (true)
        {
            if (!body.TryRead(out ReadOnlyMemory<byte> piece))
            {
                await to.FlushAsync(cancellation).ConfigureAwait(false);
                await body.WaitAsync(cancellation).ConfigureAwait(false);
                continue;
            }

            if (piece.IsEmpty)
                return;
            share?.BeginWrite(piece.Length);
            try
            {
                await to.WriteAsync(piece, cancellation).ConfigureAwait(false);
            }
            finally
            {
                share?.EndWrite();
            }
        }
    }

    public bool TryRead(out ReadOnlyMemory<byte> piece)
    {
        (piece, _count) = (_buffer.AsMemory(0, _count), 0);
        return _isComplete || !piece.IsEmpty;
    }

    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder))]
    public async ValueTask WaitAsync(CancellationToken cancellation)
    {
        Release();
        _ = await stream.ReadAsync(Memory<byte>.Empty, cancellation).ConfigureAwait(false);
        _buffer = ArrayPool<byte>.Shared.Rent(FrameBytes);
        int count = await stream.ReadAsync(_buffer, cancellation).ConfigureAwait(false);
        if ((length -= count) < 0 || (count == 0 && length > 0))
            throw new BadMessageException("the body does not have the announced length");
        (_count, _isComplete) = (count, count == 0);
        if (_isComplete)
            Release();
    }

    private void Release()
    {
        ArrayPool<byte>.Shared.Return(_buffer);
        _buffer = [];
    }
}
