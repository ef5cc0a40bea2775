namespace Praetor.Api.Http;

/// <summary>Header names exactly as they stand on the wire (http-core 1.5).</summary>
internal static class HeaderNames
{
    public const string DefaultAclPolicy = "X-Consul-Default-Acl-Policy";
    public const string TranslateAddresses = "X-Consul-Translate-Addresses";
    public const string Token = "X-Consul-Token";
    public const string Index = "X-Consul-Index";
    public const string KnownLeader = "X-Consul-Knownleader";
    public const string LastContact = "X-Consul-Lastcontact";
    public const string QueryBackend = "X-Consul-Query-Backend";
    public const string EffectiveConsistency = "X-Consul-Effective-Consistency";
    public const string Namespace = "X-Consul-Namespace";
    public const string Partition = "X-Consul-Partition";
    public const string Cache = "X-Cache";
    public const string ContentType = "Content-Type";
    public const string ContentEncoding = "Content-Encoding";
    public const string SecurityPolicy = "Content-Security-Policy";
    public const string TraceParent = "traceparent";
    public const string Age = "Age";
    public const string FilteredByAcls = "X-Consul-Results-Filtered-By-Acls";
    public const string KeyWarning = "X-Consul-Kv-Warning";
    /// <summary>Only between agents: the datacenter that passed a request on.</summary>
    public const string Via = "X-Praetor-Via";

    /// <summary>The digest of a secondary's copy of the config entry that a write with <c>cas</c> expects.</summary>
    public const string ExpectedEntry = "X-Praetor-Expected-Entry";
    public const string DeniedBy = "X-Praetor-Denied-By";
    public const string MissingDatacenters = "X-Praetor-Missing-Datacenters";
    public const string Stamp = "X-Praetor-Stamp";
    public const string Incomplete = "X-Praetor-Incomplete";

    /// <summary>Between agents: the sender repeats this read as a stream if its answer has a large value, or exceeds these bytes.</summary>
    public const string MayStream = "X-Praetor-Stream";

    /// <summary>Between servers: makes a bootstrap that is sent again create the same token. Secret.</summary>
    public const string BootstrapSeed = "X-Praetor-Bootstrap-Seed";

    /// <summary>Between agents: the Content-Length of a request that is passed on as a stream.</summary>
    public const string StreamLength = "X-Praetor-Length";

    /// <summary>With status 429, it says that nothing of the request was carried out.</summary>
    public const string RetryAfter = "Retry-After";
}

/// <summary>Content types of answers.</summary>
internal static class ContentTypes
{
    public const string Json = "application/json";
    public const string Text = "text/plain; charset=utf-8";
    public const string Html = "text/html; charset=utf-8";
    public const string Prometheus = "text/plain; version=0.0.4; charset=utf-8";
    public const string Octets = "application/octet-stream";
}
