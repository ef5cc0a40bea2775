using System.Globalization;
using System.Text;

namespace Praetor.Transport.Http1;

/// <summary>Reads the first line of a head whose headers were read, and completes the head.</summary>
internal static class StartLine
{
    public static void Read(ReadOnlySpan<byte> line, RequestHead request, bool isLenient)
    {
        if (isLenient)
            CompleteLeniently(line, request);
        else
            ReadStrictly(line, request);
    }

    public static void Read(ReadOnlySpan<byte> line, ResponseHead response, bool isLenient)
    {
        response.Complete(isLenient, isHttp10: line.StartsWith("HTTP/1.0"u8));
        if (!line.StartsWith("HTTP/1."u8) || line[7..] is not [(byte)'0' or (byte)'1', (byte)' ', _, _, _, .. [] or [(byte)' ', ..]]
            || line.ContainsAny((byte)'\r', (byte)0)
            || !int.TryParse(line[9..12], NumberStyles.None, CultureInfo.InvariantCulture, out int status) || status < 100)
        {
            throw new BadMessageException("malformed status line");
        }

        response.Status = status;
    }

    /// <summary>The proxy judges method, target and host later, for both versions of HTTP. It needs the target as a string.</summary>
    private static void ReadStrictly(ReadOnlySpan<byte> line, RequestHead request)
    {
        bool isHttp10 = line.EndsWith(" HTTP/1.0"u8);
        request.Complete(isLenient: false, isHttp10);
        (int first, int last) = (line.IndexOf((byte)' '), line.Length - " HTTP/1.1".Length);
        // HTTP/1.0 has no chunks, so an earlier hop may have taken them for the next request.
        if (first == last || (isHttp10 ? request.IsChunked : !line.EndsWith(" HTTP/1.1"u8)))
            throw Malformed();
        ReadOnlySpan<byte> target = line[(first + 1)..last];
        if (IsAbsolute(target))
        {
            // The host of an absolute target overrides the header.
            target = target[(target.IndexOf((byte)':') + "://".Length)..];
            int path = target.IndexOf((byte)'/');
            request.Host = HeadParser.Text(path < 0 ? target : target[..path], request.Host);
            target = path < 0 ? "/"u8 : target[path..];
        }

        if (line.ContainsAny(HttpSyntax.ControlBytes))
            throw Malformed();
        request.Method = CommonMethod(line[..first]) ?? HeadParser.Text(line[..first], request.Method);
        (request.Target, request.IsHttp10) = (HeadParser.Text(target, request.Target), isHttp10);
    }

    /// <summary>Needs no headers, and comes before them, so that a line that is no request can be refused at once.</summary>
    public static void ReadLeniently(ReadOnlySpan<byte> line, RequestHead request)
    {
        int first = line.StartsWith("GET "u8) ? 3 : line.IndexOf((byte)' '), last = line.Length - " HTTP/1.1".Length;
        if (first <= 0 || first >= last || !line[last..].StartsWith(" HTTP/"u8)
            || line[^3..] is not [>= (byte)'0' and <= (byte)'9', (byte)'.', >= (byte)'0' and <= (byte)'9'])
        {
            throw Malformed();
        }

        // HTTP/1.2 and up mean the same to a server of HTTP/1.1 (RFC 9110 6.2). Go answers the preface of HTTP/2 with 400.
        if (line[^3] != '1')
            throw new BadMessageException("unsupported protocol version", line.SequenceEqual("PRI * HTTP/2.0"u8) ? 400 : 505);
        ReadOnlySpan<byte> method = line[..first];
        request.Method = CommonMethod(method) ?? OddMethod(method, request.Method);
        ReadOnlySpan<byte> target = line[(first + 1)..last];
        if (target.IsEmpty || target.ContainsAnyExceptInRange((byte)'!', (byte)'~'))
            ReadOddTarget(target.TrimEnd((byte)' '), request);
        else
            Ascii.ToUtf16(target, request.NewTarget(target.Length), out _);
    }

    private static void CompleteLeniently(ReadOnlySpan<byte> line, RequestHead request)
    {
        request.IsHttp10 = line[^1] == '0';
        request.Complete(isLenient: true, request.IsHttp10);
        if (request.Host is null && !request.IsHttp10)
            throw new BadMessageException("missing required Host header");
        // The host of an absolute target overrides the header.
        if (request.Host.AsSpan().ContainsAnyExcept(HttpSyntax.LenientHostChars) && !IsAbsolute(line[(line.IndexOf((byte)' ') + 1)..]))
            throw new BadMessageException("malformed Host header");
    }

    /// <summary>Percent-encodes the bytes beyond ASCII. Control characters stay: the reader of the path refuses them there.</summary>
    private static void ReadOddTarget(ReadOnlySpan<byte> target, RequestHead request)
    {
        if (target.IsEmpty || target.ContainsAny((byte)' ', (byte)0))
            throw Malformed();
        int length = 0;
        foreach (byte each in target)
            length += each < 0x80 ? 1 : 3;
        Span<char> rest = request.NewTarget(length);
        foreach (byte each in target)
        {
            rest[0] = each < 0x80 ? (char)each : '%';
            if (each >= 0x80)
                each.TryFormat(rest[1..], out _, "X2", CultureInfo.InvariantCulture);
            rest = rest[(each < 0x80 ? 1 : 3)..];
        }
    }

    /// <summary>Percent-encodes the bytes beyond ASCII.</summary>
    private static string OddMethod(ReadOnlySpan<byte> name, string? known)
    {
        foreach (byte each in name)
        {
            if (!HttpSyntax.IsLenientInMethod(each))
                throw Malformed();
        }

        return HttpSyntax.AsAscii(HeadParser.Text(name, known));
    }

    private static bool IsAbsolute(ReadOnlySpan<byte> target) =>
        target is [not (byte)'/', ..] && target.IndexOf("://"u8) is > 0 and int end
        && (Ascii.EqualsIgnoreCase(target[..end], "http"u8) || Ascii.EqualsIgnoreCase(target[..end], "https"u8));

    private static string? CommonMethod(ReadOnlySpan<byte> name) => name.Length switch
    {
        3 when name.SequenceEqual("GET"u8) => "GET",
        3 when name.SequenceEqual("PUT"u8) => "PUT",
        4 when name.SequenceEqual("POST"u8) => "POST",
        4 when name.SequenceEqual("HEAD"u8) => "HEAD",
        6 when name.SequenceEqual("DELETE"u8) => "DELETE",
        _ => null,
    };

    private static BadMessageException Malformed() => new("malformed request line");
}
