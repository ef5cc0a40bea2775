using Praetor.Core.Codec;

namespace Praetor.Core.Mesh.Entries;

/// <summary>How requests are divided among the instances of a service (mesh 4.5).</summary>
public sealed partial class LoadBalancer : IDocument
{
    private const string RingHash = "ring_hash";
    private const string Maglev = "maglev";
    private const string LeastRequest = "least_request";

    /// <summary>Empty, random, round_robin, least_request, ring_hash or maglev.</summary>
    [Field(Default = "round_robin")] public string Policy { get; private set; } = "";

    /// <summary>Settings for ring_hash. Optional.</summary>
    public RingHashSettings? RingHashConfig { get; private set; }

    /// <summary>Settings for least_request. Optional.</summary>
    public LeastRequestSettings? LeastRequestConfig { get; private set; }

    /// <summary>What is hashed, in order; null if nothing is.</summary>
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
    /// <summary>Minimum; 0 for the default.</summary>
    public long MinimumRingSize { get; private set; }

    /// <summary>Maximum; 0 for the default.</summary>
    public long MaximumRingSize { get; private set; }
}

/// <summary>Settings for least_request.</summary>
public sealed partial class LeastRequestSettings : IDocument
{
    /// <summary>Number of random instances of which the least busy is taken; 0 for the default.</summary>
    [Field(Default = "2")] public long ChoiceCount { get; private set; }
}

/// <summary>A part of a request that is hashed.</summary>
public sealed partial class HashPolicy : IDocument
{
    private const string Cookie = "cookie";

    /// <summary>header, cookie or query_parameter; empty with <see cref="SourceIp"/>.</summary>
    public string Field { get; private set; } = "";

    /// <summary>Name of the header, cookie or parameter.</summary>
    public string FieldValue { get; private set; } = "";

    /// <summary>A cookie that the proxy sets if there is none. Optional.</summary>
    public CookieSettings? CookieConfig { get; private set; }

    /// <summary>True for the address of the client.</summary>
    [Field("SourceIP")] public bool SourceIp { get; private set; }

    /// <summary>True if later policies do not count once this one has found something.</summary>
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
    /// <summary>True if it ends with the browser.</summary>
    public bool Session { get; private set; }

    /// <summary>Lifetime in nanoseconds; 0 if it was not given.</summary>
    [Field("TTL")] public long TtlNs { get; private set; }

    /// <summary>Path. Optional.</summary>
    public string Path { get; private set; } = "";
}
