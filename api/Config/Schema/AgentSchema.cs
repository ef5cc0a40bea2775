using Praetor.Core.State.Limits;
using static Praetor.Api.Config.Schema.ConfigKeys;

namespace Praetor.Api.Config.Schema;

/// <summary>Every key of the configuration: those that properties declare, and here those without one (config 5, 6).</summary>
internal static partial class AgentSchema
{
    private static ConfigBlock? s_root;

    /// <summary>The top level; built when the first source is read.</summary>
    public static ConfigBlock Root => s_root ??= new ConfigBlock(Declared(), Repeated(), Registrations(), Deprecated(), WithoutEffect());

    /// <summary>The fields of blocks that may be repeated, and the limits that the state declares.</summary>
    private static IEnumerable<ConfigField> Repeated() =>
    [
        .. Block("acl", Blocks("initial_tokens", new ConfigBlock(Strings("name", "secret", "rules"), Bools("management")))),
        .. Block("audit", BlockMap("sink", new ConfigBlock(
            Strings("type", "format", "path", "delivery_guarantee", "mode", "rotate_duration"), Ints("rotate_bytes", "rotate_max_files")))),
        .. Blocks("kv_replication", new ConfigBlock(Strings("prefix", "source_datacenter", "destination_prefix"))),
        .. Block("limits", Block("state", Uints([.. StateLimit.All.Select(static limit => limit.Name)]))),
        .. Block("ui_config", Block("metrics_proxy", Blocks("add_headers", new ConfigBlock(Strings("name", "value"))))),
    ];

    /// <summary>Old names; <see cref="DeprecatedKeys"/> moves their values.</summary>
    private static IEnumerable<ConfigField> Deprecated() =>
    [
        .. Strings("acl_agent_master_token", "acl_master_token", "acl_agent_token", "acl_token", "acl_replication_token", "acl_datacenter",
            "acl_default_policy", "acl_down_policy", "acl_ttl", "ca_file", "ca_path", "cert_file", "key_file", "tls_cipher_suites",
            "tls_min_version", "ui_dir", "ui_content_path"),
        .. Bools("enable_acl_replication", "acl_enable_key_list_policy", "verify_incoming", "verify_outgoing", "verify_incoming_rpc",
            "verify_server_hostname", "verify_incoming_https", "tls_prefer_server_cipher_suites", "ui"),
        .. Block("acl", Block("tokens", Strings("master", "agent_master"))),
        .. Lists("start_join", "start_join_wan"),
        .. Block("raft_boltdb", new ConfigBlock(Bools("NoFreelistSync")).WithAliases("no_freelist_sync=NoFreelistSync")),
    ];

    /// <summary>Keys that are accepted and checked by type, but not used.</summary>
    private static IEnumerable<ConfigField> WithoutEffect() =>
    [
        .. Bools("read_replica", "non_voting_server"),
        .. Strings("segment", "partition", "license_path", "ae_interval", "check_deregister_interval_min", "check_reap_interval",
            "sync_coordinate_interval_min", "revision", "version", "version_prerelease", "version_metadata", "build_date",
            "license_poll_base_time", "license_poll_max_time", "license_update_base_time", "license_update_max_time"),
        .. Floats("sync_coordinate_rate_target"),
        .. Ints("segment_limit", "segment_name_limit"),
        .. Blocks("segments", new ConfigBlock(Strings("name", "bind", "advertise"), Ints("port"), Bools("rpc_listener"))),
        .. Opaque("consul"),
        .. Bools("disable_update_check", "disable_anonymous_signature", "enable_central_service_config", "use_streaming_backend"),
        .. Ints("protocol", "raft_protocol"),
        .. Strings("federation_state_anti_entropy_sync_interval"),
        .. Block("acl", Bools("msp_disable_bootstrap"),
            Block("tokens", Blocks("managed_service_provider", new ConfigBlock(Strings("accessor_id", "secret_id"))))),
        .. Block("audit", Bools("rpc_enabled")),
        .. Block("auto_config", Block("authorization", Block("static", Bools("allow_reuse")))),
        .. Block("autopilot", Bools("disable_upgrade_migration"), Strings("redundancy_zone_tag", "upgrade_version_tag")),
        .. Block("cache", Floats("entry_fetch_rate"), Ints("entry_fetch_max_burst")),
        .. Block("cloud", Strings("resource_id", "client_id", "client_secret", "hostname", "auth_url", "scada_address",
            "management_token", "node_id", "node_name")),
        .. Block("connect", Bools("enable_serverless_plugin")),
        .. Block("dns_config", Bools("prefer_namespace")),
        .. Block("feature_gates", Maps("bootstrap")),
        .. Block("limits", Ints("rpc_max_header_bytes")),
        .. Block("peering", Bools("test_allow_peer_registrations")),
        .. Block("ports", Ints("proxy_min_port", "proxy_max_port")),
        .. Block("raft_logstore", Strings("backend"), Bools("disable_log_cache"), Block("boltdb", Bools("no_freelist_sync")),
            Block("verification", Bools("enabled"), Strings("interval")), Block("wal", Ints("segment_size_mb"))),
        .. Block("reporting", Block("license", Bools("enabled")), Strings("snapshot_retention_time")),
        .. Block("rpc", Bools("enable_streaming")),
        .. Block("telemetry", Bools("disable_per_tenancy_usage_metrics"), Block("certificate", Strings("cache_duration")), Strings(
            "circonus_api_token", "circonus_api_app", "circonus_api_url", "circonus_submission_interval", "circonus_submission_url",
            "circonus_check_id", "circonus_check_force_metric_activation", "circonus_check_instance_id", "circonus_check_search_tag",
            "circonus_check_display_name", "circonus_check_tags", "circonus_broker_id", "circonus_broker_select_tag")),
    ];
}
