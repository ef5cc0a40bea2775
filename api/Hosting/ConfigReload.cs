using Praetor.Api.Config;
using Praetor.Api.Config.Schema;
using Praetor.Api.Config.Sources;

namespace Praetor.Api.Hosting;

/// <summary>Reloads the configuration and applies the settings that may change at runtime (config 4).</summary>
internal sealed class ConfigReload(AgentContext context, AgentCertificates certificates, LocalServices services, ConfiguredWatches watches)
{
    /// <summary>Keys that the last reload found changed, and that only a restart applies.</summary>
    public IReadOnlyList<string> PendingKeys { get; private set; } = [];

    /// <summary>Loads and applies the configuration. Returns null or the error. An error while loading changes nothing.</summary>
    public Task<string?> RunAsync(CancellationToken cancellation) => RunAsync(static config => config, cancellation);

    /// <summary>As above, but applies only a part of the configuration.</summary>
    /// <param name="restrict">Removes the changes that must not be applied.</param>
    /// <param name="cancellation">Cancels the reload.</param>
    public Task<string?> RunAsync(Func<AgentConfig, AgentConfig> restrict, CancellationToken cancellation) => context.WhileRunningAsync(async () =>
    {
        HostLog.Reloading(context.Log);
        ConfigLoad load = context.Setup.Load();
        foreach (string warning in load.Warnings)
            HostLog.ConfigWarning(context.Log, warning);
        return load.Config is { } config ? await ApplyAsync(restrict(config), cancellation).ConfigureAwait(false) : load.Error;
    }, cancellation);

    /// <summary>
    /// Applies certificates first, because an error there must change nothing. Definitions may also be refused, and come last.
    /// </summary>
    private async Task<string?> ApplyAsync(AgentConfig config, CancellationToken cancellation)
    {
        if (certificates.Reload(config) is { } unusable)
            return unusable;
        certificates.WarnOfShortKeys(context.Log);
        PendingKeys = ReloadableKeys.Pending(context.Config.Keys.Root, config.Keys.Root);
        if (PendingKeys.Count > 0)
            HostLog.NeedsRestart(context.Log, string.Join(", ", PendingKeys));
        context.Setup.SetLogLevel(config.Log.Level);
        await context.ApplyAsync(config).ConfigureAwait(false);
        if (await services.RedefineAsync(config, cancellation).ConfigureAwait(false) is { } refusal)
            return $"Failed reloading services: {refusal}";
        return await watches.RestartAsync(config).ConfigureAwait(false) is { } error ? $"Failed reloading watches: {error}" : null;
    }
}
