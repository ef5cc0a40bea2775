using System.Buffers.Binary;
using System.IO.Pipelines;
using Praetor.Core.Ports;
using Praetor.Core.State;

namespace Praetor.Runtime.Datacenters.Keys;

/// <summary>Receives the answer of <see cref="KeySource.StreamAsync"/> at the pace of its reader. Not thread-safe.</summary>
internal sealed class KeyStream : IAsyncDisposable
{
    private readonly Pipe _pipe = new();
    private readonly CancellationTokenSource _ended;
    private readonly Task _receiving;

    public KeyStream(Federation federation, string datacenter, KeyRequest request, CancellationToken cancellation)
    {
        _ended = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        _receiving = CompleteAfterAsync(federation.StreamAsync(datacenter, ServerMethod.CopyKeys, request.Encode(), Stream.Null, _pipe.Writer.AsStream(), _ended.Token));
    }

    /// <summary>The unread bytes: after <see cref="ReadPieceAsync"/>, the value. Reading throws if the answer breaks off.</summary>
    public Stream Rest => _pipe.Reader.AsStream();

    /// <summary>Returns the encoded piece.</summary>
    public async Task<byte[]> ReadPieceAsync()
    {
        byte[] prefix = new byte[sizeof(int)];
        await Rest.ReadExactlyAsync(prefix, _ended.Token).ConfigureAwait(false);
        uint length = BinaryPrimitives.ReadUInt32LittleEndian(prefix);
        byte[] piece = length <= CommandEncoding.MaxBytes ? new byte[length] : throw new InvalidDataException($"the source announced a piece of {length} bytes");
        await Rest.ReadExactlyAsync(piece, _ended.Token).ConfigureAwait(false);
        return piece;
    }

    public async ValueTask DisposeAsync()
    {
        await _ended.CancelAsync().ConfigureAwait(false);
        await _receiving.ConfigureAwait(false);
        await _pipe.Reader.CompleteAsync().ConfigureAwait(false);
        _ended.Dispose();
    }

    private async Task CompleteAfterAsync(Task call)
    {
        await call.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await _pipe.Writer.CompleteAsync(call.IsCanceled ? new OperationCanceledException(_ended.Token) : call.Exception?.InnerException).ConfigureAwait(false);
    }
}
