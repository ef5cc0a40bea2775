using Praetor.Api.Config;
using Praetor.Api.Config.Schema;
using Praetor.Api.Config.Sources;
using Praetor.Core.Background;
using Praetor.Core.Doctor;

namespace Praetor.Api.Hosting;

/// <summary>Reloads the configuration and applies the settings that may change at runtime (config 4).</summary>
internal sealed class ConfigReload(AgentContext context, AgentCertificates certificates, LocalServices services, ConfiguredWatches watches)
{
    private readonly DutyState _outcome = context.Duties.State(DutyChecks.Reload, patience: TimeSpan.Zero);
    private readonly DutyState _heldBack = context.Duties.State(DutyChecks.HeldSettings);

    /// <summary>Keys that the last reload found changed, and that only a restart applies.</summary>
    public IReadOnlyList<string> PendingKeys { get; private set; } = [];

    /// <summary>Loads and applies the configuration. Returns null or the error. An error while loading changes nothing.</summary>
    public Task<string?> RunAsync(CancellationToken cancellation) => RunAsync(isAutomatic: false, cancellation);

    /// <summary>The same for <see cref="AutoReload"/>, which leaves the security settings as they are.</summary>
    public Task<string?> RunAutomaticAsync(CancellationToken cancellation) => RunAsync(isAutomatic: true, cancellation);

    private Task<string?> RunAsync(bool isAutomatic, CancellationToken cancellation) => context.WhileRunningAsync(async () =>
    {
        HostLog.Reloading(context.Log);
        ConfigLoad load = context.Setup.Load();
        foreach (string warning in load.Warnings)
            HostLog.ConfigWarning(context.Log, warning);
        string? error = load.Config is { } config ? await ApplyAsync(config, isAutomatic, cancellation).ConfigureAwait(false) : load.Error;
        _outcome.Set(error);
        return error;
    }, cancellation);

    /// <summary>
    /// Applies certificates first, because an error there must change nothing. Definitions may also be refused, and come last.
    /// </summary>
    private async Task<string?> ApplyAsync(AgentConfig loaded, bool isAutomatic, CancellationToken cancellation)
    {
        AgentConfig config = isAutomatic ? AutoReload.WithoutSecurityChanges(context, loaded) : loaded;
        bool holdsBack = isAutomatic && AutoReload.ChangesSecurity(context.Loaded, loaded);
        if (certificates.Reload(config) is { } unusable)
            return unusable;
        _heldBack.Set(holdsBack ? "the files differ in more than cert_file and key_file" : null);
        certificates.WarnOfShortKeys(context.Log);
        PendingKeys = ReloadableKeys.Pending(context.Config.Keys.Root, config.Keys.Root);
        if (PendingKeys.Count > 0)
            HostLog.NeedsRestart(context.Log, string.Join(", ", PendingKeys));
        context.Setup.SetLogLevel(config.Log.Level);
        await context.ApplyAsync(config).ConfigureAwait(false);
        if (await services.RedefineAsync(config, cancellation).ConfigureAwait(false) is { } refusal)
            return $"Failed reloading services: {refusal}";
        // A handler that fails may also write a file of the configuration, and would then run for ever.
        string? error = await watches.RestartAsync(config, repeatsFailed: !isAutomatic).ConfigureAwait(false);
        return error is null ? null : $"Failed reloading watches: {error}";
    }
}
