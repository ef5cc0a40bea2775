using System.Buffers;
using Praetor.Api.Proxy.Links;
using Praetor.Api.Proxy.Messages;
using Praetor.Transport.Http1;

namespace Praetor.Api.Proxy.Requests;

/// <summary>Gives a gRPC response to an HTTP/1.1 client, which reads no trailers (dataplane 12.1).</summary>
internal static class GrpcBridge
{
    /// <summary>Reads the whole body, and moves its trailers into the head. Returns null if it is too large.</summary>
    public static async Task<IBody?> CollectAsync(ResponseHead response, IBody? body, Watchdog watchdog)
    {
        var whole = new ArrayBufferWriter<byte>();
        while (body is not null)
        {
            if (!body.TryRead(out ReadOnlyMemory<byte> piece))
                await body.WaitAsync(watchdog.Token).ConfigureAwait(false);
            else if (piece.IsEmpty)
                break;
            if (whole.WrittenCount + piece.Length > ProxyLimits.MaxKeptBodyBytes)
                return null;
            whole.Write(piece.Span);
            watchdog.Touch();
        }

        foreach (Header trailer in (body?.Trailers ?? new HeaderList()).All)
            response.Headers.Add(trailer.Name, trailer.Value);
        (response.Status, response.ContentLength) = (response.Headers.Find("grpc-status") is null or "0" ? 200 : 503, whole.WrittenCount);
        return new WholeBody(whole.WrittenMemory);
    }
}
