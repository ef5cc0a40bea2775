using Praetor.Api.Config;
using Praetor.Api.Config.Schema;

namespace Praetor.Api.Hosting;

/// <summary>
/// Detects settings of unsupported features. If ignoring them would be dangerous, the agent does not start. The others cause warnings.
/// </summary>
internal static class UnsupportedSettings
{
    private static readonly (string Feature, string[] Keys)[] s_missing =
    [
        ("configuration of Envoy", ["xds"]),
        ("gRPC API and no xDS for Envoy (its proxy is built in: connect.proxy)", ["ports.grpc", "addresses.grpc"]),
    ];

    /// <summary>Settings that -dev enables by itself. The operator did not choose them, so a warning would be confusing.</summary>
    private static readonly string[] s_developmentDefaults = ["ports.grpc"];

    /// <summary>Logs the warnings.</summary>
    /// <exception cref="AgentStartException">The agent must not start.</exception>
    public static void Check(AgentContext context)
    {
        if (Refusal(context.Config) is { } refusal)
            throw new AgentStartException(refusal);
        foreach (string warning in Warnings(context.Config))
            HostLog.ConfigWarning(context.Log, warning);
    }

    /// <summary>Returns the reason why the agent must not start, or null.</summary>
    public static string? Refusal(AgentConfig config)
    {
        if (config.Acl.DefaultPolicy is not ("allow" or "deny"))
            return $"Failed to start Consul server: Unsupported default ACL policy: {config.Acl.DefaultPolicy}";
        if (config.DefaultIntentionPolicy is not ("" or "allow" or "deny"))
            return $"Failed to start Consul server: Unsupported default intention policy: {config.DefaultIntentionPolicy}";
        return config.Acl.DownPolicy is "allow" or "deny" or "extend-cache" or "async-cache" ? null : $"Failed to start Consul server: Unsupported down ACL policy: {config.Acl.DownPolicy}";
    }

    /// <summary>Returns a warning for each unsupported feature that the configuration enables.</summary>
    public static IEnumerable<string> Warnings(AgentConfig config)
    {
        foreach (var (feature, keys) in s_missing)
        {
            string[] used = [.. keys.Where(key => IsOn(config.Keys.Root.FindPath(key)) && !(config.DevMode && s_developmentDefaults.Contains(key)))];
            if (used.Length > 0)
                yield return $"{string.Join(", ", used)}: this version of Praetor has no {feature}; the setting has no effect";
        }

        if (config.Telemetry.HasCirconus)
            yield return "telemetry.circonus_* is set: this version does not send metrics to Circonus";
    }

    private static bool IsOn(ConfigValue? value) => value?.Kind switch
    {
        ConfigKind.Bool => value.AsBool,
        ConfigKind.Number => value.AsNumber > 0,
        ConfigKind.String => value.AsString.Length > 0,
        ConfigKind.List => value.Items.Count > 0,
        ConfigKind.Object => value.Members.Any(static member => IsOn(member.Value)),
        _ => false,
    };
}
