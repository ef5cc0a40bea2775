using System.Text;
using System.Text.Unicode;
using Praetor.Api.Proxy.Messages;
using Praetor.Transport.Http1;
using Praetor.Transport.Sockets;

namespace Praetor.Api.Proxy.Http2;

/// <summary>
/// Requests that HTTP/1.1 can carry, and that a server of HTTP/2 may refuse without a response. They are sent, because other servers
/// take them, and judged only after a failure.
/// </summary>
internal static class OddRequests
{
    /// <summary>RFC 9113 6.5.2 adds 32 bytes to each header. The runtime's client also counts the bytes that encode its lengths.</summary>
    private const int BytesPerHeader = 32 + 8;

    /// <summary>The four pseudo-headers and the content length, with their names.</summary>
    private const int FixedBytes = 5 * (BytesPerHeader + 16);

    /// <summary>What every server should take (RFC 9110 4.1).</summary>
    private const int SafeLineBytes = 8000;

    /// <summary>For a longer value, nghttp2 ends the whole connection. Envoy and Node use it, and announce no limit.</summary>
    private const int SafeFieldBytes = 64 * 1024;

    /// <summary>True for a request that could take other calls on its connection with it.</summary>
    public static bool HasLargeField(RequestHead request)
    {
        int longest = request.Target.Length;
        foreach (Header header in request.Headers.All)
            longest = Math.Max(longest, header.Value.Length);
        return longest > SafeFieldBytes;
    }

    /// <summary>Returns the status for a request that explains its own failure; otherwise null.</summary>
    /// <param name="request">As it was sent.</param>
    /// <param name="maxHeadBytes">What the server has announced.</param>
    /// <param name="isCalledMalformed">True if the stream has ended with PROTOCOL_ERROR.</param>
    public static int? StatusOf(RequestHead request, long maxHeadBytes, bool isCalledMalformed)
    {
        int line = request.Method.Length + request.Host!.Length + HttpSyntax.AsAscii(request.Target).Length;
        long head = FixedBytes + line;
        bool isMalformed = request.Path.Contains("%00", StringComparison.Ordinal)
            || !KestrelHost.IsAuthority(Encoding.Latin1.GetBytes(request.Host));
        foreach (Header header in request.Headers.All)
        {
            head += BytesPerHeader + header.Name.Length + header.Value.Length;
            isMalformed |= !Utf8.IsValid(Encoding.Latin1.GetBytes(header.Value));
        }

        return isMalformed ? 400 : head > maxHeadBytes || HasLargeField(request) ? 431
            : isCalledMalformed && line > SafeLineBytes ? 414 : null;
    }
}
