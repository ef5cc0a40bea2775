using Praetor.Core.Codec;
using Praetor.Core.Mesh.Fields;

namespace Praetor.Core.Mesh.Entries.Gateways;

/// <summary>Changes of requests on their way to a service (mesh 4.11). All fields are shown, null when they are not set.</summary>
[EnterpriseFields("ExtProc", "ExtAuthz")]
public sealed partial class HttpRouteFilters : IDocument
{
    /// <summary>Changes to the headers of requests.</summary>
    [Field(FieldStyle.Shown)] public IReadOnlyList<HttpHeaderFilter>? Headers { get; internal set; }

    /// <summary>Changes the path before the request goes to the service.</summary>
    [Field("URLRewrite", FieldStyle.ShownAsNull | FieldStyle.OneWord)] public HttpUrlRewrite? UrlRewrite { get; internal set; }

    /// <summary>Which failed requests the gateway tries again, and how often.</summary>
    [Field(FieldStyle.ShownAsNull | FieldStyle.OneWord)] public HttpRetryFilter? RetryFilter { get; internal set; }

    /// <summary>How long a request may take. It takes precedence over the timeouts of the service's router.</summary>
    [Field(FieldStyle.ShownAsNull | FieldStyle.OneWord)] public HttpTimeoutFilter? TimeoutFilter { get; internal set; }

    /// <summary>
    /// Requires a valid JSON Web Token (JWT) from one of the listed providers; other requests get status 403. It replaces the listener's
    /// <c>Default</c>, and applies in addition to its <c>Override</c>.
    /// </summary>
    [Field("JWT", FieldStyle.ShownAsNull)] public IntentionJwt? Jwt { get; internal set; }
}

/// <summary>Changes of responses on their way back.</summary>
public sealed partial class HttpRouteResponseFilters : IDocument
{
    /// <summary>Changes to the headers of responses.</summary>
    [Field(FieldStyle.Shown)] public IReadOnlyList<HttpHeaderFilter>? Headers { get; internal set; }
}

/// <summary>Changes of headers.</summary>
[Field(FieldStyle.Shown)]
public sealed partial class HttpHeaderFilter : IDocument
{
    /// <summary>
    /// Headers to add, as a map from name to value. A header that the message already has keeps its values and gets one more.
    /// </summary>
    public IReadOnlyDictionary<string, string>? Add { get; internal set; }

    /// <summary>The names of headers to remove. They are removed before <c>Add</c> and <c>Set</c> apply.</summary>
    public IReadOnlyList<string>? Remove { get; internal set; }

    /// <summary>
    /// Headers to set, as a map from name to value; each replaces all values of its name. Values here and in <c>Add</c> must be one line,
    /// and may contain variables such as <c>%DOWNSTREAM_REMOTE_ADDRESS%</c>. Write <c>%%</c> for a percent sign.
    /// </summary>
    public IReadOnlyDictionary<string, string>? Set { get; internal set; }
}

/// <summary>Another path for a request.</summary>
public sealed partial class HttpUrlRewrite : IDocument
{
    /// <summary>
    /// Replaces the part of the path that the rule matched. With the prefix <c>/old</c> and the value <c>/</c>, a request for <c>/old/a</c>
    /// becomes one for <c>/a</c>.
    /// </summary>
    [Field(FieldStyle.Shown)] public string Path { get; internal set; } = "";
}

/// <summary>Retries of a request.</summary>
[Field(FieldStyle.Shown | FieldStyle.OneWord)]
public sealed partial class HttpRetryFilter : IDocument
{
    /// <summary>
    /// How often a request is tried again at most, after the first try. On its own it retries nothing: also set <c>RetryOn</c>,
    /// <c>RetryOnConnectFailure</c> or <c>RetryOnStatusCodes</c>. A request with a body above 1 MiB is never retried.
    /// </summary>
    /// <value>1</value>
    public long NumRetries { get; internal set; }

    /// <summary>
    /// The failures that are retried: <c>5xx</c> (any such status, or no response), <c>gateway-error</c> (502, 503, 504), <c>reset</c>
    /// (closed before the response), <c>connect-failure</c>, <c>refused-stream</c> (HTTP/2), <c>retriable-4xx</c> (409) and
    /// <c>envoy-ratelimited</c>. For gRPC there are also the statuses <c>cancelled</c>, <c>deadline-exceeded</c>, <c>internal</c>,
    /// <c>resource-exhausted</c> and <c>unavailable</c>.
    /// </summary>
    public IReadOnlyList<string>? RetryOn { get; internal set; }

    /// <summary>The HTTP status codes of responses that are retried, such as <c>[502, 503]</c>.</summary>
    public IReadOnlyList<long>? RetryOnStatusCodes { get; internal set; }

    /// <summary>
    /// Retries a request if the connection or its TLS handshake fails. This is safe for every method, because the service has not seen the
    /// request.
    /// </summary>
    public bool RetryOnConnectFailure { get; internal set; }
}

/// <summary>Time limits of a request.</summary>
public sealed partial class HttpTimeoutFilter : IDocument
{
    /// <summary>
    /// How long the gateway waits for the whole response, including retries, before it gives up with status 504. The text <c>"0s"</c> means
    /// no limit, while the number 0 counts as not set. If it is not set, the default limits only the wait for the response's headers.
    /// </summary>
    /// <remarks>In nanoseconds; 0 stands for the default, and a negative number for no limit.</remarks>
    [Field(FieldStyle.Shown | FieldStyle.OneWord, Type = nameof(FieldTypes.AlwaysSentTimeout), Default = "15s")]
    public long RequestTimeoutNs { get; internal set; }

    /// <summary>
    /// How long a request may go without a byte in either direction before it is ended. The text <c>"0s"</c> means no limit, while the
    /// number 0 counts as not set.
    /// </summary>
    /// <remarks>In nanoseconds; 0 stands for the default, and a negative number for no limit.</remarks>
    [Field(FieldStyle.Shown | FieldStyle.OneWord, Type = nameof(FieldTypes.AlwaysSentTimeout), Default = "5m")]
    public long IdleTimeoutNs { get; internal set; }
}
