namespace Praetor.Runtime.Consensus;

/// <summary>
/// Copies payloads into shared chunks. The log writer, the apply loop and the followers need an entry's bytes for different times. The
/// garbage collector frees a chunk after its last use. Not thread-safe.
/// </summary>
internal sealed class PayloadArena
{
    /// <summary>Stays below the size at which the garbage collector treats arrays as large objects.</summary>
    private const int ChunkBytes = 64 * 1024;

    private byte[] _chunk = [];
    private int _used;

    /// <summary>Returns a copy of the bytes.</summary>
    public ReadOnlyMemory<byte> Copy(ReadOnlySpan<byte> payload)
    {
        if (payload.Length > ChunkBytes / 4)
        {
            byte[] own = GC.AllocateUninitializedArray<byte>(payload.Length);
            payload.CopyTo(own);
            return own;
        }

        if (payload.Length > _chunk.Length - _used)
        {
            _chunk = GC.AllocateUninitializedArray<byte>(ChunkBytes);
            _used = 0;
        }

        Memory<byte> copy = _chunk.AsMemory(_used, payload.Length);
        payload.CopyTo(copy.Span);
        _used += payload.Length;
        return copy;
    }
}
