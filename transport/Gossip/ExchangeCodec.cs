using System.Buffers;
using System.Buffers.Binary;
using Praetor.Core.Ports;
using Praetor.Transport.Framing;

namespace Praetor.Transport.Gossip;

/// <summary>Content of an exchange message: its first byte. Wire format: existing values never change.</summary>
internal enum ExchangeContent : byte
{
    Bytes = 0,
    Compressed = 1,
    Error = 2,
}

/// <summary>
/// A message of an exchange, little-endian: <c>| length | sealed message |</c>. It is sealed by
/// <see cref="PacketCipher"/> and contains <c>| content | bytes |</c>.
/// </summary>
internal static class ExchangeCodec
{
    private const int LengthBytes = sizeof(int);
    private const int ContentBytes = 1;
    private const int FirstReadBytes = 64 * 1024;

    /// <summary>Largest sealed message, in bytes.</summary>
    public const int MaxFormBytes = IPackets.MaxExchangeBytes + ContentBytes + PacketCipher.MaxOverheadBytes;

    /// <summary>Sends a message.</summary>
    public static async ValueTask WriteAsync(Stream to, PacketCipher seal, SealKind kind, ExchangeContent content, ReadOnlyMemory<byte> bytes, bool isSecret, CancellationToken cancellation)
    {
        byte[] message = ArrayPool<byte>.Shared.Rent(ContentBytes + CompressedBody.MaxCompressedBytes(bytes.Length));
        byte[] form = ArrayPool<byte>.Shared.Rent(LengthBytes + ContentBytes + PacketCipher.MaxOverheadBytes + CompressedBody.MaxCompressedBytes(bytes.Length));
        try
        {
            int size = Fill(message, content, bytes.Span);
            int sealedSize = seal.Seal(kind, message.AsSpan(0, size), form.AsSpan(LengthBytes), isSecret);
            BinaryPrimitives.WriteInt32LittleEndian(form, sealedSize);
            await to.WriteAsync(form.AsMemory(0, LengthBytes + sealedSize), cancellation).ConfigureAwait(false);
        }
        finally
        {
            ArrayPool<byte>.Shared.Return(message);
            ArrayPool<byte>.Shared.Return(form);
        }
    }

    /// <summary>
    /// Receives a message, or throws <see cref="ExchangeRefusedException"/>. Memory grows with the bytes that arrived, not with the claimed
    /// length. <paramref name="held"/> is charged for the sealed and the decompressed bytes.
    /// </summary>
    public static async ValueTask<(ExchangeContent Content, byte[] Bytes, bool IsSealed)> ReadAsync(Stream from, PacketCipher seal, SealKind kind, BudgetShare held, CancellationToken cancellation)
    {
        byte[] head = new byte[LengthBytes];
        await from.ReadExactlyAsync(head, cancellation).ConfigureAwait(false);
        int length = BinaryPrimitives.ReadInt32LittleEndian(head);
        if (length is < 0 or > MaxFormBytes)
            throw new ExchangeRefusedException(PacketDrop.ExchangeTooLong);
        byte[] form = ArrayPool<byte>.Shared.Rent(Math.Min(length, FirstReadBytes));
        try
        {
            int have = 0;
            while (have < length)
            {
                int next = Math.Min(length, Math.Max(FirstReadBytes, have * 2));
                if (!held.TryTake(next - have))
                    throw new ExchangeRefusedException(PacketDrop.ExchangeTooLong);
                form = FrameBuffer.Grown(form, have, next);
                await from.ReadExactlyAsync(form.AsMemory(have, next - have), cancellation).ConfigureAwait(false);
                have = next;
            }

            return Open(seal, kind, form.AsSpan(0, length), held);
        }
        finally
        {
            ArrayPool<byte>.Shared.Return(form);
        }
    }

    private static int Fill(Span<byte> message, ExchangeContent content, ReadOnlySpan<byte> bytes)
    {
        if (content == ExchangeContent.Bytes && bytes.Length >= CompressedBody.MinBodyBytes && CompressedBody.TryCompress(bytes, message[ContentBytes..]) is > 0 and int size)
        {
            message[0] = (byte)ExchangeContent.Compressed;
            return ContentBytes + size;
        }

        message[0] = (byte)content;
        bytes.CopyTo(message[ContentBytes..]);
        return ContentBytes + bytes.Length;
    }

    private static (ExchangeContent Content, byte[] Bytes, bool IsSealed) Open(PacketCipher seal, SealKind kind, ReadOnlySpan<byte> form, BudgetShare held)
    {
        byte[] scratch = ArrayPool<byte>.Shared.Rent(form.Length);
        try
        {
            if (seal.TryOpen(kind, form, scratch, out ReadOnlySpan<byte> message) is { } drop)
                throw new ExchangeRefusedException(drop);
            if (message.IsEmpty)
                throw new ExchangeRefusedException(PacketDrop.TooShort);
            var content = (ExchangeContent)message[0];
            message = message[ContentBytes..];
            if (content == ExchangeContent.Compressed && !held.TryTake(Math.Max(0, CompressedBody.ClaimedBytes(message))))
                throw new ExchangeRefusedException(PacketDrop.ExchangeTooLong);
            byte[]? bytes = content switch
            {
                ExchangeContent.Bytes or ExchangeContent.Error => message.ToArray(),
                ExchangeContent.Compressed => CompressedBody.TryDecompress(message, IPackets.MaxExchangeBytes),
                _ => null,
            };
            return bytes is null ? throw new ExchangeRefusedException(PacketDrop.Malformed) : (content, bytes, PacketCipher.IsSealed(form));
        }
        finally
        {
            ArrayPool<byte>.Shared.Return(scratch);
        }
    }
}

/// <summary>A message of an exchange was refused.</summary>
internal sealed class ExchangeRefusedException(PacketDrop drop) : Exception(PacketCipher.Text(drop))
{
    /// <summary>Reason of the refusal.</summary>
    public PacketDrop Drop { get; } = drop;
}
