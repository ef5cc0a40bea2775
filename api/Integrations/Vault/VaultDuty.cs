using Microsoft.Extensions.Logging;
using Praetor.Core.Background;
using Praetor.Core.State;
using Praetor.Core.State.Mesh;
using Praetor.Runtime;
using Praetor.Runtime.Mesh;
using Praetor.Runtime.Server;

namespace Praetor.Api.Integrations.Vault;

/// <summary>Follows the stored settings for Vault on each server of the primary datacenter, whichever server wrote them.</summary>
/// <param name="server">The server.</param>
/// <param name="vault">The provider.</param>
/// <param name="control">Changes the authority.</param>
/// <param name="time">Clock.</param>
/// <param name="log">Log.</param>
internal sealed class VaultDuty(ServerRuntime server, VaultAuthority vault, AuthorityControl control, TimeProvider time, ILogger log)
{
    private static readonly TimeSpan s_retryPause = TimeSpan.FromSeconds(10);

    private string _restore = server.Root.LastRestore;
    private long _index;

    /// <summary>Fails while this server cannot use the settings. Otherwise nobody would know before it leads.</summary>
    public required DutyState Usable { get; init; }

    /// <summary>Runs until cancelled.</summary>
    public async Task RunAsync(CancellationToken cancellation)
    {
        var rounds = new DutyRounds(server, time, WatchTable.CertificateAuthority);
        var pace = new LoopPace(time, cancellation);
        while (await pace.NextRoundAsync().ConfigureAwait(false))
        {
            List<Task> events = rounds.NextEvents();
            await LookAsync(cancellation).ConfigureAwait(false);
            if (Usable.IsFailing)
                events.Add(time.Delay(s_retryPause, cancellation));
            await Task.WhenAny(events).WaitAsync(cancellation).ConfigureAwait(false);
        }
    }

    /// <summary>Acts once on each change of the authority, and again while its settings cannot be used.</summary>
    public async Task LookAsync(CancellationToken cancellation)
    {
        var root = server.Root;
        bool isRestored = root.LastRestore != _restore;
        bool isChanged = root.CertificateAuthority.Index != _index;
        if (!isChanged && !isRestored && !Usable.IsFailing)
            return;
        _index = root.CertificateAuthority.Index;
        string? problem = await ProblemAsync(root.CertificateAuthority, isRestored, cancellation).ConfigureAwait(false);
        if (problem is null)
            _restore = root.LastRestore;
        else if (isChanged || !Usable.IsFailing)
            VaultLog.NotUsable(log, problem);
        Usable.Set(problem);
    }

    /// <summary>Keeps the token of the settings alive. Returns null or why that fails.</summary>
    private async Task<string?> ProblemAsync(CertificateAuthority authority, bool isRestored, CancellationToken cancellation)
    {
        if (authority.Configuration is not { Provider: VaultAuthority.Name, Values: var settings })
            return null;
        try
        {
            await vault.KeepTokenAsync(settings, cancellation).ConfigureAwait(false);
            // An archive may name a signer that was replaced or unmounted since. The hourly work would come too late.
            bool mustCheck = isRestored && server.IsReadyLeader;
            if (mustCheck && !await vault.HasSignerAsync(authority, cancellation).ConfigureAwait(false))
                await control.MaintainAsync(cancellation).ConfigureAwait(false);
            return null;
        }
        catch (Exception failed) when (failed is AuthorityRefusedException || FailedWrite.CanRetry(failed))
        {
            return failed.Message;
        }
    }
}
