using System.Globalization;
using System.Text;
using Praetor.Api.Proxy.Links;
using Praetor.Api.Proxy.Messages;

namespace Praetor.Api.Proxy.Http1;

/// <summary>Parses the heads that arrive on one HTTP/1.1 connection (RFC 9112). It is strict: what two parsers could read differently is refused.</summary>
internal sealed class HeadParser
{
    /// <summary>The headers of the last head. Most repeat, and then need no new strings.</summary>
    private Header[] _last = [];
    private int _searched;

    /// <summary>Takes the next head from the unread bytes. Returns false if it is not complete yet.</summary>
    /// <exception cref="BadMessageException">It is malformed or too large.</exception>
    public bool TryRead(Link link, MessageHead head)
    {
        int length = Parse(link.Unread.Span, head);
        link.Consume(length);
        link.ReleaseIfEmpty();
        return length > 0;
    }

    /// <summary>Splits a header line. Texts that equal those of <paramref name="known"/> are shared.</summary>
    public static Header HeaderOf(ReadOnlySpan<byte> line, Header known = default) => line.IndexOf((byte)':') is > 0 and int colon
        ? new Header(Text(line[..colon], known.Name), Text(line[(colon + 1)..].Trim(" \t"u8), known.Value))
        : throw new BadMessageException("malformed header");

    /// <summary>Returns the length of the head; 0 if it is not complete.</summary>
    internal int Parse(ReadOnlySpan<byte> bytes, MessageHead head)
    {
        int length = LengthOf(bytes);
        if (length == 0)
            return 0;
        // Some clients send an empty line after a body.
        ReadOnlySpan<byte> rest = bytes[(bytes.StartsWith("\r\n"u8) ? 2 : 0)..length];
        ReadOnlySpan<byte> first = TakeLine(ref rest);
        head.Clear();
        int count = 0;
        for (; rest.Length > 2; count++)
        {
            if (count == ProxyLimits.MaxHeaders)
                throw new BadMessageException("too many headers", 431);
            if (count == _last.Length)
                Array.Resize(ref _last, count + 8);
            head.Receive(_last[count] = HeaderOf(TakeLine(ref rest), _last[count]));
        }

        // Otherwise a client could leave a large header behind at each position.
        _last.AsSpan(count).Clear();
        head.Complete();
        if (head is RequestHead request)
            ReadRequestLine(first, request);
        else
            ReadStatusLine(first, (ResponseHead)head);
        return length;
    }

    private int LengthOf(ReadOnlySpan<byte> bytes)
    {
        ReadOnlySpan<byte> fresh = bytes[_searched..];
        int end = fresh.IndexOf("\r\n\r\n"u8);
        int length = end < 0 ? bytes.Length : _searched + end + 4;
        if (length > ProxyLimits.MaxHeadBytes)
            throw new BadMessageException("the head is too large", 431);
        // Other protocols would wait in vain for an answer.
        if (end < 0 && (fresh.Contains((byte)0) || fresh.IndexOf("\n\n"u8) >= 0))
            throw new BadMessageException("this is not HTTP");
        _searched = end < 0 ? Math.Max(0, length - 3) : 0;
        return end < 0 ? 0 : length;
    }

    private static void ReadRequestLine(ReadOnlySpan<byte> line, RequestHead request)
    {
        (int first, int last) = (line.IndexOf((byte)' '), line.LastIndexOf((byte)' '));
        if (first == last || !line.EndsWith(" HTTP/1.1"u8))
            throw new BadMessageException("malformed request line", line.EndsWith(" HTTP/1.0"u8) ? 426 : 400);
        request.Method = Text(line[..first], request.Method);
        ReadOnlySpan<byte> target = line[(first + 1)..last];
        if (target.StartsWith("http://"u8) || target.StartsWith("https://"u8))
        {
            // The host of an absolute target overrides the header.
            target = target[(target.IndexOf((byte)':') + "://".Length)..];
            int path = target.IndexOf((byte)'/');
            request.Host = Text(path < 0 ? target : target[..path], request.Host);
            target = path < 0 ? "/"u8 : target[path..];
        }

        request.Target = Text(target, request.Target);
        if (!HttpSyntax.IsValue(request.Method) || !HttpSyntax.IsValue(request.Target))
            throw new BadMessageException("malformed request line");
    }

    private static void ReadStatusLine(ReadOnlySpan<byte> line, ResponseHead response)
    {
        if (!line.StartsWith("HTTP/1."u8) || line[7..] is not [(byte)'0' or (byte)'1', (byte)' ', _, _, _, .. [] or [(byte)' ', ..]] || line.ContainsAny("\r\n"u8)
            || !int.TryParse(line[9..12], NumberStyles.None, CultureInfo.InvariantCulture, out int status) || status < 100)
        {
            throw new BadMessageException("malformed status line");
        }

        response.Status = status;
        response.Closes |= line[7] == '0';
    }

    private static ReadOnlySpan<byte> TakeLine(scoped ref ReadOnlySpan<byte> bytes)
    {
        ReadOnlySpan<byte> line = bytes[..bytes.IndexOf("\r\n"u8)];
        bytes = bytes[(line.Length + 2)..];
        return line;
    }

    private static string Text(ReadOnlySpan<byte> bytes, string? known) => known is not null && Ascii.Equals(bytes, known) ? known : Encoding.Latin1.GetString(bytes);
}
