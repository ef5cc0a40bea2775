using Praetor.Core.Codec;

namespace Praetor.Api.Config;

/// <summary>DNS (config 5.7).</summary>
public sealed class DnsSettings(ConfigReader keys)
{
    public string Domain { get; } = keys.Text("domain", "consul.");
    public string AltDomain { get; } = keys.Text("alt_domain");
    /// <summary>Those of the two domains that are set, without outer dots.</summary>
    public IReadOnlyList<string> Domains => [.. new[] { Domain, AltDomain }.Select(static domain => domain.Trim('.')).Where(static domain => domain.Length > 0)];
    public bool AllowStale { get; } = keys.Flag("dns_config.allow_stale", true);
    public TimeSpan MaxStale { get; } = keys.Duration("dns_config.max_stale", TimeSpan.FromHours(87600));
    /// <summary>0 switches answers from the last known state off.</summary>
    public TimeSpan LastKnownMaxAge { get; } = keys.Duration("dns_config.last_known.max_age", TimeSpan.FromHours(24));
    public TimeSpan LastKnownTtl { get; } = keys.Duration("dns_config.last_known.ttl", TimeSpan.FromSeconds(5));
    public TimeSpan NodeTtl { get; } = keys.Duration("dns_config.node_ttl");
    /// <summary>TTL by name, "*" or "prefix*".</summary>
    public IReadOnlyDictionary<string, TimeSpan> ServiceTtl { get; } = keys.Map("dns_config.service_ttl")
        .ToDictionary(static ttl => ttl.Key, ttl => keys.ParseDuration($"dns_config.service_ttl[{GoQuote.Quote(ttl.Key)}]", ttl.Value), StringComparer.Ordinal);
    public bool EnableTruncate { get; } = keys.Flag("dns_config.enable_truncate");
    public bool OnlyPassing { get; } = keys.Flag("dns_config.only_passing");
    public bool DisableCompression { get; } = keys.Flag("dns_config.disable_compression");
    public bool UseCache { get; } = keys.Flag("dns_config.use_cache");
    public TimeSpan CacheMaxAge { get; } = keys.Duration("dns_config.cache_max_age");
    /// <summary>0 means no limit.</summary>
    public int ARecordLimit { get; } = keys.Integer("dns_config.a_record_limit");
    public int UdpAnswerLimit { get; } = keys.Integer("dns_config.udp_answer_limit", 3);
    /// <summary>sequential or random.</summary>
    public string RecursorStrategy { get; } = keys.Text("dns_config.recursor_strategy", "sequential");
    public TimeSpan RecursorTimeout { get; } = keys.Duration("dns_config.recursor_timeout", TimeSpan.FromSeconds(2));
    public bool NodeMetaTxt { get; } = keys.Flag("dns_config.enable_additional_node_meta_txt", true);
    public int FailoverNearest { get; } = keys.Integer("dns_config.failover.nearest_n");
    public IReadOnlyList<string> FailoverDatacenters { get; } = [.. keys.List("dns_config.failover.datacenters").Select(static name => name.ToLowerInvariant())];
    /// <summary>Numbers of the SOA record.</summary>
    public SoaSettings Soa { get; } = new(Seconds(keys, "refresh", 3600), Seconds(keys, "retry", 600), Seconds(keys, "expire", 86400), Seconds(keys, "min_ttl", 0));

    private static uint Seconds(ConfigReader keys, string key, uint unset) => (uint)Math.Clamp(keys.Long($"dns_config.soa.{key}", unset), 0, uint.MaxValue);
}

/// <summary>Numbers of the SOA record, in seconds.</summary>
public readonly record struct SoaSettings(uint Refresh, uint Retry, uint Expire, uint MinTtl);
