using System.Buffers;
using System.Globalization;
using System.IO.Pipelines;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Praetor.Api.Http.Pipeline;
using Praetor.Core.Ports;
using Praetor.Runtime.Cluster;

namespace Praetor.Api.Http.Forwarding;

/// <summary>The server's end of <see cref="RequestForwarder"/>: requests from other agents take the way of any request, without a connection of their own. Thread-safe.</summary>
internal sealed class ForwardedHttp(ApiApplication application)
{
    /// <summary>Answers one request.</summary>
    public async ValueTask<ReadOnlyMemory<byte>> AnswerAsync(ReadOnlyMemory<byte> forwarded, CancellationToken cancellation)
    {
        ForwardedRequest given = ForwardedCodec.ReadRequest(forwarded);
        given.Headers.ContentLength = given.Body.Length;
        var response = new HttpResponseFeature();
        using var body = new CollectedBody(response);
        // A reader accepts the end of an empty body only if the body is this very sequence.
        ReadOnlySequence<byte> sent = given.Body.IsEmpty ? ReadOnlySequence<byte>.Empty : new(given.Body);
        try
        {
            await RunAsync(given, PipeReader.Create(sent), response, body, new Lifetime(cancellation)).ConfigureAwait(false);
        }
        catch (StreamNeededException)
        {
            return ForwardedCodec.EncodeAnswer(StreamNeededException.Status, new HeaderDictionary(), []);
        }

        return body.Length <= CollectedBody.MaxBytes
            ? body.Encode()
            : throw new ServerErrorException(
                $"the answer has {body.Length} bytes, more than {CollectedBody.MaxBytes}: ask a server directly");
    }

    /// <summary>Answers one request whose body or answer has any length.</summary>
    public async Task StreamAsync(ReadOnlyMemory<byte> forwarded, Stream body, Stream reply, CancellationToken cancellation)
    {
        ForwardedRequest given = ForwardedCodec.ReadRequest(forwarded);
        given.Headers.Remove(HeaderNames.MayStream);
        if (long.TryParse(given.Headers[HeaderNames.StreamLength], NumberStyles.None, CultureInfo.InvariantCulture, out long length))
            given.Headers.ContentLength = length;
        var response = new StreamedResponse(reply);
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        await RunAsync(given, PipeReader.Create(body), response, response, new Lifetime(ended.Token, ended)).ConfigureAwait(false);
    }

    private async Task RunAsync(
        ForwardedRequest given, PipeReader requestBody, IHttpResponseFeature response, IHttpResponseBodyFeature responseBody, Lifetime life)
    {
        var features = new FeatureCollection();
        features.Set<IHttpRequestFeature>(new HttpRequestFeature { Method = given.Method, RawTarget = given.Target, Headers = given.Headers, Body = requestBody.AsStream() });
        features.Set<IRequestBodyPipeFeature>(new BodyPipe(requestBody));
        features.Set<IForwardingAgent>(new ForwardingAgent(given.Agent, given.Headers.Remove(HeaderNames.MayStream)));
        features.Set<IHttpConnectionFeature>(new HttpConnectionFeature { RemoteIpAddress = given.Client });
        features.Set(response);
        features.Set(responseBody);
        features.Set<IHttpRequestLifetimeFeature>(life);
        ApiRequest request = application.CreateContext(features);
        try
        {
            await application.ProcessRequestAsync(request).ConfigureAwait(false);
            // An answer that was cut off must not look complete.
            life.RequestAborted.ThrowIfCancellationRequested();
            await responseBody.CompleteAsync().ConfigureAwait(false);
        }
        finally
        {
            application.DisposeContext(request, null);
        }
    }

    /// <summary>Only a stream can be aborted here. A call does not wait for its client.</summary>
    private sealed class Lifetime(CancellationToken aborted, CancellationTokenSource? stream = null) : IHttpRequestLifetimeFeature
    {
        public CancellationToken RequestAborted { get; set; } = aborted;

        public void Abort()
        {
            try
            {
                _ = stream?.CancelAsync();
            }
            catch (ObjectDisposedException)
            {
                // The stream has just ended.
            }
        }
    }

    private sealed class BodyPipe(PipeReader reader) : IRequestBodyPipeFeature
    {
        public PipeReader Reader { get; } = reader;
    }
}

/// <summary>The agent that passed a request on.</summary>
internal interface IForwardingAgent
{
    /// <summary>Its node name.</summary>
    string Node { get; }

    /// <summary>True if it has sent a read as a call, and can send it again as a stream.</summary>
    bool MayRepeatAsStream { get; }
}

/// <inheritdoc/>
internal sealed record ForwardingAgent(string Node, bool MayRepeatAsStream) : IForwardingAgent;

/// <summary>Ends a forwarded read whose answer has a large value. As one frame, it would delay all other calls of the agent.</summary>
public sealed class StreamNeededException() : Exception("the answer needs a stream")
{
    /// <summary>Status of the answer that tells the agent so. HTTP has no such status.</summary>
    internal const int Status = 0;
}
