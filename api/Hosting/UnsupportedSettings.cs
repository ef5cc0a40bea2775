using Praetor.Api.Config;

namespace Praetor.Api.Hosting;

/// <summary>
/// Detects settings of unsupported features. If ignoring them would be dangerous, the agent does not start. The others cause warnings.
/// </summary>
internal static class UnsupportedSettings
{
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

    /// <summary>Returns a warning for each enabled feature that is unsupported, or works although it seems off.</summary>
    public static IEnumerable<string> Warnings(AgentConfig config)
    {
        if (config.Keys.Text("telemetry.circonus_api_token").Length > 0 || config.Keys.Text("telemetry.circonus_submission_url").Length > 0)
            yield return "telemetry.circonus_* is set: this version does not send metrics to Circonus";
        if (config is { Acl: { Enabled: false, DefaultPolicy: "deny" }, DefaultIntentionPolicy: "", Mesh.ConnectEnabled: true })
        {
            yield return "acl.default_policy is \"deny\" while ACLs are off: the mesh denies each call that no intention allows. "
                + "To keep the mesh open, set default_intention_policy = \"allow\" on each agent that logs this";
        }
    }
}
