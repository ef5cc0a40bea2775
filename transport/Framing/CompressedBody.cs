using System.Buffers;
using System.Buffers.Binary;
using K4os.Compression.LZ4;
using Praetor.Core;

namespace Praetor.Transport.Framing;

/// <summary>
/// A large body as LZ4 blocks, little-endian:
/// <code>
///  | bytes in all | { bytes of block | block } ...
///  0              4
/// </code>
/// Each block holds <see cref="BlockBytes"/> of the body; the last one holds the rest.
/// </summary>
public static class CompressedBody
{
    /// <summary>Shorter bodies are not worth compressing.</summary>
    public const int MinBodyBytes = 4 * 1024;

    /// <summary>Longest head for <see cref="InsertHead"/>.</summary>
    internal const int MaxHeadBytes = BlockBytes / 2;

    /// <summary>In LZ4, this count of literals in the upper half of a token means that more bytes of the count follow.</summary>
    private const int MoreLiterals = 15;

    private const int LengthBytes = sizeof(int);
    private const int BlockBytes = 64 * 1024;

    // Limit of the LZ4 format: a match of 255 bytes costs one byte.
    private const int MaxRatio = 256;

    /// <summary>Largest output of <see cref="TryCompress"/>.</summary>
    public static int MaxCompressedBytes(int bodyBytes)
    {
        int blocks = (bodyBytes + BlockBytes - 1) / BlockBytes;
        return LengthBytes + (blocks * (LengthBytes + LZ4Codec.MaximumOutputSize(0))) + bodyBytes + (bodyBytes / 255);
    }

    /// <summary>
    /// Compresses into <paramref name="output"/>, which holds at least <see cref="MaxCompressedBytes"/>. Returns 0 if this saves less than
    /// an eighth; send the body as it is then. The first block leaves room for a head (<see cref="InsertHead"/>).
    /// </summary>
    public static int TryCompress(ReadOnlySpan<byte> body, Span<byte> output, int headBytes = 0)
    {
        int goal = body.Length - (body.Length / 8);
        BinaryPrimitives.WriteInt32LittleEndian(output, headBytes + body.Length);
        int written = LengthBytes;
        for (int at = 0, end = BlockBytes - headBytes; at < body.Length; at = end, end += BlockBytes)
        {
            ReadOnlySpan<byte> block = body[at..Math.Min(end, body.Length)];
            int size = LZ4Codec.Encode(block, output[(written + LengthBytes)..]);
            // If the first block does not shrink, give up: compressed and random data then cost a single attempt.
            if (size >= block.Length && at == 0)
                return 0;
            BinaryPrimitives.WriteInt32LittleEndian(output[written..], size);
            written += LengthBytes + size;
        }

        return written <= goal ? written : 0;
    }

    /// <summary>
    /// Puts a head in front of a body that was compressed with room for it. An LZ4 block begins with a count of literal bytes and those
    /// bytes. The head becomes the first of them; matches count backwards, so they stay valid. Returns the bytes written.
    /// </summary>
    /// <param name="head">The head.</param>
    /// <param name="compressed">The body.</param>
    /// <param name="output">Holds the body and <see cref="MaxCompressedBytes"/> of the head.</param>
    internal static int InsertHead(ReadOnlySpan<byte> head, ReadOnlySpan<byte> compressed, Span<byte> output)
    {
        const int tokenAt = 2 * LengthBytes;
        int read = tokenAt + 1, written = tokenAt + 1;
        int literals = compressed[tokenAt] >> 4;
        for (bool hasMore = literals == MoreLiterals; hasMore; hasMore = compressed[read++] == byte.MaxValue)
            literals += compressed[read];
        literals += head.Length;
        output[tokenAt] = (byte)((Math.Min(literals, MoreLiterals) << 4) | (compressed[tokenAt] & 0x0F));
        for (int rest = literals - MoreLiterals; rest >= 0; rest -= byte.MaxValue)
            output[written++] = (byte)Math.Min(rest, byte.MaxValue);
        head.CopyTo(output[written..]);
        written += head.Length;
        compressed[read..].CopyTo(output[written..]);
        compressed[..LengthBytes].CopyTo(output);
        int blockBytes = BinaryPrimitives.ReadInt32LittleEndian(compressed[LengthBytes..]) + written - read;
        BinaryPrimitives.WriteInt32LittleEndian(output[LengthBytes..], blockBytes);
        return compressed.Length + written - read;
    }

    /// <summary>Decompressed length according to the body itself; -1 if the body is too short to contain one.</summary>
    public static int ClaimedBytes(in ReadOnlySequence<byte> compressed)
    {
        var reader = new SequenceReader<byte>(compressed);
        return reader.TryReadLittleEndian(out int length) ? length : -1;
    }

    /// <summary>Decompressed length according to the body itself; -1 if the body is too short to contain one.</summary>
    public static int ClaimedBytes(ReadOnlySpan<byte> compressed) => compressed.Length < LengthBytes ? -1 : BinaryPrimitives.ReadInt32LittleEndian(compressed);

    /// <inheritdoc cref="TryDecompress(ReadOnlySpan{byte}, int, bool)"/>
    public static byte[]? TryDecompress(in ReadOnlySequence<byte> compressed, int maxBodyBytes, bool rents = false)
    {
        if (compressed.IsSingleSegment)
            return TryDecompress(compressed.FirstSpan, maxBodyBytes, rents);
        byte[] gathered = SpareArrays.Rent((int)compressed.Length);
        compressed.CopyTo(gathered);
        byte[]? body = TryDecompress(gathered.AsSpan(0, (int)compressed.Length), maxBodyBytes, rents);
        SpareArrays.Return(gathered);
        return body;
    }

    /// <summary>
    /// Decompresses into a new array, or with <paramref name="rents"/> into the beginning of one from <see cref="SpareArrays"/>.
    /// Returns null if the body is malformed or longer than allowed.
    /// </summary>
    public static byte[]? TryDecompress(ReadOnlySpan<byte> compressed, int maxBodyBytes, bool rents = false)
    {
        int bodyBytes = ClaimedBytes(compressed);
        // Reject a length that the format cannot reach from this input before allocating memory for it.
        if (bodyBytes < 0 || bodyBytes > maxBodyBytes || bodyBytes > (long)compressed.Length * MaxRatio)
            return null;
        byte[] body = rents ? SpareArrays.Rent(bodyBytes) : GC.AllocateUninitializedArray<byte>(bodyBytes);
        int read = LengthBytes;
        for (int at = 0; at < bodyBytes; at += BlockBytes)
        {
            if (compressed.Length - read < LengthBytes)
                return null;
            int size = BinaryPrimitives.ReadInt32LittleEndian(compressed[read..]);
            read += LengthBytes;
            Span<byte> block = body.AsSpan(at, Math.Min(BlockBytes, bodyBytes - at));
            if (size < 0 || size > compressed.Length - read || LZ4Codec.Decode(compressed.Slice(read, size), block) != block.Length)
                return null;
            read += size;
        }

        return read == compressed.Length ? body : null;
    }
}
