using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.Extensions.Primitives;
using Praetor.Api.Proxy.Links;
using Praetor.Api.Proxy.Listeners;
using Praetor.Api.Proxy.Messages;
using Praetor.Api.Proxy.Requests;
using Praetor.Transport.Http1;

namespace Praetor.Api.Proxy.Http2;

/// <summary>Serves one stream of a client's HTTP/2 connection.</summary>
internal sealed class Http2Exchange(Connection connection, IFeatureCollection features, Watchdog watchdog) : Exchange(connection, new RequestHead { IsHttp2 = true }, watchdog)
{
    private WebSocketStream? _webSocket;

    public static async Task RunAsync(Connection connection, IFeatureCollection features)
    {
        IHttpRequestLifetimeFeature lifetime = features.GetRequiredFeature<IHttpRequestLifetimeFeature>();
        using var watchdog = new Watchdog(connection.Services.Time, ProxyLimits.Head);
        using CancellationTokenRegistration gone = lifetime.RequestAborted.UnsafeRegister(static state => ((Watchdog)state!).Expire(Expiry.Gone), watchdog);
        try
        {
            await new Http2Exchange(connection, features, watchdog).ServeAsync().ConfigureAwait(false);
        }
        catch (Exception error)
        {
            connection.Services.NoteEnd(error);
            lifetime.Abort();
        }
    }

    /// <summary>Kestrel sends it when the body is first read.</summary>
    public override ValueTask ContinueAsync() => default;

    public override Task TunnelAsync(Link upstream) => _webSocket!.RunAsync(upstream, Watchdog, Record);

    protected override async ValueTask WriteAsync(ResponseHead response, IBody? body)
    {
        _webSocket?.Translate(response);
        IHttpResponseFeature sent = features.GetRequiredFeature<IHttpResponseFeature>();
        sent.StatusCode = response.Status;
        // Kestrel refuses a body for these (RFC 9110 15.3.5, 15.3.6).
        bool isEmpty = response.Status is 204 or 205;
        sent.Headers.ContentLength = isEmpty ? null : response.ContentLength;
        Copy(response.Headers, sent.Headers);
        if (response.Upgrade is not null)
            await _webSocket!.AcceptAsync().ConfigureAwait(false);
        if (body is null || isEmpty)
            return;
        Stream bytes = features.GetRequiredFeature<IHttpResponseBodyFeature>().Stream;
        await StreamBody.CopyAsync(body, bytes, share: null, Watchdog.Token).ConfigureAwait(false);
        if (body.Trailers is { All.Length: > 0 } trailers)
            Copy(trailers, features.GetRequiredFeature<IHttpResponseTrailersFeature>().Trailers);
    }

    private static void Copy(HeaderList from, IHeaderDictionary to)
    {
        foreach (Header header in from.All)
            to[header.Name] = StringValues.Concat(to[header.Name], header.Value);
    }

    private ValueTask ServeAsync()
    {
        IHttpRequestFeature received = features.GetRequiredFeature<IHttpRequestFeature>();
        (Request.Method, Request.Target) = (received.Method, received.RawTarget);
        int headBytes = received.RawTarget.Length;
        try
        {
            foreach ((string name, StringValues values) in received.Headers)
            {
                foreach (string? value in values)
                {
                    headBytes += name.Length + (value?.Length ?? 0);
                    Request.Receive(new Header(name, value?.Trim(' ', '\t') ?? ""));
                }
            }

            Request.Complete();
        }
        catch (BadMessageException)
        {
            return ServeAsync(null, Answer.Malformed(400));
        }

        if (headBytes > Entrance.HeadPolicy.MaxHeadBytes)
            return ServeAsync(null, Answer.Malformed(431));
        bool hasBody = features.GetRequiredFeature<IHttpRequestBodyDetectionFeature>().CanHaveBody;
        bool isAmbiguous = Request.IsChunked || Request.Upgrade is not null || (!hasBody && Request.ContentLength > 0);
        if (Request.Method == "CONNECT" && (_webSocket = WebSocketStream.Of(features, Request)) is not null)
            hasBody = false;
        return ServeAsync(hasBody ? new StreamBody(received.Body, Request.ContentLength) : null, isAmbiguous ? Answer.Malformed(400) : Connection.IsOverdue ? Answer.Drained : null);
    }
}
