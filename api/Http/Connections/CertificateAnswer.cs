using System.Buffers.Binary;
using System.Net.Security;
using System.Security.Authentication;
using System.Text;
using Microsoft.Extensions.Logging;
using Praetor.Core;

namespace Praetor.Api.Http.Connections;

/// <summary>
/// Tells an HTTPS client why its certificate is refused (http-core 1.1). Up to TLS 1.2 that is an alert. In TLS 1.3 an alert would be
/// encrypted, which <see cref="SslStream"/> does not offer, so the first request is answered with 400. The HTTP server sees nothing of it.
/// </summary>
internal static partial class CertificateAnswer
{
    private const int PrefaceBytes = 24;
    private const int FrameHeadBytes = 9;
    private const int MaxFrameBytes = 16 * 1024;
    private const int MaxFramesBeforeRequest = 16;
    private const int MaxDrainedBytes = 1024 * 1024;
    private const byte EndStream = 1, EndHeaders = 4, Acknowledged = 1;

    /// <summary><c>:status: 400</c> as an index of HPACK's static table.</summary>
    private const byte BadRequest = 0x8c;

    private enum Frame : byte
    {
        Data = 0,
        Headers = 1,
        Reset = 3,
        Settings = 4,
        GoAway = 7,
    }

    [LoggerMessage(1030, LogLevel.Warning, "Refused the certificate of an HTTPS client: from={Address} error={Error}")]
    public static partial void Log(ILogger logger, string address, string error);

    /// <summary>Sends the reason. The caller closes the connection.</summary>
    public static async Task SendAsync(HandshakeStream raw, SslStream secured, CertificateFault fault, CancellationToken cancellation)
    {
#pragma warning disable SYSLIB0039, CA5397, CA5398 // Operators may configure old versions.
        byte? minorVersion = secured.SslProtocol switch
        {
            SslProtocols.Tls => 1,
            SslProtocols.Tls11 => 2,
            SslProtocols.Tls12 => 3,
            _ => null,
        };
#pragma warning restore SYSLIB0039, CA5397, CA5398
        if (minorVersion is { } minor)
        {
            await raw.SendAlertAsync(minor, fault.Alert, cancellation).ConfigureAwait(false);
            return;
        }

        await raw.ReleaseAsync(cancellation).ConfigureAwait(false);
        byte[] text = Encoding.UTF8.GetBytes($"The client certificate is refused: {fault.Text}\n");
        byte[] buffer = new byte[MaxFrameBytes];
        byte[] answer = secured.NegotiatedApplicationProtocol == SslApplicationProtocol.Http2
            ? await Http2Async(secured, text, buffer, cancellation).ConfigureAwait(false)
            : await Http1Async(secured, text, buffer, cancellation).ConfigureAwait(false);
        await secured.WriteAsync(answer, cancellation).ConfigureAwait(false);
        // The client closes first. If the connection ended while it still sends its request, it would report that instead of the answer.
        for (int left = MaxDrainedBytes, read = 1; left > 0 && read > 0; left -= read)
            read = await secured.ReadAsync(buffer, cancellation).ConfigureAwait(false);
    }

    /// <summary>Waits for the request, because clients drop an answer that comes before it.</summary>
    private static async Task<byte[]> Http1Async(SslStream secured, byte[] text, byte[] buffer, CancellationToken cancellation)
    {
        await secured.ReadAtLeastAsync(buffer, 1, throwOnEndOfStream: true, cancellation).ConfigureAwait(false);
        string head = "HTTP/1.1 400 Bad Request\r\nContent-Type: text/plain; charset=utf-8\r\nConnection: close\r\n"
            + FormattableString.Invariant($"Content-Length: {text.Length}\r\n\r\n");
        return [.. Encoding.ASCII.GetBytes(head), .. text];
    }

    /// <summary>Skips frames up to the first request, and returns those that answer it (RFC 9113).</summary>
    private static async Task<byte[]> Http2Async(SslStream secured, byte[] text, byte[] buffer, CancellationToken cancellation)
    {
        await secured.WriteAsync(FrameOf(Frame.Settings, 0, 0, []), cancellation).ConfigureAwait(false);
        await secured.ReadExactlyAsync(buffer.AsMemory(0, PrefaceBytes), cancellation).ConfigureAwait(false);
        for (int count = 0; count < MaxFramesBeforeRequest; count++)
        {
            await secured.ReadExactlyAsync(buffer.AsMemory(0, FrameHeadBytes), cancellation).ConfigureAwait(false);
            if ((Frame)buffer[3] == Frame.Headers)
            {
                int stream = BinaryPrimitives.ReadInt32BigEndian(buffer.AsSpan(5));
                byte[] noMoreBody = (buffer[4] & EndStream) == 0 ? FrameOf(Frame.Reset, 0, stream, [0, 0, 0, 0]) : [];
                return [.. FrameOf(Frame.Settings, Acknowledged, 0, []), .. FrameOf(Frame.Headers, EndHeaders, stream, [BadRequest]),
                    .. FrameOf(Frame.Data, EndStream, stream, text), .. noMoreBody,
                    .. FrameOf(Frame.GoAway, 0, 0, [.. buffer.AsSpan(5, 4), 0, 0, 0, 0])];
            }

            uint length = BinaryPrimitives.ReadUInt32BigEndian(buffer) >> 8;
            if (length > MaxFrameBytes)
                break;
            await secured.ReadExactlyAsync(buffer.AsMemory(0, (int)length), cancellation).ConfigureAwait(false);
        }

        throw new IOException("the client sends no request");
    }

    private static byte[] FrameOf(Frame type, byte flags, int stream, ReadOnlySpan<byte> payload)
    {
        byte[] frame = new byte[FrameHeadBytes + payload.Length];
        BinaryPrimitives.WriteInt32BigEndian(frame, (payload.Length << 8) | (byte)type);
        frame[4] = flags;
        BinaryPrimitives.WriteInt32BigEndian(frame.AsSpan(5), stream);
        payload.CopyTo(frame.AsSpan(FrameHeadBytes));
        return frame;
    }
}
