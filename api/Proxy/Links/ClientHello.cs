using System.Buffers.Binary;
using System.Text;

namespace Praetor.Api.Proxy.Links;

/// <summary>Reads server name and protocols in the first message of a TLS client, without using up its bytes (RFC 8446, 4.1.2).</summary>
internal static class ClientHello
{
    /// <summary>No more is looked at.</summary>
    public const int MaxBytes = 16 * 1024;

    private const byte Handshake = 22;
    private const byte NameExtension = 0, ProtocolsExtension = 16;
    private const int RecordHeaderBytes = 5;
    private const int MessageHeaderBytes = 4;
    private const int VersionAndRandomBytes = 34;

    /// <summary>Returns the name in lower case; empty if there is none, or if this is not TLS.</summary>
    public static async ValueTask<string> ServerNameAsync(Link link, CancellationToken cancellation)
    {
        do
        {
            if (ServerName(link.Unread.Span) is { } name)
                return name;
        }
        while (await link.FillAsync(cancellation).ConfigureAwait(false));

        return "";
    }

    /// <summary>The same for the bytes so far; null if more are needed.</summary>
    internal static string? ServerName(ReadOnlySpan<byte> records)
    {
        if (Extension(records, NameExtension) is not { } extension)
            return null;
        ReadOnlySpan<byte> rest = extension;
        ReadOnlySpan<byte> names = Take(ref rest, skipped: 0, lengthBytes: 2);
        ReadOnlySpan<byte> name = Take(ref names, skipped: 1, lengthBytes: 2);
        return name.ContainsAnyExceptInRange((byte)'!', (byte)'~') ? "" : Encoding.ASCII.GetString(name).ToLowerInvariant();
    }

    /// <summary>True if a whole message offers a protocol by ALPN (RFC 7301).</summary>
    internal static bool Offers(ReadOnlySpan<byte> records, ReadOnlySpan<byte> protocol)
    {
        ReadOnlySpan<byte> rest = Extension(records, ProtocolsExtension);
        for (ReadOnlySpan<byte> offered = Take(ref rest, skipped: 0, lengthBytes: 2); !offered.IsEmpty;)
        {
            if (Take(ref offered, skipped: 0, lengthBytes: 1).SequenceEqual(protocol))
                return true;
        }

        return false;
    }

    /// <summary>Returns the content of an extension; empty without it, and null if more bytes are needed.</summary>
    private static byte[]? Extension(ReadOnlySpan<byte> records, byte type)
    {
        byte[]? incomplete = records.Length < MaxBytes ? null : [];
        records = records[..Math.Min(records.Length, MaxBytes)];
        // The message may be spread over several records.
        Span<byte> message = stackalloc byte[records.Length];
        int length = 0;
        while (length < MessageHeaderBytes || length < MessageHeaderBytes + (BinaryPrimitives.ReadInt32BigEndian(message) & 0xFFFFFF))
        {
            if (records is [not Handshake, ..])
                return [];
            if (records.Length < RecordHeaderBytes || records.Length < RecordHeaderBytes + BinaryPrimitives.ReadUInt16BigEndian(records[3..]))
                return incomplete;
            ReadOnlySpan<byte> part = Take(ref records, skipped: 3, lengthBytes: 2);
            part.CopyTo(message[length..]);
            length += part.Length;
        }

        return Find(message[..length], type);
    }

    private static byte[] Find(ReadOnlySpan<byte> hello, byte type)
    {
        // Session id, cipher suites and compression methods come before the extensions.
        Take(ref hello, MessageHeaderBytes + VersionAndRandomBytes, lengthBytes: 1);
        Take(ref hello, 0, lengthBytes: 2);
        Take(ref hello, 0, lengthBytes: 1);
        ReadOnlySpan<byte> extensions = Take(ref hello, 0, lengthBytes: 2);
        while (!extensions.IsEmpty && !(extensions is [0, byte found, ..] && found == type))
            Take(ref extensions, skipped: 2, lengthBytes: 2);
        return Take(ref extensions, skipped: 2, lengthBytes: 2).ToArray();
    }

    /// <summary>Takes a field that begins with its length. If it does not fit, both the field and the rest are empty.</summary>
    private static ReadOnlySpan<byte> Take(scoped ref ReadOnlySpan<byte> bytes, int skipped, int lengthBytes)
    {
        int start = skipped + lengthBytes;
        int end = start + (bytes.Length < start ? 0 : lengthBytes == 1 ? bytes[skipped] : BinaryPrimitives.ReadUInt16BigEndian(bytes[skipped..]));
        if (end > bytes.Length)
            return bytes = default;
        ReadOnlySpan<byte> field = bytes[start..end];
        bytes = bytes[end..];
        return field;
    }
}
