using System.Buffers;

namespace Praetor.Transport.Framing;

/// <summary>Outgoing frames, one after the other in pooled memory. Bodies are copied. Not thread-safe.</summary>
public sealed class FrameBuffer
{
    private const int FirstSizeBytes = 4 * 1024;

    // A buffer that grew beyond this in a burst is given back afterwards.
    private const int KeptBytes = 256 * 1024;

    private const int ShortFrameBytes = 64 * 1024;

    private readonly ByteBudget? _budget;
    private long _takenBytes;
    private byte[] _bytes = [];

    /// <summary>A buffer without a limit.</summary>
    public FrameBuffer()
    {
    }

    /// <summary>A buffer whose long frames count against a budget until it is cleared or released.</summary>
    internal FrameBuffer(ByteBudget? budget) => _budget = budget;

    /// <summary>Number of bytes in the buffer.</summary>
    public int Length { get; private set; }

    /// <summary>The appended bytes; valid until the next call.</summary>
    public ReadOnlyMemory<byte> Memory => _bytes.AsMemory(0, Length);

    /// <summary>Reserves budget for a frame before it is appended; false if too little is left.</summary>
    internal bool TryReserve(int sizeBytes)
    {
        if (_budget is null || sizeBytes <= ShortFrameBytes)
            return true;
        if (!_budget.TryTake(sizeBytes))
            return false;
        _takenBytes += sizeBytes;
        return true;
    }

    /// <summary>Appends a frame with this body.</summary>
    public void Append(FrameType type, FrameFlags flags, byte method, uint streamId, ReadOnlySpan<byte> body) =>
        Append(type, flags, method, streamId, default, body);

    /// <summary>Appends a frame whose body has two parts.</summary>
    internal void Append(FrameType type, FrameFlags flags, byte method, uint streamId, ReadOnlySpan<byte> head, ReadOnlySpan<byte> body)
    {
        int size = FrameHeader.SizeBytes + head.Length + body.Length;
        EnsureFree(size);
        Span<byte> frame = _bytes.AsSpan(Length, size);
        new FrameHeader(head.Length + body.Length, type, flags, method, streamId).Write(frame);
        head.CopyTo(frame[FrameHeader.SizeBytes..]);
        body.CopyTo(frame[^body.Length..]);
        Length += size;
    }

    /// <summary>Removes all content.</summary>
    public void Clear()
    {
        Forget();
        if (_bytes.Length > KeptBytes)
            Release();
    }

    /// <summary>Returns the memory to the pool. The buffer is empty and can be used again.</summary>
    public void Release()
    {
        byte[] bytes = _bytes;
        _bytes = [];
        Forget();
        if (bytes.Length > 0)
            ArrayPool<byte>.Shared.Return(bytes);
    }

    private void Forget()
    {
        Length = 0;
        if (_takenBytes == 0)
            return;
        _budget!.Return(_takenBytes);
        _takenBytes = 0;
    }

    private void EnsureFree(int sizeBytes)
    {
        if (_bytes.Length - Length >= sizeBytes)
            return;
        byte[] larger = ArrayPool<byte>.Shared.Rent(Math.Max(FirstSizeBytes, Math.Max(checked(_bytes.Length * 2), Length + sizeBytes)));
        _bytes.AsSpan(0, Length).CopyTo(larger);
        if (_bytes.Length > 0)
            ArrayPool<byte>.Shared.Return(_bytes);
        _bytes = larger;
    }
}
