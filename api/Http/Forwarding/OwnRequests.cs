using System.Buffers;
using System.Globalization;
using Praetor.Runtime.Datacenters;
using Praetor.Runtime.Tracing;
using Praetor.Transport.Http1;

namespace Praetor.Api.Http.Forwarding;

/// <summary>Requests of the agent itself, in the form of those that it forwards: a <see cref="DatacenterCall"/>. Thread-safe.</summary>
/// <param name="ask">Sends them to a server, or to this server's state.</param>
/// <param name="node">Node name of this agent.</param>
/// <param name="own">Has the kind of a failure, if this server answers. Optional.</param>
internal sealed class OwnRequests(ForwardedAsk ask, string node, OwnCall? own = null)
{
    /// <summary>Sends one request.</summary>
    public async ValueTask<DatacenterAnswer> SendAsync(DatacenterRequest request, CancellationToken cancellation)
    {
        ReadOnlyMemory<byte> content = request.Body;
        var encoded = new ArrayBufferWriter<byte>(512 + content.Length);
        HeaderList sent = ForwardedCodec.HeadersOf(request.Token);
        using TraceSpan? span = TraceSpan.Current?.Child("ask server", SpanKind.Client);
        if (span is not null)
            sent.Add(HeaderNames.TraceParent, TraceParent.Of(span));
        ForwardedCodec.Write(encoded, node, null, request.Method, request.Target, sent, content.Span);
        ReadOnlyMemory<byte> answer = await ask(encoded.WrittenMemory, isRead: true, RequestForwarder.LongestWait(request.Wait), cancellation).ConfigureAwait(false);
        (int status, HeaderList headers, int body) = ForwardedCodec.ReadAnswer(answer.Span);
        _ = long.TryParse(headers.First(HeaderNames.Index), NumberStyles.None, CultureInfo.InvariantCulture, out long index);
        return new DatacenterAnswer(status, index, answer[body..], own?.Failure);
    }
}
