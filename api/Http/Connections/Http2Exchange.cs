using System.IO.Pipelines;
using System.Net;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.Extensions.Primitives;
using Praetor.Api.Http.Pipeline;
using Praetor.Core.Background;
using Praetor.Transport.Http1;

namespace Praetor.Api.Http.Connections;

/// <summary>One stream of HTTP/2, on Kestrel's features.</summary>
internal sealed class Http2Exchange : IExchange
{
    /// <summary>The longest frame that clients send by default.</summary>
    private const int BufferBytes = 16 * 1024;

    private readonly IFeatureCollection _stream;
    private readonly IHttpRequestFeature _request;
    private readonly IHttpRequestLifetimeFeature _life;
    private PipeReader? _buffered;

    public Http2Exchange(IFeatureCollection stream, IPEndPoint? client)
    {
        (_stream, Client) = (stream, client);
        _request = Feature<IHttpRequestFeature>();
        _life = Feature<IHttpRequestLifetimeFeature>();
        HeadBytes = _request.RawTarget.Length;
        foreach ((string name, StringValues values) in _request.Headers)
        {
            foreach (string? value in values)
            {
                Headers.Add(name, value ?? "");
                HeadBytes += name.Length + (value?.Length ?? 0);
            }
        }
    }

    public string Method => _request.Method;

    public ReadOnlyMemory<char> Target => _request.RawTarget.AsMemory();

    public string? Host => Headers.First("Host");

    public HeaderList Headers { get; } = new();

    public int HeadBytes { get; }

    public long? ContentLength => _request.Headers.ContentLength;

    /// <summary>
    /// Handlers look ahead in a body without a length. Kestrel's reader opens the window for all that was examined, and ends the whole
    /// connection if a later read examines less. So such a body gets a buffer of its own.
    /// </summary>
    public PipeReader Body => ContentLength is null
        ? _buffered ??= PipeReader.Create(_request.Body, new StreamPipeReaderOptions(bufferSize: BufferBytes, leaveOpen: true))
        : Feature<IRequestBodyPipeFeature>().Reader;

    public IPEndPoint? Client { get; }

    public CancellationToken ClientGone => _life.RequestAborted;

    public bool HasStarted { get; private set; }

    /// <summary>Takes this request through the pipeline.</summary>
    public async Task AnswerAsync(ApiApplication application, RequestTimers? timers = null, Func<Task?>? makeRoom = null)
    {
        using RequestTimer? timer = timers is null ? null : new RequestTimer(timers, Client, Abort, Abort);
        timer?.BeginAnswer(HasBodyEnded);
        var request = new ApiRequest(application.Services);
        request.Begin(this);
        try
        {
            await application.ServeAsync(request).ConfigureAwait(false);
            request.StartUnlessStarted();
            if (request.Answer.Status == 429)
                Duties.OfProcess.Track("room for connections", makeRoom?.Invoke());
        }
        finally
        {
            request.End();
        }
    }

    public PipeWriter Start(AnswerHead head)
    {
        HasStarted = true;
        IHttpResponseFeature response = Feature<IHttpResponseFeature>();
        response.StatusCode = head.Status;
        IHeaderDictionary headers = response.Headers;
        headers.ContentLength = head.ContentLength;
        ulong lengths = 0;
        foreach ((string name, string value) in head.ToList().All)
        {
            // Only a name with the length of an earlier one can have a value already.
            if (value.Length > 0)
                headers[name] = (lengths & (1UL << name.Length)) == 0 ? value : StringValues.Concat(headers[name], value);
            lengths |= 1UL << name.Length;
        }

        IHttpResponseBodyFeature body = Feature<IHttpResponseBodyFeature>();
        Task started = body.StartAsync();
        return started.IsCompletedSuccessfully ? body.Writer : throw new IOException("the answer could not start", started.Exception);
    }

    public void Abort() => _life.Abort();

    /// <summary>Kestrel's stream is its own features, and a cast costs far less than its search.</summary>
    private T Feature<T>() where T : class => _stream as T ?? _stream.GetRequiredFeature<T>();

    /// <summary>Trailers are available from the end of the client's stream on, also if there are none.</summary>
    private bool HasBodyEnded() => Feature<IHttpRequestTrailersFeature>().Available;
}
