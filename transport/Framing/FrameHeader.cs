using System.Buffers.Binary;

namespace Praetor.Transport.Framing;

/// <summary>Type of a frame. Wire format: existing values never change.</summary>
public enum FrameType : byte
{
    /// <summary>First frame of the connecting side: its identity and the purpose of the connection.</summary>
    Hello = 1,

    /// <summary>The listening side accepts the connection.</summary>
    Welcome = 2,

    /// <summary>The listening side refuses the connection and closes it; the body is the reason as text.</summary>
    Refused = 3,

    /// <summary>A message without an answer.</summary>
    Message = 4,

    /// <summary>A call; the stream id identifies it until it is answered.</summary>
    Call = 5,

    /// <summary>The answer to a call or a stream.</summary>
    Answer = 6,

    /// <summary>The call failed on the server: error code in the method byte, text in the body.</summary>
    Error = 7,

    /// <summary>The call was not started; the body says why. The caller may safely retry.</summary>
    Rejected = 8,

    /// <summary>The caller no longer needs the answer.</summary>
    Cancel = 9,

    /// <summary>Begins a stream; the body is its header.</summary>
    StreamOpen = 10,

    /// <summary>A piece of the stream.</summary>
    StreamData = 11,

    /// <summary>The stream is complete. A connection that ends without it has lost the stream.</summary>
    StreamEnd = 12,

    /// <summary>A part of a running call that has <see cref="FrameFlags.Parts"/>, in either direction.</summary>
    Part = 13,

    /// <summary>
    /// The next bytes of a long frame, which begin with its header. An empty piece withdraws that frame. Needs
    /// <see cref="Features.Pieces"/>.
    /// </summary>
    Piece = 14,
}

/// <summary>Properties of a frame's body.</summary>
[Flags]
public enum FrameFlags : byte
{
    /// <summary>The body is sent as it is.</summary>
    None = 0,

    /// <summary>The body has the format of <see cref="CompressedBody"/>.</summary>
    Compressed = 1,

    /// <summary>On a call: the caller takes parts.</summary>
    Parts = 2,
}

/// <summary>
/// The header before each body, little-endian:
/// <code>
///  0        4      5       6        7      8           12
///  | length | type | flags | method | zero | stream id | body ...
/// </code>
/// </summary>
/// <param name="Length">Bytes of the body.</param>
/// <param name="Type">Type of the frame.</param>
/// <param name="Flags">Properties of the body.</param>
/// <param name="Method">Method of a message, call or stream; code of an error; otherwise 0.</param>
/// <param name="StreamId">Id of the call; 0 for frames without one.</param>
public readonly record struct FrameHeader(int Length, FrameType Type, FrameFlags Flags, byte Method, uint StreamId)
{
    /// <summary>Bytes of a header.</summary>
    public const int SizeBytes = 12;

    /// <summary>Returns one frame without a stream id.</summary>
    internal static byte[] Frame(FrameType type, byte method, ReadOnlySpan<byte> body)
    {
        byte[] frame = new byte[SizeBytes + body.Length];
        new FrameHeader(body.Length, type, FrameFlags.None, method, 0).Write(frame);
        body.CopyTo(frame.AsSpan(SizeBytes));
        return frame;
    }

    /// <summary>Writes the header, <see cref="SizeBytes"/> long.</summary>
    public void Write(Span<byte> to)
    {
        BinaryPrimitives.WriteInt32LittleEndian(to, Length);
        to[4] = (byte)Type;
        to[5] = (byte)Flags;
        to[6] = Method;
        to[7] = 0;
        BinaryPrimitives.WriteUInt32LittleEndian(to[8..], StreamId);
    }

    /// <summary>Reads a header, <see cref="SizeBytes"/> long. False if it is invalid in this version of the protocol.</summary>
    public static bool TryRead(ReadOnlySpan<byte> from, out FrameHeader header)
    {
        header = new FrameHeader(BinaryPrimitives.ReadInt32LittleEndian(from), (FrameType)from[4], (FrameFlags)from[5], from[6],
            BinaryPrimitives.ReadUInt32LittleEndian(from[8..]));
        return header.Type is >= FrameType.Hello and <= FrameType.Piece && header.Flags <= (FrameFlags.Compressed | FrameFlags.Parts)
            && from[7] == 0;
    }
}
