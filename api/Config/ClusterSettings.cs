using System.Net;
using Praetor.Api.Integrations.CloudJoin;

namespace Praetor.Api.Config;

/// <summary>Cluster formation and gossip (config 5.3).</summary>
public sealed class ClusterSettings(ConfigReader keys)
{
    public IReadOnlyList<string> RetryJoin { get; } = Addresses(keys, "retry_join");
    /// <summary>Entries of retry_join that ask a cloud for addresses.</summary>
    public IReadOnlyList<CloudJoinLine> RetryJoinCloud { get; } = Clouds(keys, "retry_join");
    public IReadOnlyList<string> RetryJoinWan { get; } = Addresses(keys, "retry_join_wan");
    /// <summary>Entries of retry_join_wan that ask a cloud for addresses.</summary>
    public IReadOnlyList<CloudJoinLine> RetryJoinWanCloud { get; } = Clouds(keys, "retry_join_wan");
    public TimeSpan RetryInterval { get; } = keys.Duration("retry_interval", TimeSpan.FromSeconds(30));
    public TimeSpan RetryIntervalWan { get; } = keys.Duration("retry_interval_wan", TimeSpan.FromSeconds(30));
    /// <summary>0 means no limit.</summary>
    public int RetryMax { get; } = keys.Integer("retry_max");
    /// <summary>0 means no limit.</summary>
    public int RetryMaxWan { get; } = keys.Integer("retry_max_wan");
    public IReadOnlyList<IPNetwork> AllowedLan { get; } = keys.Networks("serf_lan_allowed_cidrs");
    public IReadOnlyList<IPNetwork> AllowedWan { get; } = keys.Networks("serf_wan_allowed_cidrs");
    public IReadOnlyList<string> PrimaryGateways { get; } = Addresses(keys, "primary_gateways");
    /// <summary>Entries of primary_gateways that ask a cloud for addresses.</summary>
    public IReadOnlyList<CloudJoinLine> PrimaryGatewaysCloud { get; } = Clouds(keys, "primary_gateways");
    /// <summary>True if other datacenters are reached through mesh gateways.</summary>
    public bool FederatesThroughGateways { get; } = keys.Flag("connect.enable_mesh_gateway_wan_federation");
    public TimeSpan PrimaryGatewaysInterval { get; } = keys.Duration("primary_gateways_interval", TimeSpan.FromSeconds(30));
    public TimeSpan ReconnectTimeout { get; } = keys.Duration("reconnect_timeout", TimeSpan.FromHours(72));
    public TimeSpan ReconnectTimeoutWan { get; } = keys.Duration("reconnect_timeout_wan", TimeSpan.FromHours(72));
    /// <summary>Zero means not advertised.</summary>
    public TimeSpan AdvertiseReconnectTimeout { get; } = keys.Duration("advertise_reconnect_timeout");
    public bool RejoinAfterLeave { get; } = keys.Flag("rejoin_after_leave");
    public TimeSpan ServerRejoinAgeMax { get; } = keys.DurationAtLeast("server_rejoin_age_max", TimeSpan.FromHours(168), TimeSpan.FromHours(6));
    public bool DisableKeyringFile { get; } = keys.Flag("disable_keyring_file");
    /// <summary>The LAN pool.</summary>
    public GossipSettings Lan { get; } = new(keys, "gossip_lan", gossipMs: 200, probeMs: 1000, probeTimeoutMs: 500, suspicionMult: 4);
    /// <summary>The WAN pool.</summary>
    public GossipSettings Wan { get; } = new(keys, "gossip_wan", gossipMs: 500, probeMs: 5000, probeTimeoutMs: 3000, suspicionMult: 6);

    internal static IReadOnlyList<string> Addresses(ConfigReader keys, string path) =>
        [.. keys.List(path).Where(static entry => !CloudJoinLine.Is(entry)).SelectMany(entry => keys.Expand(path, entry))];

    internal static List<CloudJoinLine> Clouds(ConfigReader keys, string path)
    {
        var lines = new List<CloudJoinLine>();
        foreach (var entry in keys.List(path).Where(CloudJoinLine.Is))
        {
            if (CloudJoinLine.TryParse(entry, out var line, out var error))
                lines.Add(line);
            else
                keys.Warnings.Ignore($"{path}: an entry is ignored: {error}");
            if (line?.Warning() is { } warning)
                keys.Warnings.Ignore($"{path}: {warning}");
            if (line?.MissingKeys() is { } missing)
                keys.Warnings.Ignore($"{path}: {missing}");
        }

        return lines;
    }
}

/// <summary>How one gossip pool sends and probes. The numbers are defaults.</summary>
public sealed class GossipSettings(ConfigReader keys, string pool, int gossipMs, int probeMs, int probeTimeoutMs, int suspicionMult)
{
    public int GossipNodes { get; } = keys.Integer($"{pool}.gossip_nodes", 3);
    public TimeSpan GossipInterval { get; } = keys.Duration($"{pool}.gossip_interval", TimeSpan.FromMilliseconds(gossipMs));
    public TimeSpan ProbeInterval { get; } = keys.Duration($"{pool}.probe_interval", TimeSpan.FromMilliseconds(probeMs));
    public TimeSpan ProbeTimeout { get; } = keys.Duration($"{pool}.probe_timeout", TimeSpan.FromMilliseconds(probeTimeoutMs));
    public int SuspicionMult { get; } = keys.Integer($"{pool}.suspicion_mult", suspicionMult);
    public int RetransmitMult { get; } = keys.Integer($"{pool}.retransmit_mult", 4);
}
