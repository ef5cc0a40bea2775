using System.Buffers.Binary;
using System.Text;
using Google.Protobuf;
using WireType = Google.Protobuf.WireFormat.WireType;

namespace Praetor.Api.Grpc.Schema;

/// <summary>Protobuf's wire format in one buffer. Unlike Google's writer, it need not know the length of a message in advance.</summary>
internal sealed class WireWriter
{
    private byte[] _buffer = new byte[512];

    /// <summary>A smaller value takes back what was written since.</summary>
    public int Length { get; set; }

    public byte[] ToArray() => _buffer[..Length];

    public void Tag(int field, WireType type) => Varint(WireFormat.MakeTag(field, type));

    public void Varint(ulong value) => Fill(Take(CodedOutputStream.ComputeRawVarint64Size(value)), value);

    public void Fixed32(uint bits) => BinaryPrimitives.WriteUInt32LittleEndian(Take(4), bits);

    public void Fixed64(ulong bits) => BinaryPrimitives.WriteUInt64LittleEndian(Take(8), bits);

    public void Bytes(int field, ReadOnlySpan<byte> bytes) => bytes.CopyTo(Delimited(field, bytes.Length));

    public void String(int field, string text) => Encoding.UTF8.GetBytes(text, Delimited(field, Encoding.UTF8.GetByteCount(text)));

    /// <summary>Begins a field that has a length. Returns where its content starts, for <see cref="End"/>.</summary>
    public int Begin(int field)
    {
        Delimited(field, 0);
        return Length;
    }

    public void End(int start)
    {
        // Begin left one byte for the length, which is enough for most messages.
        int length = Length - start;
        int size = CodedOutputStream.ComputeLengthSize(length);
        if (size > 1)
        {
            Take(size - 1);
            _buffer.AsSpan(start, length).CopyTo(_buffer.AsSpan(start + size - 1));
        }

        Fill(_buffer.AsSpan(start - 1, size), (ulong)length);
    }

    private Span<byte> Delimited(int field, int length)
    {
        Tag(field, WireType.LengthDelimited);
        Varint((ulong)length);
        return Take(length);
    }

    private Span<byte> Take(int count)
    {
        if (_buffer.Length - Length < count)
            Array.Resize(ref _buffer, Math.Max(2 * _buffer.Length, Length + count));
        Length += count;
        return _buffer.AsSpan(Length - count, count);
    }

    private static void Fill(Span<byte> varint, ulong value)
    {
        for (int i = 0; i < varint.Length; i++, value >>= 7)
            varint[i] = (byte)(value < 0x80 ? value : value | 0x80);
    }
}
