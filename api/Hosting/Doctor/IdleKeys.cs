using Praetor.Api.Config;
using Praetor.Api.Config.Schema;

namespace Praetor.Api.Hosting.Doctor;

/// <summary>
/// Keys that have no effect and do no harm, so that they get no warning: Consul's files have them, or files that servers and client
/// agents share. The doctor lists them as notes, unless they ask for what the agent does anyway. Pure.
/// </summary>
internal static class IdleKeys
{
    private const string Circonus = "telemetry.circonus_";

    /// <summary>A block stands for all its keys. OnServer limits a kind to servers or to client agents.</summary>
    private static readonly (string Reason, bool? OnServer, string[] Keys)[] s_kinds =
    [
        ("this version lacks the feature", null,
        [
            "cloud", "enable_central_service_config", "enable_debug", "experiments", "connect.enable_serverless_plugin",
            "peering.test_allow_peer_registrations", "auto_config.authorization.static.allow_reuse", "tls.https.verify_outgoing",
            "telemetry.disable_per_tenancy_usage_metrics", "ports.proxy_min_port", "ports.proxy_max_port",
            .. AgentSchema.Root.Find("telemetry")!.Block!.Fields.Select(static field => $"telemetry.{field.Name}")
                .Where(static key => key.StartsWith(Circonus, StringComparison.Ordinal)),
        ]),
        ("nothing is ever sent to a vendor", null, ["disable_update_check", "disable_anonymous_signature"]),
        ("answers come from the state and its views", null,
            ["cache", "dns_config.use_cache", "dns_config.cache_max_age", "use_streaming_backend", "rpc.enable_streaming"]),
        ("the built-in value always applies", null,
        [
            "protocol", "raft_protocol", "raft_logstore", "ae_interval", "check_deregister_interval_min", "check_reap_interval", "consul",
            "sync_coordinate_interval_min", "sync_coordinate_rate_target", "segment_limit", "segment_name_limit", "revision", "version",
            "version_prerelease", "version_metadata", "build_date",
        ]),
        ("no license is needed", null,
            ["license_poll_base_time", "license_poll_max_time", "license_update_base_time", "license_update_max_time"]),
        ("only servers use the setting", false,
        [
            "acl.initial_tokens", "acl.tokens.initial_management", "autopilot", "connect.ca_config", "connect.ca_provider",
            "connect.vault_paths", "connect.virtual_ip_cidr_v4", "connect.virtual_ip_cidr_v6", "history", "kv_replication",
            "limits.request_limits", "limits.state", "peering.critical_after", "performance.enable_xds_load_balancing",
            "performance.leave_drain_time", "performance.raft_multiplier", "raft_prevote_disabled", "raft_snapshot_interval",
            "raft_snapshot_threshold", "raft_trailing_logs", "server_rejoin_age_max", "gossip_wan", "primary_gateways_interval",
            "reconnect_timeout_wan", "retry_interval_wan", "retry_join_wan", "retry_max_wan", "serf_wan", "serf_wan_allowed_cidrs",
            "acl.enable_token_replication", "acl.tokens.replication", "config_entries", "limits.rpc_max_conns_per_client",
            "session_ttl_min", "connect.reveal_ca_secrets",
        ]),
        ("only client agents use the setting", true, ["limits.rpc_rate", "limits.rpc_max_burst"]),
    ];

    /// <summary>Returns a sentence for each kind of which the configuration has keys. It shows no values.</summary>
    public static IEnumerable<string> Notes(AgentConfig config)
    {
        foreach ((string reason, bool? onServer, string[] keys) in s_kinds)
        {
            string[] set = Array.FindAll(keys, key =>
                (onServer is null ? FixedValues.AsksForMore(config.Keys.Root, key) : config.Keys.IsSet(key))
                && !config.Keys.Warnings.Exists(each => each.Voids(key)));
            if (set.Length > 0 && onServer != !config.Server)
                yield return $"No effect, because {reason}: {string.Join(", ", set)}";
        }

        RegistrationSettings given = config.Registrations;
        if (given.Checks.Concat(given.Services.SelectMany(static each => each.Checks.Concat(each.Sidecar?.Checks ?? [])))
            .Any(static check => check.Shell.Length > 0))
            yield return "No effect, because checks run their args directly: shell";
    }
}
