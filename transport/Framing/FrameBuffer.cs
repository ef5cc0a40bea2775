using Praetor.Core;
using Praetor.Core.Memory;

namespace Praetor.Transport.Framing;

/// <summary>Outgoing frames, one after the other in pooled memory. Bodies are copied. Not thread-safe.</summary>
/// <param name="budget">Long frames count against it until the buffer is released. Optional.</param>
internal sealed class FrameBuffer(ByteBudget? budget = null)
{
    private const int FirstSizeBytes = 4 * 1024;

    private long _takenBytes;
    private byte[] _bytes = [];

    /// <summary>Number of bytes in the buffer.</summary>
    public int Length { get; private set; }

    /// <summary>The appended bytes; valid until the next call.</summary>
    public ReadOnlyMemory<byte> Memory => _bytes.AsMemory(0, Length);

    /// <summary>Reserves budget for a frame before it is appended; false if too little is left. Parts count once they pile up.</summary>
    internal bool TryReserve(int sizeBytes, bool isPart = false)
    {
        if (budget is null || sizeBytes + (isPart ? Length : 0) <= LongFrames.ShortBodyBytes)
            return true;
        // Alone, the longest frame must pass on a small heap, too: it may be the answer to a write.
        sizeBytes = (int)Math.Min(sizeBytes, HostShape.Current.UnsentBytes / 2);
        if (!budget.TryTake(sizeBytes))
            return false;
        _takenBytes += sizeBytes;
        MemoryLedger.OfProcess.Reads.Hold(sizeBytes);
        return true;
    }

    /// <summary>Appends a frame.</summary>
    public void Append(FrameType type, FrameFlags flags, byte method, uint streamId, in FrameBody body)
    {
        int size = FrameHeader.SizeBytes + body.Length;
        _bytes = Grown(_bytes, Length, checked(Length + size));
        Span<byte> frame = _bytes.AsSpan(Length, size);
        new FrameHeader(body.Length, type, flags, method, streamId).Write(frame);
        body.CopyTo(frame[FrameHeader.SizeBytes..]);
        Length += size;
    }

    /// <summary>Returns the memory to the pool. The buffer is empty and can be used again.</summary>
    public void Release()
    {
        if (_bytes.Length > 0)
            SpareArrays.Return(_bytes);
        if (_takenBytes > 0)
        {
            budget!.Return(_takenBytes);
            MemoryLedger.OfProcess.Reads.Hold(-_takenBytes);
        }

        (_bytes, _takenBytes, Length) = ([], 0, 0);
    }

    /// <summary>Returns a pooled array of the needed length that begins with the used bytes of another, which it replaces.</summary>
    public static byte[] Grown(byte[] bytes, int used, int needed)
    {
        if (bytes.Length >= needed)
            return bytes;
        // The pool's lengths are powers of two.
        byte[] larger = SpareArrays.Rent(Math.Max(FirstSizeBytes, needed));
        bytes.AsSpan(0, used).CopyTo(larger);
        if (bytes.Length > 0)
            SpareArrays.Return(bytes);
        return larger;
    }
}
