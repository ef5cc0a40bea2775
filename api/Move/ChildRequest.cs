using System.Buffers;
using System.IO.Pipelines;
using System.Text;
using Praetor.Api.Http;
using Praetor.Transport.Http1;
using Praetor.Transport.Sockets;

namespace Praetor.Api.Move;

/// <summary>Writes a client's request to Consul. The framing is written anew, so both programs agree on where it ends.</summary>
internal static class ChildRequest
{
    /// <summary>An idle socket takes so much in one call. If such a first send fails, Consul has got nothing.</summary>
    private const int AtomicBytes = 32 * 1024;

    /// <summary>Sends a request. A body that has not arrived whole is sent as it comes.</summary>
    /// <returns>False if Consul had closed the connection, and has got nothing. The request can then be sent again.</returns>
    public static async ValueTask<bool> SendAsync(ApiRequest request, AcceptedSocket child)
    {
        PipeReader body = request.BodyReader;
        ReadResult read = await body.ReadAsync().ConfigureAwait(false);
        long? length = read.IsCompleted ? read.Buffer.Length : request.ContentLength;
        using var bytes = new PooledBuffer();
        WriteHead(request, length, bytes);
        for (bool isFirst = true; ; isFirst = false)
        {
            WritePiece(read, isChunk: length is null, bytes);
            int cut = isFirst ? Math.Min(bytes.Length, AtomicBytes) : bytes.Length;
            bool isSent = await child.SendAsync(bytes.Memory[..cut]).ConfigureAwait(false), hasLeft = isSent || !isFirst;
            if (isSent && cut < bytes.Length)
                isSent = await child.SendAsync(bytes.Memory[cut..]).ConfigureAwait(false);
            body.AdvanceTo(hasLeft ? read.Buffer.End : read.Buffer.Start);
            // Consul refuses a long body before its end. Its answer is still to be read.
            if (!isSent || read.IsCompleted)
                return hasLeft;
            bytes.Clear();
            read = await body.ReadAsync().ConfigureAwait(false);
        }
    }

    private static void WriteHead(ApiRequest request, long? length, PooledBuffer bytes)
    {
        Latin1(bytes, request.Method).Append(" "u8);
        Latin1(bytes, request.TargetChars).Append(" HTTP/1.1\r\nHost: "u8);
        Latin1(bytes, request.Host).Append("\r\n"u8);
        foreach (Header header in request.RequestHeaders.All)
        {
            if (HttpSyntax.IsSettable(header.Name) && !header.Is("Expect"))
                Latin1(Latin1(bytes, header.Name).Append(": "u8), HeaderText.Passed(header.Value)).Append("\r\n"u8);
        }

        // A prepared query may be sorted by this address. Consul believes the header of any caller.
        if (request.RemoteAddress is { } client && request.EncodedPath.StartsWith("/v1/query/", StringComparison.Ordinal)
            && request.RequestHeaders.First("X-Forwarded-For") is null)
            Latin1(bytes.Append("X-Forwarded-For: "u8), client.ToString()).Append("\r\n"u8);
        if (length is null)
            bytes.Append("Transfer-Encoding: chunked\r\n"u8);
        else if (length > 0 || request.ContentLength is not null)
            bytes.Append("Content-Length: "u8).Append(length.Value).Append("\r\n"u8);
        bytes.Append("\r\n"u8);
    }

    private static void WritePiece(in ReadResult read, bool isChunk, PooledBuffer bytes)
    {
        bool isFramed = isChunk && !read.Buffer.IsEmpty;
        if (isFramed)
            Latin1(bytes, FormattableString.Invariant($"{read.Buffer.Length:x}\r\n"));
        foreach (ReadOnlyMemory<byte> segment in read.Buffer)
            bytes.Write(segment.Span);
        if (isFramed)
            bytes.Append("\r\n"u8);
        if (isChunk && read.IsCompleted)
            bytes.Append("0\r\n\r\n"u8);
    }

    private static PooledBuffer Latin1(PooledBuffer bytes, ReadOnlySpan<char> text)
    {
        bytes.Advance(Encoding.Latin1.GetBytes(text, bytes.GetSpan(text.Length)));
        return bytes;
    }
}
