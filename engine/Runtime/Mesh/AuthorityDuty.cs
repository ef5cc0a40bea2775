using System.Diagnostics.Metrics;
using System.Security.Cryptography.X509Certificates;
using Microsoft.Extensions.Logging;
using Praetor.Core;
using Praetor.Core.Background;
using Praetor.Core.Codec;
using Praetor.Core.State;
using Praetor.Core.State.Mesh;
using Praetor.Runtime.Mesh.Local;
using Praetor.Runtime.Server;

namespace Praetor.Runtime.Mesh;

/// <summary>
/// Duty of the leader: sets up the certificate authority, once an hour renews and drops certificates, and warns before they expire (mesh 1.4).
/// </summary>
/// <param name="server">The server.</param>
/// <param name="control">Changes the authority.</param>
/// <param name="first">Settings from the configuration file, in force until a client sets others.</param>
/// <param name="time">Clock.</param>
/// <param name="log">Log.</param>
public sealed class AuthorityDuty(ServerRuntime server, AuthorityControl control, AuthorityConfiguration first, TimeProvider time, ILogger log)
{
    /// <summary>Their pauses add up to half a minute, in which a secondary datacenter that starts has found the primary.</summary>
    private const int ExpectedFailures = 4;

    private static readonly TimeSpan s_period = TimeSpan.FromHours(1);

    /// <summary>Completes when the primary datacenter has another root. Null in the primary.</summary>
    public Func<CancellationToken, Task>? NextRoot { get; init; }

    /// <summary>Called when the authority exists, or its settings are refused.</summary>
    public Action? Finished { get; set; }

    /// <summary>Longest pause between two attempts.</summary>
    public TimeSpan LongestPause { get; init; } = TimeSpan.FromSeconds(256);

    /// <summary>When the end of a certificate is logged; null for never.</summary>
    public ExpiryThresholds? Expiry { get; init; } = ExpiryThresholds.Default;

    /// <summary>Adds the gauges, in seconds until the end. They are NaN on servers that do not lead (config 8).</summary>
    public void Observe(Meter meter, string datacenter)
    {
        var label = KeyValuePair.Create<string, object?>("datacenter", datacenter);
        // Gauge [datacenter]: Seconds until the mesh's active root ends; NaN on servers that do not lead.
        meter.CreateObservableGauge("mesh.active-root-ca.expiry",
            () => new Measurement<double>(SecondsLeft(static root => root.NotAfter), label));
        // Gauge [datacenter]: Seconds until the mesh's signing certificate ends; NaN on servers that do not lead.
        meter.CreateObservableGauge("mesh.active-signing-ca.expiry", () => new Measurement<double>(SecondsLeft(EndOfSigner), label));
    }

    /// <summary>Runs until cancelled.</summary>
    public async Task RunAsync(CancellationToken cancellation)
    {
        var replaced = new ChangeSignal();
        server.StateReplaced += replaced.Raise;
        try
        {
            await RepeatAsync(replaced, cancellation).ConfigureAwait(false);
        }
        finally
        {
            server.StateReplaced -= replaced.Raise;
        }
    }

    private async Task RepeatAsync(ChangeSignal replaced, CancellationToken cancellation)
    {
        var backoff = new Backoff(TimeSpan.FromSeconds(2), LongestPause);
        int failures = 0;
        var state = new DutyState("mesh authority", cancellation);
        var pace = new LoopPace(time, cancellation);
        while (await pace.NextRoundAsync().ConfigureAwait(false))
        {
            Task leadershipChange = server.NextLeadershipChange, restore = replaced.Next;
            TimeSpan wait = s_period;
            if (server.IsReadyLeader && await WorkAsync(cancellation).ConfigureAwait(false) is { } error)
            {
                wait = backoff.After(++failures);
                state.Set(error);
                if (NextRoot is not null && failures <= ExpectedFailures)
                    AuthorityLog.WaitsForPrimary(log, wait.TotalSeconds, error);
                else
                    AuthorityLog.Failed(log, wait.TotalSeconds, error);
            }
            else
            {
                failures = 0;
                state.Set(null);
            }

            if (failures == 0 && NextRoot is not null && server.IsReadyLeader && HasEarlySigner())
                wait = RenewalTimes.LongestWait;
            await WaitAsync(leadershipChange, restore, wait, cancellation).ConfigureAwait(false);
        }
    }

    private async Task WaitAsync(Task leadershipChange, Task restore, TimeSpan wait, CancellationToken cancellation)
    {
        using var waiting = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        // A restore in a secondary datacenter may bring a root that the primary has replaced since.
        Task change = NextRoot is not null && server.IsReadyLeader ? Task.WhenAny(leadershipChange, restore, NextRoot(waiting.Token)) : leadershipChange;
        await change.WithinAsync(wait, time, cancellation).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await waiting.CancelAsync().ConfigureAwait(false);
    }

    /// <summary>Returns the reason why the authority does not work, or null.</summary>
    private async Task<string?> WorkAsync(CancellationToken cancellation)
    {
        try
        {
            bool isNew = server.Root.CertificateAuthority.Configuration is null;
            if (isNew)
                await control.ConfigureAsync(stored => stored ?? first, "", cancellation).ConfigureAwait(false);
            Finished?.Invoke();
            if (!isNew)
                await control.MaintainAsync(cancellation).ConfigureAwait(false);
            Warn();
            return null;
        }
        catch (AuthorityRefusedException refused)
        {
            Finished?.Invoke();
            return refused.Message;
        }
        catch (Exception lost) when (FailedWrite.CanRetry(lost))
        {
            // The next leader sets the authority up. If this server still leads, it tries again soon.
            return server.IsReadyLeader ? lost.Message : null;
        }
    }

    /// <summary>True if a wrong clock has dated the intermediate of this secondary datacenter in the future.</summary>
    private bool HasEarlySigner() => server.Root.CertificateAuthority.ActiveRoot is { Intermediates: [.., var signer] }
        && time.GetUtcNow() < SignerDates.Of(signer).Begin;

    private void Warn()
    {
        if (Expiry is null || server.Root.CertificateAuthority.ActiveRoot is not { } root)
            return;
        DateTimeOffset now = time.GetUtcNow();
        Log(Expiry.LevelOf(root.NotAfter - now), "root", root.NotAfter);
        using X509Certificate2 signer = Signer.CertificateOf(root.Certificate, root.Intermediates);
        DateTimeOffset end = signer.NotAfter.ToUniversalTime();
        if (end != root.NotAfter)
            Log(Expiry.LevelOfRenewable(end - now, end - signer.NotBefore.ToUniversalTime()), "signer", end);

        void Log(LogLevel level, string certificate, DateTimeOffset expires)
        {
            if (level != LogLevel.None)
                AuthorityLog.ExpiresSoon(log, level, certificate, (int)(expires - now).TotalDays, GoTime.Format(expires));
        }
    }

    private double SecondsLeft(Func<AuthorityRoot, DateTimeOffset> endOf) =>
        server.IsReadyLeader && server.Root.CertificateAuthority.ActiveRoot is { } root ? Math.Floor((endOf(root) - time.GetUtcNow()).TotalSeconds) : double.NaN;

    private static DateTimeOffset EndOfSigner(AuthorityRoot root)
    {
        using X509Certificate2 signer = Signer.CertificateOf(root.Certificate, root.Intermediates);
        return signer.NotAfter.ToUniversalTime();
    }
}
