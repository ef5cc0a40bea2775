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
            _received = await lane.Client.SendAsync(_sent = MessageOf(request, body), cancellation).ConfigureAwait(false);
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

    /// <summary>Sends the request's body while the response is read.</summary>
    private sealed class Upload(RequestBody body, long? announced, Lane lane) : HttpContent
    {
        private readonly Lock _gate = new();
        private readonly CancellationTokenSource _stopped = new();
        private Task? _copying;
        private bool _hasResponse;

        /// <summary>Completes when the failure of the present try can no longer hide the code of a reset.</summary>
        private TaskCompletionSource? _mayFail;

        public Lane.Share Share { get; } = new(lane);

        /// <summary>Notes that the head of the response has arrived.</summary>
        public void NoteResponse()
        {
            lock (_gate)
            {
                _hasResponse = true;
                _mayFail?.TrySetResult();
            }
        }

        /// <summary>Completes when the body is no longer read.</summary>
        public Task StopAsync()
        {
            _stopped.Cancel();
            lock (_gate)
                return _copying ?? Task.CompletedTask;
        }

        protected override Task SerializeToStreamAsync(Stream stream, TransportContext? context) => SerializeToStreamAsync(stream, context, CancellationToken.None);

        protected override Task SerializeToStreamAsync(Stream stream, TransportContext? context, CancellationToken cancellationToken)
        {
            lock (_gate)
            {
                _mayFail?.TrySetResult();
                _mayFail = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
                _copying = CopyAsync(_copying, stream, cancellationToken);
                Task sent = KeepResetVisibleAsync(_copying, _hasResponse ? Task.CompletedTask : _mayFail.Task, cancellationToken);
                if (!sent.IsCompleted)
                    cancellationToken.UnsafeRegister(_ => lane.Cancelled.Add(sent), null);
                return sent;
            }
        }

        protected override bool TryComputeLength(out long length)
        {
            length = announced ?? 0;
            return announced is not null;
        }

        /// <summary>
        /// The client cancels the upload of a stream that is reset. If the upload fails first, the client reports that in place of the
        /// reset's code, and does not repeat a refused stream. So a cancelled upload fails only when it is repeated, has its response, or
        /// the call ends. The client does not wait for that, since this content is duplex.
        /// </summary>
        private async Task KeepResetVisibleAsync(Task copying, Task mayFail, CancellationToken cancellation)
        {
            try
            {
                await copying.ConfigureAwait(false);
            }
            catch when (cancellation.IsCancellationRequested)
            {
                await mayFail.WaitAsync(_stopped.Token).ConfigureAwait(false);
                throw;
            }
        }

        private async Task CopyAsync(Task? earlier, Stream stream, CancellationToken cancellation)
        {
            using var either = CancellationTokenSource.CreateLinkedTokenSource(_stopped.Token, cancellation);
            // The client sends a request again if the instance has refused its stream, as one that drains does.
            await (earlier ?? Task.CompletedTask).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            either.Token.ThrowIfCancellationRequested();
            if (earlier is not null && !body.TryRewind())
                throw new UpstreamException(Failure.RefusedStream, "the stream was refused, and its body is too large to send again");
            // The client has waited for the instance's status 100.
            body.Expectation?.Grant();
            await StreamBody.CopyAsync(body, stream, Share, either.Token).ConfigureAwait(false);
        }
    }
}
