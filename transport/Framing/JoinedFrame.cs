using System.Buffers;
using System.Diagnostics;
using System.IO.Pipelines;

namespace Praetor.Transport.Framing;

/// <summary>A long frame that arrives in pieces. It holds only the bytes that have arrived. Not thread-safe.</summary>
internal sealed class JoinedFrame
{
    private static readonly PipeOptions s_options = new(pauseWriterThreshold: 0, minimumSegmentSize: LongFrames.ShortBodyBytes);

    private readonly Pipe _pieces = new(s_options);

    /// <summary>Its header, once that has arrived.</summary>
    public FrameHeader Header { get; private set; }

    /// <summary>The bytes of its pieces so far.</summary>
    public long Bytes { get; private set; }

    /// <summary>The bytes of the other frames that have passed between them.</summary>
    public long BytesBetween { get; set; }

    /// <summary>Adds a piece. If that completes the frame, its body is valid until <see cref="Release"/>.</summary>
    public FrameRead Add(in ReadOnlySequence<byte> piece, int maxBodyBytes, out ReadOnlySequence<byte> body)
    {
        foreach (ReadOnlyMemory<byte> bytes in piece)
            _pieces.Writer.Write(bytes.Span);
        Bytes += piece.Length;
        ValueTask<FlushResult> flush = _pieces.Writer.FlushAsync();
        if (!flush.IsCompletedSuccessfully || !_pieces.Reader.TryRead(out ReadResult read))
            throw new UnreachableException("a pipe without a threshold never waits");
        ReadOnlySequence<byte> rest = read.Buffer;
        FrameRead found = FrameReader.TryRead(ref rest, maxBodyBytes, out FrameHeader header, out body);
        Header = header;
        if (found == FrameRead.Incomplete)
            _pieces.Reader.AdvanceTo(rest.Start);
        return found == FrameRead.Frame && !rest.IsEmpty ? FrameRead.Malformed : found;
    }

    /// <summary>Returns the memory to the pool.</summary>
    public void Release()
    {
        _pieces.Writer.Complete();
        _pieces.Reader.Complete();
    }
}
