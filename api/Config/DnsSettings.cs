using Praetor.Api.Config.Schema;
using Praetor.Api.Dns;
using Praetor.Core.Codec;

namespace Praetor.Api.Config;

/// <summary>DNS (config 5.7).</summary>
public sealed class DnsSettings(ConfigReader keys)
{
    private static readonly DnsOptions s_unset = new();

    [Setting("The DNS domain that the agent answers for.", Shown = "DNSDomain")]
    public string Domain { get; } = keys.Text("domain", "consul.");
    [Setting("A second domain that the agent answers for.", Shown = "DNSAltDomain")]
    public string AltDomain { get; } = keys.Text("alt_domain");
    /// <summary>Those of the two domains that are set, without outer dots.</summary>
    public IReadOnlyList<string> Domains => [.. new[] { Domain, AltDomain }.Select(static domain => domain.Trim('.')).Where(static domain => domain.Length > 0)];
    [Setting("Any server may answer, not only the leader.", Reloads = true, Shown = "DNSAllowStale")]
    public bool AllowStale { get; } = keys.Flag("dns_config.allow_stale", s_unset.AllowStale);
    [Setting("A server with an older state asks the leader.", Reloads = true, Shown = "DNSMaxStale")]
    public TimeSpan MaxStale { get; } = keys.Duration("dns_config.max_stale", s_unset.MaxStale);
    [Setting("How long the last known state answers while no leader or server does; 0 means never.", Reloads = true)]
    public TimeSpan LastKnownMaxAge { get; } = keys.Duration("dns_config.last_known.max_age", s_unset.LastKnownMaxAge);
    [Setting("TTL of answers from the last known state.", Reloads = true)]
    public TimeSpan LastKnownTtl { get; } = keys.Duration("dns_config.last_known.ttl", s_unset.LastKnownTtl);
    [Setting("TTL of answers about nodes.", Reloads = true, Shown = "DNSNodeTTL")]
    public TimeSpan NodeTtl { get; } = keys.Duration("dns_config.node_ttl");
    [Setting("TTL of answers about services, by name, `prefix*` or `*`.", Reloads = true)]
    public IReadOnlyDictionary<string, TimeSpan> ServiceTtl { get; } = keys.Map("dns_config.service_ttl")
        .ToDictionary(static ttl => ttl.Key, ttl => keys.ParseDuration($"dns_config.service_ttl[{GoQuote.Quote(ttl.Key)}]", ttl.Value), StringComparer.Ordinal);
    [Setting("Marks a shortened UDP answer, so that clients ask again by TCP.", Reloads = true, Shown = "DNSEnableTruncate")]
    public bool EnableTruncate { get; } = keys.Flag("dns_config.enable_truncate");
    [Setting("Leaves out instances with a warning, too.", Reloads = true, Shown = "DNSOnlyPassing")]
    public bool OnlyPassing { get; } = keys.Flag("dns_config.only_passing");
    [Setting("Writes names without compression.", Reloads = true, Shown = "DNSDisableCompression")]
    public bool DisableCompression { get; } = keys.Flag("dns_config.disable_compression");
    [Setting("No effect: answers come from the state and its views.", Reloads = true, Shown = "DNSUseCache")]
    public bool UseCache { get; } = keys.Flag("dns_config.use_cache");
    [Setting("No effect: answers come from the state and its views.", Reloads = true, Shown = "DNSCacheMaxAge")]
    public TimeSpan CacheMaxAge { get; } = keys.Duration("dns_config.cache_max_age");
    [Setting("Most addresses in an answer about a service; 0 means no limit.", Reloads = true, Shown = "DNSARecordLimit")]
    public int ARecordLimit { get; } = keys.Integer("dns_config.a_record_limit");
    [Setting("Most records in a UDP answer without EDNS.", Reloads = true, Shown = "DNSUDPAnswerLimit")]
    public int UdpAnswerLimit { get; } = keys.Integer("dns_config.udp_answer_limit", s_unset.UdpAnswerLimit);
    [Setting("Order of asking `recursors`: `sequential` or `random`.", Reloads = true, Shown = "DNSRecursorStrategy")]
    public string RecursorStrategy { get; } = keys.Text("dns_config.recursor_strategy", s_unset.RecursorStrategy);
    [Setting("How long to wait for one recursor.", Reloads = true, Shown = "DNSRecursorTimeout")]
    public TimeSpan RecursorTimeout { get; } = keys.Duration("dns_config.recursor_timeout", s_unset.RecursorTimeout);
    [Setting("Adds the node's metadata to answers, as TXT records.", Reloads = true, Shown = "DNSNodeMetaTXT")]
    public bool NodeMetaTxt { get; } = keys.Flag("dns_config.enable_additional_node_meta_txt", s_unset.EnableAdditionalNodeMetaTxt);
    [Setting("How many of the nearest datacenters are asked for a service without a healthy instance.", Type = ConfigType.Uint,
        Reloads = true)]
    public int FailoverNearest { get; } = keys.Integer("dns_config.failover.nearest_n");
    [Setting("Datacenters that are asked after the nearest ones, in this order.", Reloads = true)]
    public IReadOnlyList<string> FailoverDatacenters { get; } = [.. keys.List("dns_config.failover.datacenters").Select(static name => name.ToLowerInvariant())];
    [Setting("dns_config.soa.refresh", "Refresh interval of the SOA record, in seconds.", Part = "Refresh", Reloads = true)]
    [Setting("dns_config.soa.retry", "Retry interval of the SOA record, in seconds.", Part = "Retry", Reloads = true)]
    [Setting("dns_config.soa.expire", "Expiry of the SOA record, in seconds.", Part = "Expire", Reloads = true)]
    [Setting("dns_config.soa.min_ttl", "TTL of negative answers, in seconds.", Part = "MinTtl", Reloads = true)]
    public SoaSettings Soa { get; } = new(Seconds(keys, "refresh", s_unset.Soa.RefreshS), Seconds(keys, "retry", s_unset.Soa.RetryS),
        Seconds(keys, "expire", s_unset.Soa.ExpireS), Seconds(keys, "min_ttl", s_unset.Soa.MinTtlS));

    private static uint Seconds(ConfigReader keys, string key, uint unset) => (uint)Math.Clamp(keys.Long($"dns_config.soa.{key}", unset), 0, uint.MaxValue);
}

/// <summary>Numbers of the SOA record, in seconds.</summary>
public readonly record struct SoaSettings(uint Refresh, uint Retry, uint Expire, uint MinTtl);
