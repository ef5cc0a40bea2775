using Microsoft.Extensions.Logging;
using Praetor.Core.Background;
using Praetor.Core.State;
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
    private string _restore = server.Root.LastRestore;
    private long _index;

    /// <summary>Runs until cancelled.</summary>
    public async Task RunAsync(CancellationToken cancellation)
    {
        var rounds = new DutyRounds(server, time, WatchTable.CertificateAuthority);
        var pace = new LoopPace(time, cancellation);
        while (await pace.NextRoundAsync().ConfigureAwait(false))
        {
            List<Task> events = rounds.NextEvents();
            await LookAsync(cancellation).ConfigureAwait(false);
            await Task.WhenAny(events).WaitAsync(cancellation).ConfigureAwait(false);
        }
    }

    /// <summary>Acts once on each change of the authority.</summary>
    public async Task LookAsync(CancellationToken cancellation)
    {
        var root = server.Root;
        bool isRestored = root.LastRestore != _restore;
        if (root.CertificateAuthority.Index == _index && !isRestored)
            return;
        (_index, _restore) = (root.CertificateAuthority.Index, root.LastRestore);
        if (root.CertificateAuthority.Configuration is not { Provider: VaultAuthority.Name, Values: var settings })
            return;
        try
        {
            await vault.KeepTokenAsync(settings, cancellation).ConfigureAwait(false);
            // An archive may name a signer that was replaced or unmounted since. The hourly work would come too late.
            bool mustCheck = isRestored && server.IsReadyLeader;
            if (mustCheck && !await vault.HasSignerAsync(root.CertificateAuthority, cancellation).ConfigureAwait(false))
                await control.MaintainAsync(cancellation).ConfigureAwait(false);
        }
        catch (Exception failed) when (failed is AuthorityRefusedException || FailedWrite.CanRetry(failed))
        {
            VaultLog.NotUsable(log, failed.Message);
        }
    }
}
