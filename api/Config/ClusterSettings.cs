using System.Net;
using Praetor.Api.Integrations.CloudJoin;
using Praetor.Core.Gossip;

namespace Praetor.Api.Config;

/// <summary>Cluster formation and gossip (config 5.3).</summary>
public sealed class ClusterSettings(ConfigReader keys)
{
    [Setting("Members to join at the start: addresses, names, templates or [cloud queries](clouds.md).")]
    public IReadOnlyList<string> RetryJoin { get; } = Addresses(keys, "retry_join");
    /// <summary>Entries of retry_join that ask a cloud for addresses.</summary>
    public IReadOnlyList<CloudJoinLine> RetryJoinCloud { get; } = Clouds(keys, "retry_join");
    [Setting("Servers of other datacenters to join, in the forms of `retry_join`.")]
    public IReadOnlyList<string> RetryJoinWan { get; } = Addresses(keys, "retry_join_wan");
    /// <summary>Entries of retry_join_wan that ask a cloud for addresses.</summary>
    public IReadOnlyList<CloudJoinLine> RetryJoinWanCloud { get; } = Clouds(keys, "retry_join_wan");
    [Setting("Longest pause between attempts of `retry_join`.", Shown = "RetryJoinIntervalLAN")]
    public TimeSpan RetryInterval { get; } = keys.Duration("retry_interval", TimeSpan.FromSeconds(30));
    [Setting("Longest pause between attempts of `retry_join_wan`.", Shown = "RetryJoinIntervalWAN")]
    public TimeSpan RetryIntervalWan { get; } = keys.Duration("retry_interval_wan", TimeSpan.FromSeconds(30));
    [Setting("Attempts of `retry_join` before the agent exits; 0 means no limit.", Shown = "RetryJoinMaxAttemptsLAN")]
    public int RetryMax { get; } = keys.Integer("retry_max");
    [Setting("Attempts of `retry_join_wan` before the agent exits; 0 means no limit.", Shown = "RetryJoinMaxAttemptsWAN")]
    public int RetryMaxWan { get; } = keys.Integer("retry_max_wan");
    [Setting("Networks that members of the LAN pool may be in; empty means all.")]
    public IReadOnlyList<IPNetwork> AllowedLan { get; } = keys.Networks("serf_lan_allowed_cidrs");
    [Setting("Networks that members of the WAN pool may be in; empty means all.")]
    public IReadOnlyList<IPNetwork> AllowedWan { get; } = keys.Networks("serf_wan_allowed_cidrs");
    [Setting("Mesh gateways through which a secondary first reaches the primary datacenter.", Shown = "PrimaryGateways")]
    public IReadOnlyList<string> PrimaryGateways { get; } = Addresses(keys, "primary_gateways");
    /// <summary>Entries of primary_gateways that ask a cloud for addresses.</summary>
    public IReadOnlyList<CloudJoinLine> PrimaryGatewaysCloud { get; } = Clouds(keys, "primary_gateways");
    [Setting("Servers reach other datacenters through mesh gateways.")]
    public bool FederatesThroughGateways { get; } = keys.Flag("connect.enable_mesh_gateway_wan_federation");
    [Setting("Pause between attempts of `primary_gateways`.", Shown = "PrimaryGatewaysInterval")]
    public TimeSpan PrimaryGatewaysInterval { get; } = keys.Duration("primary_gateways_interval", TimeSpan.FromSeconds(30));
    [Setting("How long a failed member stays in the LAN pool.", Shown = "ReconnectTimeoutLAN")]
    public TimeSpan ReconnectTimeout { get; } = keys.Duration("reconnect_timeout", TimeSpan.FromHours(72));
    [Setting("How long a failed server stays in the WAN pool.", Shown = "ReconnectTimeoutWAN")]
    public TimeSpan ReconnectTimeoutWan { get; } = keys.Duration("reconnect_timeout_wan", TimeSpan.FromHours(72));
    [Setting("Above 0, how long others keep this client agent after it fails.", Shown = "AdvertiseReconnectTimeout")]
    public TimeSpan AdvertiseReconnectTimeout { get; } = keys.Duration("advertise_reconnect_timeout");
    [Setting("Joins the former members at a start, even after a leave.", Shown = "RejoinAfterLeave")]
    public bool RejoinAfterLeave { get; } = keys.Flag("rejoin_after_leave");
    [Setting("A server that was down longer does not start; at least 6h.", Shown = "ServerRejoinAgeMax")]
    public TimeSpan ServerRejoinAgeMax { get; } = keys.DurationAtLeast("server_rejoin_age_max", TimeSpan.FromHours(168), TimeSpan.FromHours(6));
    [Setting("Keeps changes of the gossip keyring only in memory.", Shown = "DisableKeyringFile")]
    public bool DisableKeyringFile { get; } = keys.Flag("disable_keyring_file");
    /// <summary>The LAN pool.</summary>
    public GossipSettings Lan { get; } = new(keys, "gossip_lan", GossipProfile.Lan);
    /// <summary>The WAN pool.</summary>
    public GossipSettings Wan { get; } = new(keys, "gossip_wan", GossipProfile.Wan);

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

/// <summary>How one gossip pool sends and probes.</summary>
public sealed class GossipSettings(ConfigReader keys, string pool, GossipProfile unset)
{
    [Setting("Members that get each round of gossip.")]
    public int GossipNodes { get; } = keys.Integer($"{pool}.gossip_nodes", unset.GossipNodes);
    [Setting("Time between two rounds of gossip.")]
    public TimeSpan GossipInterval { get; } = keys.Duration($"{pool}.gossip_interval", TimeSpan.FromMilliseconds(unset.GossipIntervalMs));
    [Setting("Time between two probes of a member.")]
    public TimeSpan ProbeInterval { get; } = keys.Duration($"{pool}.probe_interval", TimeSpan.FromMilliseconds(unset.ProbeIntervalMs));
    [Setting("How long a probe waits for its answer.")]
    public TimeSpan ProbeTimeout { get; } = keys.Duration($"{pool}.probe_timeout", TimeSpan.FromMilliseconds(unset.ProbeTimeoutMs));
    [Setting("Scales the time that a suspected member has to answer before it counts as failed.")]
    public int SuspicionMult { get; } = keys.Integer($"{pool}.suspicion_mult", unset.SuspicionMult);
    [Setting("Scales how often a message is repeated.")]
    public int RetransmitMult { get; } = keys.Integer($"{pool}.retransmit_mult", unset.RetransmitMult);
}
