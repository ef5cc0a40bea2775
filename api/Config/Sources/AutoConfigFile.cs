using Praetor.Api.Config.Schema;

namespace Praetor.Api.Config.Sources;

/// <summary>auto-config.json as a source of settings, and the keys that servers may set in it (config 1, datacenters 7).</summary>
internal static class AutoConfigFile
{
    /// <summary>The member of the file that has the settings.</summary>
    public const string Settings = "Config";

    private static readonly string[] s_tlsKeys = ["tls_min_version", "tls_cipher_suites"];

    /// <summary>Both sides apply this list: a server must not reveal its tokens, nor make client agents run scripts.</summary>
    private static readonly string[] s_keys =
    [
        "datacenter", "primary_datacenter", "node_name", "encrypt", "encrypt_verify_incoming", "encrypt_verify_outgoing", "retry_join",
        "tls.internal_rpc.tls_min_version", "tls.internal_rpc.tls_cipher_suites",
        "acl.enabled", "acl.default_policy", "acl.down_policy", "acl.token_ttl", "acl.policy_ttl", "acl.role_ttl", "acl.enable_key_list_policy", "acl.enable_token_persistence",
    ];

    /// <summary>Path of the file.</summary>
    public static string PathIn(string dataDirectory) => Path.Join(dataDirectory, "auto-config.json");

    /// <summary>Reads the file; null if it is missing, unreadable or no JSON.</summary>
    public static ConfigValue? Read(string dataDirectory) =>
        GoFile.TryReadText(PathIn(dataDirectory), out var text) is null && JsonConfigText.Parse(text, out var saved) is null ? saved : null;

    /// <summary>Returns the saved settings for an agent with this local configuration; null if there are none.</summary>
    public static ConfigSource? SourceFor(ConfigValue local)
    {
        var directory = OwnDirectory.In(local.Text("data_dir"));
        if (local.FindPath("auto_config.enabled") is not { AsBool: true } || Read(directory)?.Find(Settings) is not { } saved)
            return null;
        var settings = Pick(saved);
        // Local keys win, also those in tls.defaults. Version and cipher suites depend on each other.
        if (s_tlsKeys.Any(key => (local.FindPath($"tls.defaults.{key}") ?? local.FindPath($"tls.internal_rpc.{key}")) is not null))
            settings.Remove("tls");
        return new ConfigSource(PathIn(directory), ConfigSource.Json, settings.JsonText());
    }

    /// <summary>Copies the keys that servers may set.</summary>
    public static ConfigValue Pick(ConfigValue all)
    {
        var picked = ConfigValue.NewObject();
        foreach (var key in s_keys)
        {
            if (all.FindPath(key) is { } value)
                picked.SetPath(key, value);
        }

        return picked;
    }
}
