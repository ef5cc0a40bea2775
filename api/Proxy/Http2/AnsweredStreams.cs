using System.Buffers.Binary;

namespace Praetor.Api.Proxy.Http2;

/// <summary>Reads the heads of a server's frames, and remembers the last streams whose responses have ended. Not thread-safe.</summary>
internal sealed class AnsweredStreams
{
    private const int HeadBytes = 9, TypeAt = 3, FlagsAt = 4, StreamAt = 5;
    private const byte DataType = 0, HeadersType = 1, ResetType = 3, EndStream = 1;
    private const int ResetBytes = HeadBytes + sizeof(int);
    private const int MaxRemembered = 256;

    private readonly byte[] _head = new byte[HeadBytes];
    private readonly Queue<int> _answered = new();
    private int _headLength;
    private int _payloadLeft;

    /// <summary>Takes the next bytes of the connection.</summary>
    public void Read(ReadOnlySpan<byte> bytes)
    {
        while (bytes.Length > _payloadLeft)
        {
            bytes = bytes[_payloadLeft..];
            _payloadLeft = 0;
            int count = Math.Min(bytes.Length, HeadBytes - _headLength);
            bytes[..count].CopyTo(_head.AsSpan(_headLength));
            bytes = bytes[count..];
            _headLength += count;
            if (_headLength == HeadBytes)
                TakeHead();
        }

        _payloadLeft -= bytes.Length;
    }

    /// <summary>Returns RST_STREAM with NO_ERROR for each of them. None amid a frame, where they would be read as its rest.</summary>
    public byte[] Resets()
    {
        if (_headLength + _payloadLeft > 0)
            return [];
        byte[] frames = new byte[_answered.Count * ResetBytes];
        for (Span<byte> rest = frames; _answered.TryDequeue(out int stream); rest = rest[ResetBytes..])
        {
            rest[TypeAt - 1] = sizeof(int);
            rest[TypeAt] = ResetType;
            BinaryPrimitives.WriteInt32BigEndian(rest[StreamAt..], stream);
        }

        return frames;
    }

    private void TakeHead()
    {
        _headLength = 0;
        _payloadLeft = (int)(BinaryPrimitives.ReadUInt32BigEndian(_head) >> 8);
        if (_head[TypeAt] is not (DataType or HeadersType) || (_head[FlagsAt] & EndStream) == 0)
            return;
        if (_answered.Count == MaxRemembered)
            _answered.Dequeue();
        _answered.Enqueue(BinaryPrimitives.ReadInt32BigEndian(_head.AsSpan(StreamAt)) & int.MaxValue);
    }
}
