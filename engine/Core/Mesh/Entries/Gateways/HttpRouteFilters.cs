using Praetor.Core.Codec;
using Praetor.Core.Mesh.Fields;

namespace Praetor.Core.Mesh.Entries.Gateways;

/// <summary>Changes of requests on their way to a service (mesh 4.11). All fields are shown, null when they are not set.</summary>
[EnterpriseFields("ExtProc", "ExtAuthz")]
public sealed partial class HttpRouteFilters : IDocument
{
    /// <summary>Changes of headers; null if there are none.</summary>
    [Field(FieldStyle.Shown)] public IReadOnlyList<HttpHeaderFilter>? Headers { get; internal set; }

    /// <summary>Another path. Optional.</summary>
    [Field("URLRewrite", FieldStyle.ShownAsNull | FieldStyle.OneWord)] public HttpUrlRewrite? UrlRewrite { get; internal set; }

    /// <summary>Retries. Optional.</summary>
    [Field(FieldStyle.ShownAsNull | FieldStyle.OneWord)] public HttpRetryFilter? RetryFilter { get; internal set; }

    /// <summary>Time limits. Optional.</summary>
    [Field(FieldStyle.ShownAsNull | FieldStyle.OneWord)] public HttpTimeoutFilter? TimeoutFilter { get; internal set; }

    /// <summary>The token that requests must have (mesh 14). Optional.</summary>
    [Field("JWT", FieldStyle.ShownAsNull)] public IntentionJwt? Jwt { get; internal set; }
}

/// <summary>Changes of responses on their way back.</summary>
public sealed partial class HttpRouteResponseFilters : IDocument
{
    /// <summary>Changes of headers; null if there are none.</summary>
    [Field(FieldStyle.Shown)] public IReadOnlyList<HttpHeaderFilter>? Headers { get; internal set; }
}

/// <summary>Changes of headers.</summary>
[Field(FieldStyle.Shown)]
public sealed partial class HttpHeaderFilter : IDocument
{
    /// <summary>Values to add; null if there are none.</summary>
    public IReadOnlyDictionary<string, string>? Add { get; internal set; }

    /// <summary>Names to remove; null if there are none.</summary>
    public IReadOnlyList<string>? Remove { get; internal set; }

    /// <summary>Values that replace all others of their name; null if there are none.</summary>
    public IReadOnlyDictionary<string, string>? Set { get; internal set; }
}

/// <summary>Another path for a request.</summary>
public sealed partial class HttpUrlRewrite : IDocument
{
    /// <summary>Replaces the matched part of the path.</summary>
    [Field(FieldStyle.Shown)] public string Path { get; internal set; } = "";
}

/// <summary>Retries of a request.</summary>
[Field(FieldStyle.Shown | FieldStyle.OneWord)]
public sealed partial class HttpRetryFilter : IDocument
{
    /// <summary>Maximum number.</summary>
    public long NumRetries { get; internal set; }

    /// <summary>Conditions; null if there are none.</summary>
    public IReadOnlyList<string>? RetryOn { get; internal set; }

    /// <summary>Statuses that are retried; null if there are none.</summary>
    public IReadOnlyList<long>? RetryOnStatusCodes { get; internal set; }

    /// <summary>True if a failed connection is retried.</summary>
    public bool RetryOnConnectFailure { get; internal set; }
}

/// <summary>Time limits of a request.</summary>
public sealed partial class HttpTimeoutFilter : IDocument
{
    /// <summary>Time for the whole request in nanoseconds; 0 for the default, negative for no limit.</summary>
    [Field(FieldStyle.Shown | FieldStyle.OneWord, Type = nameof(FieldTypes.AlwaysSentTimeout), Default = "15s")]
    public long RequestTimeoutNs { get; internal set; }

    /// <summary>Time without any byte in nanoseconds; 0 for the default, negative for no limit.</summary>
    [Field(FieldStyle.Shown | FieldStyle.OneWord, Type = nameof(FieldTypes.AlwaysSentTimeout), Default = "5m")]
    public long IdleTimeoutNs { get; internal set; }
}
