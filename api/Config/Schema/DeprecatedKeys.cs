namespace Praetor.Api.Config.Schema;

/// <summary>Moves the values of old keys to their new places, one source at a time (config 6). Pure but for the warnings.</summary>
internal static class DeprecatedKeys
{
    /// <summary>All old keys with their replacements.</summary>
    public static readonly (string Old, string New)[] All =
    [
        ("acl_agent_master_token", "acl.tokens.agent_recovery"),
        ("acl.tokens.agent_master", "acl.tokens.agent_recovery"),
        ("acl_master_token", "acl.tokens.initial_management"),
        ("acl.tokens.master", "acl.tokens.initial_management"),
        ("acl_agent_token", "acl.tokens.agent"),
        ("acl_token", "acl.tokens.default"),
        ("acl_replication_token", "acl.tokens.replication"),
        ("enable_acl_replication", "acl.enable_token_replication"),
        ("acl_datacenter", "primary_datacenter"),
        ("acl_default_policy", "acl.default_policy"),
        ("acl_down_policy", "acl.down_policy"),
        ("acl_ttl", "acl.token_ttl"),
        ("acl_enable_key_list_policy", "acl.enable_key_list_policy"),
        ("ca_file", "tls.defaults.ca_file"),
        ("ca_path", "tls.defaults.ca_path"),
        ("cert_file", "tls.defaults.cert_file"),
        ("key_file", "tls.defaults.key_file"),
        ("tls_cipher_suites", "tls.defaults.tls_cipher_suites"),
        ("tls_min_version", "tls.defaults.tls_min_version"),
        ("verify_incoming", "tls.defaults.verify_incoming"),
        ("verify_outgoing", "tls.defaults.verify_outgoing"),
        ("verify_incoming_rpc", "tls.internal_rpc.verify_incoming"),
        ("verify_server_hostname", "tls.internal_rpc.verify_server_hostname"),
        ("verify_incoming_https", "tls.https.verify_incoming"),
        ("raft_boltdb.NoFreelistSync", "raft_logstore.boltdb.no_freelist_sync"),
        ("ui", "ui_config.enabled"),
        ("ui_dir", "ui_config.dir"),
        ("ui_content_path", "ui_config.content_path"),
        ("start_join", "retry_join"),
        ("start_join_wan", "retry_join_wan"),
    ];

    private static readonly string[] s_enterprise =
    [
        "segment", "segments", "partition", "autopilot.redundancy_zone_tag", "autopilot.upgrade_version_tag", "autopilot.disable_upgrade_migration",
        "dns_config.prefer_namespace", "acl.msp_disable_bootstrap", "acl.tokens.managed_service_provider", "license_path",
        "reporting.license.enabled", "reporting.snapshot_retention_time", "audit.rpc_enabled",
    ];

    private static readonly (string Key, string Reason)[] s_withoutEffect =
    [
        ("feature_gates.bootstrap", "all feature gates are off in this version"),
        ("federation_state_anti_entropy_sync_interval", "the servers choose this pace themselves"),
        ("limits.rpc_max_header_bytes", "calls between agents have fixed limits of their own"),
        ("telemetry.certificate.cache_duration", "the time left is computed whenever it is read"),
    ];

    /// <summary>Moves what is old in one canonical source.</summary>
    public static void Apply(ConfigValue source, ConfigWarnings warnings)
    {
        foreach (var (old, replacement) in All)
        {
            if (source.FindPath(old) is not { } value)
                continue;
            warnings.Advise($"The '{old}' field is deprecated. Use the '{replacement}' field instead.");
            Remove(source, old);
            ApplySideEffects(source, old, ref value, warnings);
            // Lists are appended. Their keys are all at the top level.
            if (value.Kind == ConfigKind.List)
                source.Set(replacement, ConfigValue.OfList([.. source.Find(replacement)?.Items ?? [], .. value.Items]));
            else
                SetIfMissing(source, replacement, value);
        }

        WarnOfIgnored(source, warnings);
    }

    private static void ApplySideEffects(ConfigValue source, string old, ref ConfigValue value, ConfigWarnings warnings)
    {
        switch (old)
        {
            case "acl_replication_token":
                SetIfMissing(source, "acl.enable_token_replication", ConfigValue.Of(true));
                break;
            case "acl_datacenter":
                SetIfMissing(source, "acl.enabled", ConfigValue.Of(true));
                break;
            case "verify_incoming":
                // The old key never spoke for gRPC.
                SetIfMissing(source, "tls.grpc.verify_incoming", ConfigValue.Of(false));
                break;
            case "tls_min_version" when value.AsString is ['t', 'l', 's', '1', var minor] version:
                var spelled = $"TLSv1_{minor}";
                warnings.Advise($"'tls_min_version' value '{version}' is deprecated, please specify '{spelled}' instead");
                value = ConfigValue.Of(spelled);
                break;
        }
    }

    private static void WarnOfIgnored(ConfigValue source, ConfigWarnings warnings)
    {
        if (source.Find("tls_prefer_server_cipher_suites") is not null)
            warnings.NoEffect("tls_prefer_server_cipher_suites",
                "The 'tls_prefer_server_cipher_suites' field is deprecated and will be ignored.");
        if (FixedValues.AsksForMore(source, "read_replica") || FixedValues.AsksForMore(source, "non_voting_server"))
            warnings.NoEffect(FixedValues.AsksForMore(source, "read_replica") ? "read_replica" : "non_voting_server",
                "\"read_replica (or the deprecated non_voting_server)\" is a Consul Enterprise configuration and will have no effect");
        foreach (var key in s_enterprise)
        {
            if (FixedValues.AsksForMore(source, key))
                warnings.NoEffect(key, $"\"{key}\" is a Consul Enterprise configuration and will have no effect");
        }

        foreach (var (key, reason) in s_withoutEffect)
        {
            if (FixedValues.AsksForMore(source, key))
                warnings.NoEffect(key, $"{key} has no effect: {reason}");
        }
    }

    private static void SetIfMissing(ConfigValue source, string path, ConfigValue value)
    {
        if (source.FindPath(path) is null)
            source.SetPath(path, value);
    }

    private static void Remove(ConfigValue source, string path)
    {
        var dot = path.LastIndexOf('.');
        if (dot < 0)
            source.Remove(path);
        else
            source.FindPath(path[..dot])?.Remove(path[(dot + 1)..]);
    }
}
