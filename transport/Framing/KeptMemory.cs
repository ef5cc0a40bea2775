using System.Buffers;

namespace Praetor.Transport.Framing;

/// <summary>
/// Memory of a <c>PipeReader</c> in which a received body may stay. The bytes behind the last kept body are lent again, and the collector
/// frees a chunk after the last use of its bodies. A frame that goes on beyond a chunk does so in pooled memory. Not thread-safe.
/// </summary>
internal sealed class KeptMemory : MemoryPool<byte>, IMemoryOwner<byte>
{
    /// <summary>Stays below the size at which the collector treats arrays as large objects.</summary>
    private const int ChunkBytes = 64 * 1024;

    private const int LeastBytes = 4 * 1024;

    private int _keptBytes;
    private bool _isLent;

    public override int MaxBufferSize => ChunkBytes;

    /// <summary>The part of the chunk that is lent, or will be.</summary>
    public Memory<byte> Memory { get; private set; }

    /// <summary>A reader takes any length.</summary>
    public override IMemoryOwner<byte> Rent(int minBufferSize = -1)
    {
        if (_isLent)
            return Shared.Rent(ChunkBytes);
        if (Memory.Length < LeastBytes)
            Memory = GC.AllocateUninitializedArray<byte>(ChunkBytes);
        _isLent = true;
        return this;
    }

    /// <summary>True if the body lies in the chunk, where it now stays.</summary>
    public bool TryKeep(ReadOnlySpan<byte> body)
    {
        if (!Memory.Span.Overlaps(body, out int offset))
            return false;
        _keptBytes = offset + body.Length;
        return true;
    }

    /// <summary>The reader returns the chunk.</summary>
    protected override void Dispose(bool disposing) => (Memory, _keptBytes, _isLent) = (Memory[_keptBytes..], 0, false);
}
