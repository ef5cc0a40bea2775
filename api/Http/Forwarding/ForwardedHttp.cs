using System.Globalization;
using Praetor.Api.Http.Pipeline;
using Praetor.Core.Ports;
using Praetor.Runtime.Cluster;
using Praetor.Runtime.Datacenters;
using Praetor.Transport.Http1;

namespace Praetor.Api.Http.Forwarding;

/// <summary>The server's end of <see cref="RequestForwarder"/>: requests from other agents take the way of any request, without a connection of their own. Thread-safe.</summary>
internal sealed class ForwardedHttp(ApiApplication application)
{
    /// <summary>Answers one request.</summary>
    public ValueTask<ReadOnlyMemory<byte>> AnswerAsync(ReadOnlyMemory<byte> forwarded, CancellationToken cancellation) =>
        AnswerAsync(forwarded, null, cancellation);

    /// <summary>The same for a sender that can ask another server, if <paramref name="loss"/> is given.</summary>
    /// <exception cref="ServerErrorException">The request has found no leader, and has changed nothing.</exception>
    public async ValueTask<ReadOnlyMemory<byte>> AnswerAsync(
        ReadOnlyMemory<byte> forwarded, LeaderLoss? loss, CancellationToken cancellation, OwnCall? own = null)
    {
        long mark = loss?.WriteMark ?? 0;
        using var call = new ForwardedCall(ForwardedCodec.ReadRequest(forwarded), cancellation) { Own = own };
        var request = new ApiRequest(application.Services);
        try
        {
            await RunAsync(request, call).ConfigureAwait(false);
        }
        catch (StreamNeededException)
        {
            // The stream must show the index that this wait has ended with.
            var headers = new HeaderList();
            if (request.LeastIndex > 1)
                headers.Set(HeaderNames.Index, request.LeastIndex.ToString(CultureInfo.InvariantCulture));
            return ForwardedCodec.EncodeAnswer(StreamNeededException.Status, headers, []);
        }

        // A request may write several times, and the error speaks only of its last step.
        if (call.HasFoundNoLeader && loss is not null && (call.MayRepeat || loss.WriteMark == mark))
            throw LeaderLoss.Refusal();
        return call.Length <= ForwardedCall.MaxBytes
            ? call.Encode(request.Answer)
            : throw new ServerErrorException(
                $"the answer has {call.Length} bytes, more than {ForwardedCall.MaxBytes}: ask a server directly");
    }

    /// <summary>Answers a client's request once more: as one of all datacenters, or from the copy of a move.</summary>
    public ValueTask<DatacenterAnswer> AskAsync(DatacenterRequest request, CancellationToken cancellation)
    {
        var own = new OwnCall(request);
        return new OwnRequests((bytes, _, _, ended) => AnswerAsync(bytes, null, ended, own), application.Services.Options.NodeName, own)
            .SendAsync(request, cancellation);
    }

    /// <summary>Answers one request whose body or answer has any length.</summary>
    public async Task StreamAsync(ReadOnlyMemory<byte> forwarded, Stream body, Stream reply, CancellationToken cancellation)
    {
        ForwardedRequest given = ForwardedCodec.ReadRequest(forwarded);
        string? announced = given.Headers.First(HeaderNames.StreamLength);
        long? length = long.TryParse(announced, NumberStyles.None, CultureInfo.InvariantCulture, out long bytes) ? bytes : null;
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        var call = new StreamedCall(given, length, body, reply, ended);
        await RunAsync(new ApiRequest(application.Services), call).ConfigureAwait(false);
        await call.EndAsync().ConfigureAwait(false);
    }

    private async ValueTask RunAsync(ApiRequest request, ForwardedExchange exchange)
    {
        exchange.Headers.Remove(HeaderNames.MayStream);
        request.Begin(exchange);
        try
        {
            await application.ServeAsync(request).ConfigureAwait(false);
            // An answer that was cut off must not look complete.
            exchange.ClientGone.ThrowIfCancellationRequested();
            if (!request.IsCall)
                request.StartUnlessStarted();
        }
        finally
        {
            request.End();
        }
    }
}

/// <summary>Ends a forwarded read whose answer has a large value. As one frame, it would delay all other calls of the agent.</summary>
public sealed class StreamNeededException() : Exception("the answer needs a stream")
{
    /// <summary>Status of the answer that tells the agent so. HTTP has no such status.</summary>
    internal const int Status = 0;
}
