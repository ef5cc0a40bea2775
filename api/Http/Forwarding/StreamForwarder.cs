using System.Buffers;
using System.Buffers.Binary;
using System.Globalization;
using Praetor.Api.Http.Pipeline;
using Praetor.Runtime.Routing;
using Praetor.Runtime.Tracing;
using Praetor.Transport.Sockets;

namespace Praetor.Api.Http.Forwarding;

/// <summary>Sends an encoded request without its body, then the body, and writes what comes back to the reply.</summary>
internal delegate Task ForwardedStream(ReadOnlyMemory<byte> request, Stream body, Stream reply, CancellationToken cancellation);

/// <summary>
/// <see cref="RequestForwarder"/> for requests whose body or answer has any length: both pass through as they come, at the pace of whoever is slower. Thread-safe.
/// </summary>
/// <param name="ask">Sends a request.</param>
/// <param name="sign">Adds the agent's default token to a request without one.</param>
/// <param name="isForeign">True if another datacenter answers.</param>
internal sealed class StreamForwarder(ForwardedStream ask, Action<ApiRequest> sign, bool isForeign = false)
{
    /// <summary>Bytes of the length in front of an answer's head.</summary>
    internal const int HeadLengthBytes = 4;

    /// <summary>Longest head of an answer.</summary>
    internal const int MaxHeadBytes = 256 * 1024;

    /// <summary>Passes one request on and answers it.</summary>
    public ValueTask ForwardAsync(ApiRequest request) => ForwardAsync(request, new PassedAnswer(request));

    /// <summary>The same with a given way to the client.</summary>
    public ValueTask ForwardAsync(ApiRequest request, PassedAnswer answer)
    {
        bool isRead = request.Method is "GET" or "HEAD";
        request.RequestHeaders.Set(HeaderNames.StreamLength, isRead ? "0" : request.ContentLength?.ToString(CultureInfo.InvariantCulture));
        return SendAsync(request, isRead ? Stream.Null : new StreamedBody(request).AsStream(), answer);
    }

    /// <summary>Passes one request on, and gives the answer to a reader. One without a body is repeated until an answer begins.</summary>
    public async ValueTask SendAsync(ApiRequest request, Stream body, IAnswerReader reader)
    {
        var encoded = new ArrayBufferWriter<byte>(512);
        using TraceSpan? span = RequestTraces.BeginForward(request, isForeign);
        sign(request);
        ForwardedCodec.Write(encoded, request.AgentNode, request.RemoteAddress, request.Method, request.RawTarget, request.RequestHeaders, []);
        while (true)
        {
            await using var relay = new AnswerRelay(reader, isForeign);
            try
            {
                await ask(encoded.WrittenMemory, body, relay, request.Aborted).ConfigureAwait(false);
            }
            catch (ServerGoneException) when (body == Stream.Null && !relay.HasStarted)
            {
                continue;
            }

            if (relay.HasStarted)
                return;
            throw new IOException("rpc error making call: the server gave no answer");
        }
    }

    /// <summary>Takes an answer as it arrives: the head first, then the body, which goes on at once.</summary>
    private sealed class AnswerRelay(IAnswerReader reader, bool isForeign) : AsyncStream
    {
        private readonly ArrayBufferWriter<byte> _head = new(1024);

        public bool HasStarted { get; private set; }

        public override bool CanRead => false;

        public override async ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
        {
            if (!HasStarted)
                buffer = await TakeHeadAsync(buffer).ConfigureAwait(false);
            if (!buffer.IsEmpty)
                await reader.TakeBodyAsync(buffer, cancellationToken).ConfigureAwait(false);
        }

        /// <summary>Starts the answer once its head is there, and returns what of the buffer is body.</summary>
        private async ValueTask<ReadOnlyMemory<byte>> TakeHeadAsync(ReadOnlyMemory<byte> buffer)
        {
            _head.Write(buffer.Span);
            ReadOnlyMemory<byte> soFar = _head.WrittenMemory;
            if (soFar.Length < HeadLengthBytes)
                return default;
            int length = BinaryPrimitives.ReadInt32LittleEndian(soFar.Span);
            if (length is < 1 or > MaxHeadBytes)
                throw new InvalidDataException($"an answer with a head of {length} bytes");
            if (soFar.Length < HeadLengthBytes + length)
                return default;
            (int status, var headers, _) = ForwardedCodec.ReadAnswer(soFar.Span.Slice(HeadLengthBytes, length));
            if (isForeign)
                ForeignAnswer.Restrict(headers);
            HasStarted = true;
            await reader.TakeHeadAsync(status, headers).ConfigureAwait(false);
            return soFar[(HeadLengthBytes + length)..];
        }
    }
}
