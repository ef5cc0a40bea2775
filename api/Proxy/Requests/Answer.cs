using System.Text;
using Praetor.Api.Proxy.Clusters;
using Praetor.Api.Proxy.Messages;
using Praetor.Transport.Http1;

namespace Praetor.Api.Proxy.Requests;

/// <summary>A response that the proxy gives itself (dataplane 12.8). <paramref name="Flags"/> and <paramref name="Details"/> are Envoy's words for it in access logs.</summary>
internal sealed record Answer(int Status, string Text, string? Flags, string Details, Header? Header = null)
{
    public const string RateLimitHeader = "x-envoy-ratelimited";

    private const string NoResponse = "upstream connect error or disconnect/reset before headers. ";

    public static readonly Answer Denied = new(403, "RBAC: access denied", null, "rbac_access_denied");
    public static readonly Answer UpgradeRefused = new(403, "", null, "upgrade_failed");
    public static readonly Answer NoRoute = new(404, "", "NR", "route_not_found");
    public static readonly Answer RequestIncomplete = new(408, "stream timeout", "SI", "stream_idle_timeout");
    public static readonly Answer RateLimited = new(429, "local_rate_limited", "RL", "local_rate_limited", new(RateLimitHeader, "true"));
    public static readonly Answer TooLarge = new(500, "Internal Server Error", null, "response_payload_too_large");
    public static readonly Answer NoCluster = new(503, "", "NC", "cluster_not_found");
    public static readonly Answer Drained = new(503, "the connection is closing", null, "connection_drained");
    public static readonly Answer NoInstance = new(503, "no healthy upstream", "UH", "no_healthy_upstream");
    public static readonly Answer Overflow = new(503, NoResponse + "reset reason: overflow", "UO", "overflow", new("x-envoy-overloaded", "true"));
    public static readonly Answer Idle = RequestIncomplete with { Status = 504 };
    public static readonly Answer Late = new(504, "upstream request timeout", "UT", "response_timeout");

    public static Answer Page(int status, string text) => new(status, text, null, "direct_response");

    public static Answer Malformed(int status) => new(status, StatusLines.Phrase(status), "DPE", "codec_error");

    public static Answer Of(UpstreamException error, bool isRetried)
    {
        (string reason, string flags) = error.Failure switch
        {
            Failure.Connect => ("remote connection failure", "UF"),
            Failure.ConnectTimeout => ("connection timeout", "UF"),
            Failure.RefusedStream => ("remote refused stream reset", "UR"),
            Failure.Protocol => ("protocol error", "UPE"),
            _ => ("connection termination", "UC"),
        };
        string text = $"{NoResponse}{(isRetried ? "retried and the latest " : "")}reset reason: {reason}{(error.TlsReason is null ? "" : ", transport failure reason: ")}{error.TlsReason}";
        return new Answer(error.Failure == Failure.Protocol ? 502 : 503, text, flags, "upstream_reset_before_response_started");
    }

    /// <summary>Returns the response in the form that the client of a request understands.</summary>
    public ResponseHead For(RequestHead request, out IBody? body)
    {
        bool isGrpc = request.IsGrpc;
        byte[] bytes = isGrpc ? [] : Encoding.UTF8.GetBytes(Text);
        var head = new ResponseHead { Status = isGrpc ? 200 : Status, ContentLength = bytes.Length };
        body = bytes.Length > 0 && head.HasBodyFor(request) ? new WholeBody(bytes) : null;
        if (Header is { } header)
            head.Headers.Add(header.Name, header.Value);
        if (isGrpc || bytes.Length > 0)
            head.Headers.Add("content-type", isGrpc ? "application/grpc" : "text/plain");
        if (isGrpc)
        {
            head.Headers.Add("grpc-status", Status switch { 400 => "13", 401 => "16", 403 => "7", 404 => "12", 429 or 502 or 503 or 504 => "14", _ => "2" });
            head.Headers.Add("grpc-message", HttpSyntax.AsAscii(HttpSyntax.BytesOf(Text), "%"));
        }

        return head;
    }
}
