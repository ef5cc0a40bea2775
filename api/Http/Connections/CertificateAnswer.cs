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
    private const int MaxDrainedBytes = 1024 * 1024;
    private const byte EndStream = 1, EndHeaders = 4, Acknowledged = 1, InitialWindow = 4;

    /// <summary><c>:status: 400</c> as an index of HPACK's static table.</summary>
    private const byte BadRequest = 0x8c;

    private enum Frame : byte
    {
        Data = 0,
        Headers = 1,
        Settings = 4,
        GoAway = 7,
        WindowUpdate = 8,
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
        byte[] text = Encoding.UTF8.GetBytes($"The client certificate is refused: {fault.Text}");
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

    /// <summary>Skips the first request, and returns the frames that answer it (RFC 9113). curl fails on an earlier answer.</summary>
    private static async Task<byte[]> Http2Async(SslStream secured, byte[] text, byte[] buffer, CancellationToken cancellation)
    {
        byte[] window = NumberOf(MaxDrainedBytes);
        byte[] first = [.. FrameOf(Frame.Settings, 0, 0, [0, InitialWindow, .. window]), .. FrameOf(Frame.WindowUpdate, 0, 0, window)];
        await secured.WriteAsync(first, cancellation).ConfigureAwait(false);
        await secured.ReadExactlyAsync(buffer.AsMemory(0, PrefaceBytes), cancellation).ConfigureAwait(false);
        (int stream, int left, bool hasEnded) = (0, MaxDrainedBytes, false);
        while (!hasEnded && left > 0)
        {
            await secured.ReadExactlyAsync(buffer.AsMemory(0, FrameHeadBytes), cancellation).ConfigureAwait(false);
            int length = BinaryPrimitives.ReadInt32BigEndian(buffer) >>> 8, id = BinaryPrimitives.ReadInt32BigEndian(buffer.AsSpan(5));
            if (length > MaxFrameBytes)
                throw new IOException("a frame of HTTP/2 is too long");
            stream = stream == 0 && (Frame)buffer[3] == Frame.Headers ? id : stream;
            hasEnded = id == stream && (Frame)buffer[3] is Frame.Headers or Frame.Data && (buffer[4] & EndStream) != 0;
            left -= FrameHeadBytes + length;
            await secured.ReadExactlyAsync(buffer.AsMemory(0, length), cancellation).ConfigureAwait(false);
        }

        return [.. FrameOf(Frame.Settings, Acknowledged, 0, []), .. FrameOf(Frame.Headers, EndHeaders, stream, [BadRequest]),
            .. FrameOf(Frame.Data, EndStream, stream, text), .. FrameOf(Frame.GoAway, 0, 0, [.. NumberOf(stream), 0, 0, 0, 0])];
    }

    private static byte[] FrameOf(Frame type, byte flags, int stream, ReadOnlySpan<byte> payload) =>
        [.. NumberOf((payload.Length << 8) | (byte)type), flags, .. NumberOf(stream), .. payload];

    private static byte[] NumberOf(int number) => [(byte)(number >> 24), (byte)(number >> 16), (byte)(number >> 8), (byte)number];
}
