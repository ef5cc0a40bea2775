using Praetor.Core.Codec;

namespace Praetor.Core.Mesh.Entries;

/// <summary>How requests are divided among the instances of a service (mesh 4.5).</summary>
public sealed partial class LoadBalancer : IDocument
{
    private const string RingHash = "ring_hash";
    private const string Maglev = "maglev";
    private const string LeastRequest = "least_request";

    /// <summary>
    /// How an instance is chosen: <c>round_robin</c> takes turns by weight, <c>random</c> ignores weights, and <c>least_request</c> prefers
    /// instances with few active requests. <c>ring_hash</c> and <c>maglev</c> send requests with the same hash to the same instance, and
    /// need <c>HashPolicies</c> for that.
    /// </summary>
    [Field(Default = "round_robin")] public string Policy { get; private set; } = "";

    /// <summary>
    /// The size of the hash ring. It is allowed only with the policy <c>ring_hash</c>. The built-in proxy has no ring, and ignores it.
    /// </summary>
    public RingHashSettings? RingHashConfig { get; private set; }

    /// <summary>Tunes the policy <c>least_request</c>, and is refused with any other.</summary>
    public LeastRequestSettings? LeastRequestConfig { get; private set; }

    /// <summary>
    /// The parts of a request that make up its hash, evaluated in order. They are allowed only with <c>ring_hash</c> and <c>maglev</c>. A
    /// request that has none of these parts, and every TCP connection, goes to a random instance.
    /// </summary>
    public IReadOnlyList<HashPolicy>? HashPolicies { get; private set; }

    /// <summary>True if equal requests go to the same instance.</summary>
    public bool IsHashBased => Policy is RingHash or Maglev;

    internal void Validate(EntryProblems problems)
    {
        problems.AddIf(Policy is not ("" or "random" or "round_robin" or LeastRequest or RingHash or Maglev), $"Bad LoadBalancer policy: {GoQuote.Quote(Policy)} is not supported");
        problems.AddIf(RingHashConfig is not null && Policy != RingHash,
            $"Bad LoadBalancer configuration. RingHashConfig specified for incompatible load balancing policy {GoQuote.Quote(Policy)}");
        problems.AddIf(LeastRequestConfig is not null && Policy != LeastRequest,
            $"Bad LoadBalancer configuration. LeastRequestConfig specified for incompatible load balancing policy {GoQuote.Quote(Policy)}");
        problems.AddIf(HashPolicies is not null && !IsHashBased, $"Bad LoadBalancer configuration: HashPolicies specified for non-hash-based Policy: {GoQuote.Quote(Policy)}");
        for (int i = 0; i < HashPolicies?.Count; i++)
            HashPolicies[i].Validate($"Bad LoadBalancer HashPolicy[{i}]: ", problems);
    }
}

/// <summary>Sizes of the hash ring.</summary>
public sealed partial class RingHashSettings : IDocument
{
    /// <summary>The fewest entries in the ring. A larger ring spreads requests more evenly, and needs more memory.</summary>
    /// <value>1024</value>
    public long MinimumRingSize { get; private set; }

    /// <summary>The most entries in the ring. gRPC clients without a proxy use at most 4096.</summary>
    /// <value>8388608</value>
    public long MaximumRingSize { get; private set; }
}

/// <summary>Settings for least_request.</summary>
public sealed partial class LeastRequestSettings : IDocument
{
    /// <summary>How many instances are drawn at random for each request. The one with the fewest active requests gets it.</summary>
    [Field(Default = "2")] public long ChoiceCount { get; private set; }
}

/// <summary>A part of a request that is hashed.</summary>
public sealed partial class HashPolicy : IDocument
{
    private const string Cookie = "cookie";

    /// <summary>
    /// What is hashed: a <c>header</c>, a <c>cookie</c> or a <c>query_parameter</c>. It requires <c>FieldValue</c>, and cannot be combined
    /// with <c>SourceIP</c>.
    /// </summary>
    public string Field { get; private set; } = "";

    /// <summary>The name of the header, cookie or query parameter. It requires <c>Field</c>.</summary>
    public string FieldValue { get; private set; } = "";

    /// <summary>
    /// Makes the proxy create the cookie if a request lacks it, provided that <c>TTL</c> or <c>Session</c> is set. It is allowed only if
    /// <c>Field</c> is <c>cookie</c>.
    /// </summary>
    public CookieSettings? CookieConfig { get; private set; }

    /// <summary>
    /// Hashes the client's IP address. This is useful at gateways only, because a sidecar's client is usually <c>127.0.0.1</c>. It cannot
    /// be combined with <c>Field</c> or <c>FieldValue</c>.
    /// </summary>
    [Field("SourceIP")] public bool SourceIp { get; private set; }

    /// <summary>Skips the later hash policies once a value has been found.</summary>
    public bool Terminal { get; private set; }

    internal void Validate(string prefix, EntryProblems problems)
    {
        problems.AddIf(Field is not ("" or "header" or Cookie or "query_parameter"), $"{prefix}{GoQuote.Quote(Field)} is not a supported field");
        problems.AddIf(SourceIp && Field.Length > 0, $"{prefix}A single hash policy cannot hash both a source address and a {GoQuote.Quote(Field)}");
        problems.AddIf(SourceIp && FieldValue.Length > 0, $"{prefix}A FieldValue cannot be specified when hashing SourceIP");
        problems.AddIf(Field.Length > 0 && FieldValue.Length == 0, $"{prefix}Field {GoQuote.Quote(Field)} was specified without a FieldValue");
        problems.AddIf(!SourceIp && FieldValue.Length > 0 && Field.Length == 0, $"{prefix}FieldValue requires a Field to apply to");
        problems.AddIf(CookieConfig is not null && Field != Cookie, $"{prefix}cookie_config provided for {GoQuote.Quote(Field)}");
        problems.AddIf(CookieConfig is { Session: true, TtlNs: not 0 }, $"{prefix}a session cookie cannot have an associated TTL");
    }
}

/// <summary>A cookie that a proxy sets.</summary>
public sealed partial class CookieSettings : IDocument
{
    /// <summary>Creates a session cookie, which lasts until the browser closes. It cannot be combined with <c>TTL</c>.</summary>
    public bool Session { get; private set; }

    /// <summary>How long the created cookie lasts, such as <c>"1h"</c>.</summary>
    /// <remarks>In nanoseconds; 0 if it was not given.</remarks>
    [Field("TTL")] public long TtlNs { get; private set; }

    /// <summary>The <c>Path</c> attribute of the created cookie, which limits the URLs that the browser sends it to.</summary>
    public string Path { get; private set; } = "";
}
