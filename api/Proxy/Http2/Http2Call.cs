using System.Net;
using System.Net.Http.Headers;
using Praetor.Api.Proxy.Clusters;
using Praetor.Api.Proxy.Links;
using Praetor.Api.Proxy.Messages;
using Praetor.Api.Proxy.Requests;
using Praetor.Transport.Http1;

namespace Praetor.Api.Proxy.Http2;

/// <summary>One request to an instance over HTTP/2.</summary>
internal sealed class Http2Call(Lane lane, Instance instance) : IUpstreamCall
{
    private const int ProtocolErrorCode = 1, RefusedStreamCode = 7;

    private static readonly UriCreationOptions s_asWritten = new() { DangerousDisablePathAndQueryCanonicalization = true };

    private HttpRequestMessage? _sent;
    private HttpResponseMessage? _received;

    public ResponseHead Response { get; } = new();

    public IBody? Body { get; private set; }

    /// <summary>True if its connection ends with it.</summary>
    public bool OwnsLane { get; init; }

    public async ValueTask SendAsync(RequestHead request, RequestBody? body, CancellationToken cancellation)
    {
        try
        {
            _sent = MessageOf(request, body);
            if (_sent.Content is Upload upload)
                lane.Uploads.Add(upload);
            _received = await lane.Client.SendAsync(_sent, cancellation).ConfigureAwait(false);
            (_sent.Content as Upload)?.NoteResponse();
            Response.Status = (int)_received.StatusCode;
            Copy(_received.Headers, Response);
            Copy(_received.Content.Headers, Response);
            Response.Upgrade = null;
            if (!Response.HasBodyFor(request))
                return;
            // A gRPC status among the headers ends the call, and must stay one frame.
            if (request.IsGrpc && Response.Headers.Find("grpc-status") is not null)
                Response.ContentLength = 0;
            else
                Body = new StreamBody(await _received.Content.ReadAsStreamAsync(cancellation).ConfigureAwait(false), Response.ContentLength, () => Copy(_received.TrailingHeaders, new ResponseHead()));
        }
        catch (Exception error) when (error is HttpRequestException || Link.IsBreak(error))
        {
            cancellation.ThrowIfCancellationRequested();
            throw error.GetBaseException() switch
            {
                UpstreamException known => known.Copy(),
                HttpProtocolException { ErrorCode: RefusedStreamCode } refused => new UpstreamException(Failure.RefusedStream, refused.Message),
                _ when lane.Greeting.IsForeign =>
                    new UpstreamException(Failure.NoHttp2, "protocol mismatch: HTTP/2 was expected, but it answered with something else"),
                var other when _received is null && OddRequests.StatusOf(
                    request, lane.Greeting.MaxHeadBytes, other is HttpProtocolException { ErrorCode: ProtocolErrorCode }) is { } status
                    && !await HasCrashedAsync(other, cancellation).ConfigureAwait(false) => (IOException)new OddRequestException(status),
                var other => new UpstreamException(other is BadMessageException ? Failure.Protocol : Failure.Reset, other.Message),
            };
        }
    }

    public async ValueTask EndAsync()
    {
        _received?.Dispose();
        if (_sent?.Content is Upload upload)
        {
            await upload.StopAsync().ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            upload.Share.Release();
            lane.Uploads.Remove(upload);
        }

        if (OwnsLane)
            lane.Client.Dispose();
    }

    /// <summary>A server may also drop the connection for an odd request. But it then still listens.</summary>
    private async Task<bool> HasCrashedAsync(Exception error, CancellationToken cancellation)
    {
        try
        {
            if (error is not (HttpProtocolException or HttpRequestException))
                (await instance.ConnectAsync(HttpVersion.Version20, cancellation).ConfigureAwait(false)).Dispose();
            return false;
        }
        catch (UpstreamException)
        {
            return true;
        }
    }

    private HttpRequestMessage MessageOf(RequestHead request, RequestBody? body)
    {
        // The pool knows where to connect, and the host header becomes the authority.
        var message = new HttpRequestMessage(HttpMethod.Parse(request.Method), new Uri($"http://upstream{HttpSyntax.AsAscii(request.Target)}", s_asWritten))
        {
            Version = HttpVersion.Version20,
            VersionPolicy = HttpVersionPolicy.RequestVersionExact,
            Content = body is null ? null : new Upload(body, request.ContentLength, lane),
        };
        message.Headers.TryAddWithoutValidation("host", request.Host);
        RequestHeaders.Copy(request.Headers, message);
        return message;
    }

    private static HeaderList Copy(HttpHeaders from, ResponseHead to)
    {
        foreach ((string name, HeaderStringValues values) in from.NonValidated)
        {
            foreach (string value in values)
                to.Receive(new Header(name, value));
        }

        return to.Headers;
    }
}
