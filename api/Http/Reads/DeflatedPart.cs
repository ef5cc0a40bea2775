using System.Buffers.Binary;
using System.IO.Compression;

namespace Praetor.Api.Http.Reads;

/// <summary>
/// Deflate blocks that refer to nothing before them and end at a whole byte. Any such parts in a row make one gzip member (RFC 1952), which
/// all clients read; some would stop after the first of several members. Immutable.
/// </summary>
internal sealed class DeflatedPart
{
    private const int TrailerBytes = 8;

    /// <summary>The polynomial of CRC-32. Here and in checksums the highest bit stands for x^0.</summary>
    private const uint Polynomial = 0xEDB88320;
    private const uint One = 1u << 31;

    private readonly byte[] _blocks;
    private readonly uint _checksum;

    /// <summary>x to the number of plain bits. Times this, the checksum of all before becomes its share of the one behind.</summary>
    private readonly uint _shift = One;

    public DeflatedPart(ReadOnlySpan<byte> plain)
    {
        using var member = new PooledBuffer();
        using (GZipStream gzip = GzipEncoding.Over(member))
        {
            gzip.Write(plain);
            gzip.Flush();
            _blocks = member.Span[Header.Length..].ToArray();
        }

        _checksum = BinaryPrimitives.ReadUInt32LittleEndian(member.Span[^TrailerBytes..]);
        uint power = One >> 8;
        for (int rest = plain.Length; rest > 0; rest >>= 1, power = Multiply(power, power))
            _shift = (rest & 1) == 0 ? _shift : Multiply(_shift, power);
    }

    /// <summary>Its compressed length.</summary>
    public int Length => _blocks.Length;

    private static ReadOnlySpan<byte> Header => [0x1F, 0x8B, 8, 0, 0, 0, 0, 0, 4, 3];

    private static ReadOnlySpan<byte> EmptyLastBlock => [3, 0];

    /// <summary>Returns the gzip form of a body.</summary>
    public static BodyPart[] GzipOf(BodyPart[] parts)
    {
        using var buffer = new PooledBuffer();
        if (parts is [var only])
        {
            GzipEncoding.Compress(only.Bytes, buffer);
            return [new(buffer.Span.ToArray())];
        }

        List<BodyPart> done = [];
        (uint checksum, int plainBytes) = (0, 0);
        buffer.Append(Header);
        foreach (BodyPart part in parts)
        {
            if (buffer.Length >= BodyPart.UsualBytes)
            {
                done.Add(new(buffer.Span.ToArray()));
                buffer.Clear();
            }

            DeflatedPart next = part.Deflate();
            buffer.Append(next._blocks);
            checksum = Multiply(checksum, next._shift) ^ next._checksum;
            plainBytes += part.Bytes.Length;
        }

        Span<byte> trailer = buffer.Append(EmptyLastBlock).GetSpan(TrailerBytes);
        BinaryPrimitives.WriteUInt32LittleEndian(trailer, checksum);
        BinaryPrimitives.WriteInt32LittleEndian(trailer[sizeof(uint)..], plainBytes);
        buffer.Advance(TrailerBytes);
        return [.. done, new(buffer.Span.ToArray())];
    }

    /// <summary>The product of two polynomials, modulo <see cref="Polynomial"/>.</summary>
    private static uint Multiply(uint left, uint right)
    {
        uint product = 0;
        for (; left != 0; left <<= 1)
        {
            product ^= (left >> 31) * right;
            right = (right >> 1) ^ ((right & 1) * Polynomial);
        }

        return product;
    }
}
