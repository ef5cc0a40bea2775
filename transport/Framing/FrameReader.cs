using System.Buffers;

namespace Praetor.Transport.Framing;

/// <summary>Result of an attempt to read a frame.</summary>
public enum FrameRead
{
    /// <summary>A complete frame was taken from the buffer.</summary>
    Frame,

    /// <summary>More bytes are needed; the buffer is unchanged.</summary>
    Incomplete,

    /// <summary>The header is invalid. The connection must be closed.</summary>
    Malformed,

    /// <summary>The frame is longer than allowed. The connection must be closed.</summary>
    TooLong,
}

/// <summary>
/// Takes frames from the front of a buffer. Bodies point into the buffer. The length that a header claims reserves nothing: a sender only
/// occupies memory for bytes that it has really sent.
/// </summary>
public static class FrameReader
{
    /// <summary>Takes the next frame if it is complete.</summary>
    public static FrameRead TryRead(ref ReadOnlySequence<byte> buffer, int maxBodyBytes, out FrameHeader header, out ReadOnlySequence<byte> body)
    {
        body = default;
        header = default;
        if (buffer.Length < FrameHeader.SizeBytes)
            return FrameRead.Incomplete;
        ReadOnlySpan<byte> head = buffer.FirstSpan;
        head = head.Length < FrameHeader.SizeBytes ? buffer.Slice(0, FrameHeader.SizeBytes).ToArray() : head[..FrameHeader.SizeBytes];
        if (!FrameHeader.TryRead(head, out header))
            return FrameRead.Malformed;
        if (header.Length < 0 || header.Length > maxBodyBytes)
            return FrameRead.TooLong;
        if (buffer.Length - FrameHeader.SizeBytes < header.Length)
            return FrameRead.Incomplete;
        body = buffer.Slice(FrameHeader.SizeBytes, header.Length);
        buffer = buffer.Slice(body.End);
        return FrameRead.Frame;
    }
}
