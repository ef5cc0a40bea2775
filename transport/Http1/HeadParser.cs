using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using System.Runtime.Intrinsics;
using System.Text;

namespace Praetor.Transport.Http1;

/// <summary>
/// Parses heads of HTTP/1.1 (RFC 9112). Between two calls it holds only the headers of the last head: most repeat, and then need neither
/// a check nor new strings. One parser can therefore serve many connections in turn. Not thread-safe.
/// </summary>
public sealed class HeadParser(Http1Policy policy)
{
    /// <summary>Headers are remembered up to this count, and as far as they lie within <see cref="MaxKnownBytes"/>.</summary>
    private const int MaxKnownHeaders = 64;
    private const int MaxKnownBytes = 4096;

    private Known[] _known = [];

    public Http1Policy Policy => policy;

    /// <summary>Reads the head at the beginning of <paramref name="bytes"/>.</summary>
    /// <param name="bytes">All that has arrived and was not consumed.</param>
    /// <param name="searched">The caller keeps it for each connection; 0 at first. It saves a second look at the same bytes.</param>
    /// <param name="head">Is filled if the head is complete, and holds no reference to the bytes.</param>
    /// <returns>The length of the head, with the empty lines before it; 0 if it is not complete.</returns>
    /// <exception cref="BadMessageException">It is malformed or too large.</exception>
    public int Parse(ReadOnlySpan<byte> bytes, ref int searched, MessageHead head)
    {
        if (!HeadBounds.TryFind(bytes, policy, head, ref searched, out int start, out int end))
            return 0;
        ReadOnlySpan<byte> rest = bytes[start..end];
        int length = rest.IndexOf((byte)'\n');
        ReadOnlySpan<byte> first = WithoutCarriageReturn(rest[..length]);
        head.Clear();
        var request = head as RequestHead;
        if (request is not null && policy.IsLenient)
            StartLine.ReadLeniently(first, request);
        ReadHeaders(rest[(length + 1)..], head);
        if (request is null)
            StartLine.Read(first, (ResponseHead)head, policy.IsLenient);
        else
            StartLine.Read(first, request, policy.IsLenient);
        return end;
    }

    /// <summary>Splits and checks a header line. Texts that equal those of <paramref name="known"/> are shared.</summary>
    internal static Header HeaderOf(ReadOnlySpan<byte> line, bool isLenient, Header known = default)
    {
        int colon = line.IndexOfAnyExcept(isLenient ? HttpSyntax.LenientNameBytes : HttpSyntax.TokenBytes);
        if (colon <= 0 || line[colon] != ':')
            throw new BadMessageException("invalid header name");
        ReadOnlySpan<byte> value = line[(colon + 1)..].Trim(" \t"u8);
        // The NUL stays in the value: the reader of the length ignores it, and ends the connection.
        bool isPaddedLength = isLenient && value is [.., 0] && Ascii.EqualsIgnoreCase(line[..colon], "content-length"u8);
        ReadOnlySpan<byte> text = isPaddedLength ? value.TrimEnd((byte)0) : value;
        if (isLenient ? text.ContainsAny((byte)0, (byte)'\r') : text.ContainsAny(HttpSyntax.ControlBytes))
            throw new BadMessageException("invalid header value");
        return new Header(Text(line[..colon], known.Name), Text(value, known.Value));
    }

    internal static string Text(ReadOnlySpan<byte> bytes, string? known) =>
        known?.Length == bytes.Length && Begins(bytes, known) ? known : Encoding.Latin1.GetString(bytes);

    /// <summary>Compares without an early exit, because the text may be the token of another client.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static bool Begins(ReadOnlySpan<byte> bytes, string text)
    {
        const uint Step = 8;
        bytes = bytes[..text.Length];
        if (bytes.Length < Step)
        {
            int difference = 0;
            for (int at = 0; at < bytes.Length; at++)
                difference |= bytes[at] ^ text[at];
            return difference == 0;
        }

        // The last step overlaps the one before it.
        nuint last = (uint)bytes.Length - Step;
        Vector128<ushort> differences = Differences(bytes, text, last);
        for (nuint at = 0; at < last; at += Step)
            differences |= Differences(bytes, text, at);
        return differences == Vector128<ushort>.Zero;
    }

    /// <summary>Both must have eight elements from that place on.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static Vector128<ushort> Differences(ReadOnlySpan<byte> bytes, string text, nuint at)
    {
        ulong eight = Unsafe.ReadUnaligned<ulong>(ref Unsafe.Add(ref MemoryMarshal.GetReference(bytes), at));
        ref ushort chars = ref Unsafe.As<char, ushort>(ref Unsafe.AsRef(in text.GetPinnableReference()));
        return Vector128.WidenLower(Vector128.CreateScalar(eight).AsByte()) ^ Vector128.LoadUnsafe(ref chars, at);
    }

    /// <summary>Returns the length of the first line if it is the usual spelling of <paramref name="known"/>; otherwise 0.</summary>
    private static int LengthIfSame(ReadOnlySpan<byte> lines, Header known)
    {
        if (known.Name is null)
            return 0;
        int value = known.Name.Length + 2, end = value + known.Value.Length;
        bool isSame = end + 2 < lines.Length && lines.Slice(value - 2, 2).SequenceEqual(": "u8)
            && lines.Slice(end, 3) is [(byte)'\r', (byte)'\n', not ((byte)' ' or (byte)'\t')]
            && Begins(lines, known.Name) && Begins(lines[value..], known.Value);
        return isSame ? end + 2 : 0;
    }

    internal static ReadOnlySpan<byte> WithoutCarriageReturn(ReadOnlySpan<byte> line) => line is [.., (byte)'\r'] ? line[..^1] : line;

    /// <summary>Puts spaces in place of the line breaks inside a header (RFC 9112 5.2).</summary>
    private static byte[] Unfolded(ReadOnlySpan<byte> folded)
    {
        byte[] line = folded.ToArray();
        for (int at = 0; at < line.Length; at++)
        {
            if (folded[at..] is [(byte)'\n', ..] or [(byte)'\r', (byte)'\n', ..])
                line[at] = (byte)' ';
        }

        return line;
    }

    /// <param name="lines">Ends with the empty line.</param>
    /// <param name="head">Takes the headers.</param>
    private void ReadHeaders(ReadOnlySpan<byte> lines, MessageHead head)
    {
        int count = 0, remembered = 0;
        for (int at = 0; at < lines.Length - 2;)
        {
            Known next = count < _known.Length ? _known[count] : default;
            int length = LengthIfSame(lines[at..], next.Header);
            bool isNew = length == 0;
            if (isNew)
                length = ReadHeader(lines[at..], ref next);
            at += length;
            if (next.Header.Name is null)
                continue;
            if (++count > policy.MaxHeaders)
                throw new BadMessageException("too many headers", 431);
            if (count <= MaxKnownHeaders && at <= MaxKnownBytes)
            {
                if (count > _known.Length)
                    Array.Resize(ref _known, _known.Length + 4);
                if (isNew)
                    _known[remembered] = next;
                remembered++;
            }

            head.Take(next.Header, next.Kind, policy.IsLenient);
        }

        // Otherwise a client could leave a large header behind at each position.
        for (; remembered < _known.Length; remembered++)
            _known[remembered] = default;
    }

    /// <summary>Returns the length of the first header with its continuations. One without a name is read as the default.</summary>
    private int ReadHeader(ReadOnlySpan<byte> lines, ref Known known)
    {
        int first = lines.IndexOf((byte)'\n'), end = first;
        while (policy.IsLenient && lines[end + 1] is (byte)' ' or (byte)'\t')
            end += lines[(end + 1)..].IndexOf((byte)'\n') + 1;
        if (policy.IsLenient && lines[0] == ':')
        {
            known = default;
            return end + 1;
        }

        ReadOnlySpan<byte> line = WithoutCarriageReturn(lines[..end]);
        if (end > first)
            line = Unfolded(line);
        Header header = HeaderOf(line, policy.IsLenient, known.Header);
        known = new Known(header, HttpSyntax.KindOf(header));
        return end + 1;
    }

    private readonly struct Known(Header header, HeaderKind kind)
    {
        public Header Header => header;

        public HeaderKind Kind => kind;
    }
}
