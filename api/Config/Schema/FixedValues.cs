namespace Praetor.Api.Config.Schema;

/// <summary>For keys without effect: the values that ask for what the agent does anyway, and so are worth no report. Pure.</summary>
internal static class FixedValues
{
    /// <summary>Any other key asks for nothing when it is false or empty.</summary>
    private static readonly Dictionary<string, string> s_values = new(StringComparer.Ordinal)
    {
        ["auto_config.authorization.static.allow_reuse"] = "true",
        ["autopilot.disable_upgrade_migration"] = "true",
        ["disable_anonymous_signature"] = "true",
        ["disable_update_check"] = "true",
        ["enable_central_service_config"] = "true",
        ["partition"] = "default",
        ["protocol"] = "2",
        ["raft_logstore.backend"] = "wal",
        ["raft_logstore.verification.enabled"] = "true",
        ["raft_protocol"] = "3",
        ["rpc.enable_streaming"] = "true",
        ["telemetry.disable_per_tenancy_usage_metrics"] = "true",
        ["use_streaming_backend"] = "true",
    };

    /// <summary>True if a source sets a key, or one in its block, to a value that asks for something else.</summary>
    public static bool AsksForMore(ConfigValue source, string key) => source.FindPath(key) is { } value && Differs(key, value);

    private static bool Differs(string key, ConfigValue value) => value.Kind switch
    {
        ConfigKind.Object => value.Members.Any(member => Differs($"{key}.{member.Key}", member.Value)),
        ConfigKind.List => value.Items.Count > 0,
        ConfigKind.Null => false,
        _ => value.ToString() is { Length: > 0 } text && text != s_values.GetValueOrDefault(key, "false"),
    };
}
