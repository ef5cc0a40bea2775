using System.Runtime.Intrinsics;

namespace Praetor.Api.Dns.Names;

/// <summary>Converts names between wire format and text.</summary>
public static class NameText
{
    /// <summary>Copies a name in wire format and converts letters to lower case. Both spans must have the same length.</summary>
    public static void ToLower(ReadOnlySpan<byte> name, Span<byte> destination)
    {
        // A length byte is at most 63, so it cannot be mistaken for a capital letter (65-90).
        int i = 0;
        for (; i + Vector128<byte>.Count <= name.Length; i += Vector128<byte>.Count)
        {
            Vector128<byte> part = Vector128.Create(name[i..]);
            Vector128<byte> isCapital = Vector128.LessThanOrEqual(part - Vector128.Create((byte)'A'), Vector128.Create((byte)('Z' - 'A')));
            (part | (isCapital & Vector128.Create((byte)0x20))).CopyTo(destination[i..]);
        }

        for (; i < name.Length; i++)
        {
            byte b = name[i];
            destination[i] = (uint)(b - 'A') <= 'Z' - 'A' ? (byte)(b | 0x20) : b;
        }
    }

    /// <summary>
    /// Writes labels as text, joined by dots. Special characters get a backslash, and unprintable bytes become <c>\DDD</c>. Catalog names
    /// are compared with this text, so names with such bytes cannot be found (dns 2).
    /// </summary>
    /// <param name="name">Name in wire format.</param>
    /// <param name="run">The labels to write.</param>
    /// <param name="destination">At least <see cref="Wire.DnsLimits.NameChars"/> characters long.</param>
    /// <returns>Number of characters written.</returns>
    public static int Write(ReadOnlySpan<byte> name, LabelRun run, Span<char> destination)
    {
        int written = 0, skip = run.Skip;
        for (int at = run.Start; at < run.End;)
        {
            if (at > run.Start)
                destination[written++] = '.';
            int length = name[at];
            foreach (byte b in name.Slice(at + 1 + skip, length - skip))
            {
                if (b is (>= (byte)'a' and <= (byte)'z') or (>= (byte)'0' and <= (byte)'9') or (byte)'-')
                    destination[written++] = (char)b;
                else
                    written += WriteByte(b, destination[written..]);
            }
            skip = 0;
            at += 1 + length;
        }
        return written;
    }

    /// <summary>Returns the complete name with its final dot, for logs. Allocates.</summary>
    public static string ToText(ReadOnlySpan<byte> name)
    {
        Span<char> text = stackalloc char[Wire.DnsLimits.NameChars];
        int written = Write(name, new LabelRun(0, name.Length - 1), text);
        text[written++] = '.';
        return new string(text[..written]);
    }

    private static int WriteByte(byte b, Span<char> destination)
    {
        switch (b)
        {
            case (byte)'.' or (byte)' ' or (byte)'\'' or (byte)'@' or (byte)';' or (byte)'(' or (byte)')' or (byte)'"' or (byte)'\\':
                destination[0] = '\\';
                destination[1] = (char)b;
                return 2;
            case < (byte)' ' or > (byte)'~':
                destination[0] = '\\';
                destination[1] = (char)('0' + b / 100);
                destination[2] = (char)('0' + b / 10 % 10);
                destination[3] = (char)('0' + b % 10);
                return 4;
            default:
                destination[0] = (char)b;
                return 1;
        }
    }
}
