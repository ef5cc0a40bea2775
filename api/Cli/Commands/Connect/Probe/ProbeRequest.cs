using System.Net;
using System.Text;
using Praetor.Api.Proxy.Http2;
using Praetor.Api.Proxy.Links;
using Praetor.Api.Proxy.Observing;
using Praetor.Api.Proxy.Requests;
using Praetor.Api.ProxyConfig;
using Praetor.Core.Background;
using Praetor.Runtime.Outbound;
using Praetor.Transport.Http1;

namespace Praetor.Api.Cli.Commands.Connect.Probe;

/// <summary>Sends the example request to a listener of a proxy, and judges the response. Use once.</summary>
/// <param name="request">The example.</param>
/// <param name="way">Through that proxy.</param>
/// <param name="isDenied">True if the servers say that intentions deny the request.</param>
/// <param name="refusal">The status that they expect from the far proxy's normalization; 0 for none.</param>
/// <param name="time">Clock.</param>
internal sealed class ProbeRequest(RequestHead request, PlanWay way, bool isDenied, long refusal, TimeProvider time)
{
    /// <summary>The proxies' own answers are shorter.</summary>
    private const int MaxTextBytes = 1024;

    /// <summary>Longer than proxies wait by default, so that their own answer comes first.</summary>
    private static readonly TimeSpan s_head = TimeSpan.FromSeconds(20);

    /// <summary>A stream may have no end.</summary>
    private static readonly TimeSpan s_body = TimeSpan.FromSeconds(5);

    /// <summary>Set if the proxy is in this process, and answers the request itself.</summary>
    public Answer? OwnAnswer { get; set; }

    private static HttpClientFactory ClientsOf(Link link) => new(ProxyUse.Never)
    {
        Tune = static handler => handler.RequestHeaderEncodingSelector = static (_, _) => Encoding.Latin1,
        Connect = (_, _) => new(link.AsStream()),
    };

    private static string? Find(HttpResponseMessage response, string name) =>
        response.Headers.TryGetValues(name, out IEnumerable<string>? all) || response.TrailingHeaders.TryGetValues(name, out all)
            ? all.First() : null;

    private HttpRequestMessage NewMessage()
    {
        var asWritten = new UriCreationOptions { DangerousDisablePathAndQueryCanonicalization = true };
        bool isGrpc = way.Cluster.Protocol == "grpc" && request.Method == "POST";
        var message = new HttpRequestMessage(new HttpMethod(request.Method), new Uri($"http://probe{request.Target}", asWritten))
        {
            Version = way.Cluster.Protocol == "http" ? HttpVersion.Version11 : HttpVersion.Version20,
            VersionPolicy = HttpVersionPolicy.RequestVersionExact,
            // One empty message.
            Content = isGrpc ? new ByteArrayContent(new byte[5]) : null,
        };
        void Default(string name, string value) => request.Headers.Set(name, request.Headers.Find(name) ?? value);
        Default("user-agent", "praetor-probe");
        Default(CallCounts.ProbeHeader, "true");
        Default("x-forwarded-proto", way.Entrance.Tls is null ? "http" : "https");
        if (isGrpc)
        {
            Default("content-type", "application/grpc");
            Default("te", "trailers");
        }

        message.Headers.TryAddWithoutValidation("host", request.Host);
        RequestHeaders.Copy(request.Headers, message);
        return message;
    }

    /// <summary>The result names <paramref name="address"/> as the sender of the response.</summary>
    public async Task<ProbeResult> SendAsync(Link link, string address, CancellationToken cancellation)
    {
        using var limit = time.Deadline(s_head);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(cancellation, limit.Token);
        using HttpMessageInvoker client = ClientsOf(link).CreateInvoker();
        using HttpRequestMessage message = NewMessage();
        string line = $"{request.Method} {request.Target}";
        HttpResponseMessage? response = null;
        string Got() => $"{line} gets status {(int)response.StatusCode} from {address}";
        try
        {
            response = await client.SendAsync(message, either.Token).ConfigureAwait(false);
            if (OwnAnswer is { } own)
            {
                return own.Status < 500 || own == Answer.NoCluster ? new(ProbeResult.Listener, $"its routes do not pass {line} on")
                    : new(TroubleCause.LocalService, $"{line} gets status {own.Status} from {address}: {own.Text}");
            }

            limit.SetDeadline(s_body);
            Stream body = await response.Content.ReadAsStreamAsync(either.Token).ConfigureAwait(false);
            byte[] start = new byte[MaxTextBytes];
            int length = await body.ReadAtLeastAsync(start, start.Length, throwOnEndOfStream: false, either.Token).ConfigureAwait(false);
            await body.CopyToAsync(Stream.Null, either.Token).ConfigureAwait(false);
            return Judge(response, Encoding.Latin1.GetString(start, 0, length), Got());
        }
        catch (Exception error) when (error is HttpRequestException || Link.IsBreak(error))
        {
            cancellation.ThrowIfCancellationRequested();
            return response is null ? new(TroubleCause.LocalService, $"{line} gets no answer in HTTP from {address}")
                : limit.IsCancellationRequested ? Judge(response, "", $"{Got()}, and its body is still open after {s_body.Seconds}s")
                : new(TroubleCause.LocalService, $"{Got()}, but its body is cut");
        }
        finally
        {
            response?.Dispose();
        }
    }

    /// <summary>Other proxies' own answers are those of Envoy. The body of the service's answer is not the probe's to show.</summary>
    private ProbeResult Judge(HttpResponseMessage response, string body, string text)
    {
        (int status, string? grpc) = ((int)response.StatusCode, Find(response, "grpc-status"));
        if (grpc is not null)
            (text, body) = ($"{text}, with gRPC status {grpc}", Find(response, "grpc-message") ?? "");
        if ((status == 403 || grpc == "7") && (isDenied || body == Answer.Denied.Text))
            return new(TroubleCause.Intention, text);
        if ((status == 429 || grpc is not null) && body == Answer.RateLimited.Text)
            return new(ProbeResult.Sidecar, $"{text}: its rate limit is reached") { IsLimited = true };
        if (status == refusal)
            return new(ProbeResult.Sidecar, text);
        if (status < 500 && ResponseVerdict.GrpcFailure(grpc) is null)
            return new("", text);
        bool isOfProxy = body.StartsWith("upstream ", StringComparison.Ordinal) || body == Answer.NoInstance.Text;
        return new(TroubleCause.LocalService, isOfProxy ? $"{text}: {body}" : text) { IsOfProxy = isOfProxy };
    }
}
