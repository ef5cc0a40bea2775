using System.Buffers.Binary;
using Praetor.Core.Ports;

namespace Praetor.Storage.Log;

/// <summary>
/// Layout of a batch in a segment, little-endian:
/// <code>
///   0  u32  magic "PBAT"
///   4  u32  bytes of the body
///   8  u32  CRC-32C of bytes 12.. of the header and of the body
///  12  u32  number of entries
///  16  u64  index of the first entry
///  24       body: per entry  u32 payload bytes | u8 kind | u64 term | payload
/// </code>
/// A batch is valid as a whole or not at all.
/// </summary>
internal static class BatchFrame
{
    public const int HeaderBytes = 24;
    public const int EntryHeaderBytes = 13;
    private const uint Magic = 0x54414250;
    private const int CrcStart = 12;

    /// <summary>Maximum length of a body. Larger than any batch of the server, and small enough to be read at once.</summary>
    public const int MaxBodyBytes = 1 << 30;

    /// <summary>Encoded size of a batch.</summary>
    public static long Measure(ReadOnlySpan<LogEntry> batch)
    {
        long bytes = HeaderBytes;
        foreach (ref readonly LogEntry entry in batch)
            bytes += EntryHeaderBytes + entry.Payload.Length;
        return bytes;
    }

    /// <summary>Writes a batch to <paramref name="frame"/>, which must have exactly its size.</summary>
    public static void Write(ReadOnlySpan<LogEntry> batch, Span<byte> frame)
    {
        int at = HeaderBytes;
        foreach (ref readonly LogEntry entry in batch)
        {
            BinaryPrimitives.WriteInt32LittleEndian(frame[at..], entry.Payload.Length);
            frame[at + 4] = (byte)entry.Kind;
            BinaryPrimitives.WriteInt64LittleEndian(frame[(at + 5)..], entry.Term);
            entry.Payload.Span.CopyTo(frame[(at + EntryHeaderBytes)..]);
            at += EntryHeaderBytes + entry.Payload.Length;
        }

        BinaryPrimitives.WriteUInt32LittleEndian(frame, Magic);
        BinaryPrimitives.WriteInt32LittleEndian(frame[4..], at - HeaderBytes);
        BinaryPrimitives.WriteInt32LittleEndian(frame[12..], batch.Length);
        BinaryPrimitives.WriteInt64LittleEndian(frame[16..], batch[0].Index);
        BinaryPrimitives.WriteUInt32LittleEndian(frame[8..], Crc32C.Of(frame[CrcStart..at]));
    }

    /// <summary>Reads a header; false if it is invalid (zeros, another magic, impossible numbers).</summary>
    public static bool TryReadHeader(ReadOnlySpan<byte> bytes, out Header header)
    {
        header = default;
        if (bytes.Length < HeaderBytes || BinaryPrimitives.ReadUInt32LittleEndian(bytes) != Magic)
            return false;
        header = new Header(
            BinaryPrimitives.ReadInt32LittleEndian(bytes[4..]),
            BinaryPrimitives.ReadInt32LittleEndian(bytes[12..]),
            BinaryPrimitives.ReadInt64LittleEndian(bytes[16..]));
        return header.BodyBytes is >= EntryHeaderBytes and <= MaxBodyBytes && header.FirstIndex > 0
            && header.Count > 0 && header.Count <= header.BodyBytes / EntryHeaderBytes;
    }

    /// <summary>True if the checksum of header and body matches.</summary>
    public static bool IsIntact(ReadOnlySpan<byte> frame) =>
        BinaryPrimitives.ReadUInt32LittleEndian(frame[8..]) == Crc32C.Of(frame[CrcStart..]);

    /// <summary>True if the batch is intact, but ends before its length says. The checksum does not cover the length.</summary>
    public static bool HasOnlyWrongLength(ReadOnlySpan<byte> frame, Header header)
    {
        long end = HeaderBytes;
        for (int i = 0; i < header.Count && end + EntryHeaderBytes <= frame.Length; i++)
            end += EntryHeaderBytes + (long)BinaryPrimitives.ReadUInt32LittleEndian(frame[(int)end..]);
        return end < frame.Length && IsIntact(frame[..(int)end]);
    }

    /// <summary>
    /// Reads the entries of an intact frame, beginning with <paramref name="fromIndex"/>. Payloads are slices of <paramref name="frame"/>.
    /// </summary>
    public static void ReadEntries(ReadOnlyMemory<byte> frame, Header header, long fromIndex, List<LogEntry> into)
    {
        int at = HeaderBytes;
        ReadOnlySpan<byte> bytes = frame.Span;
        for (int i = 0; i < header.Count; i++)
        {
            int length = BinaryPrimitives.ReadInt32LittleEndian(bytes[at..]);
            if (length < 0 || length > bytes.Length - at - EntryHeaderBytes)
                throw new InvalidDataException($"batch {header.FirstIndex} has an entry that reaches beyond it");
            long index = header.FirstIndex + i;
            if (index >= fromIndex)
            {
                var kind = (LogEntryKind)bytes[at + 4];
                long term = BinaryPrimitives.ReadInt64LittleEndian(bytes[(at + 5)..]);
                into.Add(new LogEntry(index, term, kind, frame.Slice(at + EntryHeaderBytes, length)));
            }

            at += EntryHeaderBytes + length;
        }
    }

    /// <summary>Header of a frame.</summary>
    /// <param name="BodyBytes">Length of the body.</param>
    /// <param name="Count">Number of entries.</param>
    /// <param name="FirstIndex">Index of the first entry.</param>
    internal readonly record struct Header(int BodyBytes, int Count, long FirstIndex)
    {
        public int FrameBytes => HeaderBytes + BodyBytes;

        public long LastIndex => FirstIndex + Count - 1;
    }
}
