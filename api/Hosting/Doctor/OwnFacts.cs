using System.Security.Cryptography.X509Certificates;
using Praetor.Api.Config;
using Praetor.Api.Config.Schema;
using Praetor.Api.Hosting.Gossip;
using Praetor.Api.Hosting.Server;
using Praetor.Api.Http.Doctor;
using Praetor.Core.Acl;
using Praetor.Core.Doctor;
using Praetor.Core.Memory;
using Praetor.Transport.Tls;

namespace Praetor.Api.Hosting.Doctor;

/// <summary>Reads what the doctor wants to know of this agent. Thread-safe.</summary>
internal sealed class OwnFacts(
    AgentContext context, AgentCertificates certificates, GossipPools pools, ConfigReload reload, DoctorGauges gauges)
{
    private const string NotShown = "(agent:read shows this)";

    /// <summary>The facts now. Texts that may quote the configuration need the right that shows it: agent:read.</summary>
    /// <param name="rights">The rights of the caller.</param>
    /// <param name="syncTime">Median time of a sync of the log; null without one.</param>
    public AgentFacts For(Authorizer rights, TimeSpan? syncTime)
    {
        (AgentConfig config, AgentConfig current) = (context.Config, context.Current);
        bool mayRead = rights.Allows(new AclRight(AclResource.Agent, AclLevel.Read, config.NodeName));
        (long diskBytes, long freeBytes) = config.DevMode || config.DataDirectory.Length == 0 ? default : gauges.Disk(config.DataDirectory);
        (long heapBytes, long heapLimit) = gauges.Heap();
        int percent = config.Server && current.Limits.State.MemoryPercent is > 0 and var given ? given : 100;
        Transport.Tls.TlsSettings rpc = certificates.Rpc.Settings;
        ConfigWarnings warnings = context.Loaded.Keys.Warnings;
        string[] idle = [.. warnings.Where(static each => each.Kind != WarningKind.Advice).Select(static each => each.Text)
            .Concat(UnsupportedSettings.Warnings(context.Loaded))];
        // No restart gives those an effect.
        string[] pending = [.. reload.PendingKeys.Where(key => !IsOnlyForStart(key) && !warnings.Exists(each => each.Voids(key)))];
        string[] notes = [.. IdleKeys.Notes(context.Loaded)];
        (AccountKind largest, long largestBytes) = gauges.LargestAccount(context.Memory.Ledger);
        return new AgentFacts
        {
            Now = gauges.Now(context.Time),
            IsDev = config.DevMode,
            EncryptsGossip = pools.Lan.Loop.Status.IsEncrypted && config.EncryptVerifyIncoming && config.EncryptVerifyOutgoing,
            VerifiesRpc = rpc.VerifyServerHostname && (rpc.VerifyIncoming || !config.Server),
            AllowsByDefault = config.Acl is { Enabled: true, DefaultPolicy: "allow" },
            DiskBytes = diskBytes,
            FreeBytes = freeBytes,
            SyncMs = (long)(gauges.SyncTime(syncTime)?.TotalMilliseconds ?? 0),
            HeapBytes = heapBytes,
            HeapLimitBytes = heapLimit / 100 * percent,
            LargestAccount = largest,
            LargestAccountBytes = largestBytes,
            PauseMs = (long)gauges.Pause(context.Pauses?.Longest() ?? default).TotalMilliseconds,
            ElectionTimeoutMs = config.Server ? ServerStart.RaftOf(current).ElectionTimeoutMs : 0,
            WarningDays = current.Telemetry.Expiry.WarningDays,
            CriticalDays = current.Telemetry.Expiry.CriticalDays,
            Certificates = Certificates(),
            IdleSettings = mayRead || idle.Length == 0 ? idle : [$"A setting has no effect {NotShown}"],
            Notes = mayRead || notes.Length == 0 ? notes : [$"A harmless setting has no effect {NotShown}"],
            PendingKeys = mayRead || pending.Length == 0 ? pending : [NotShown],
        };
    }

    /// <summary>Keys with which an agent finds or forms its cluster. Once it has, a restart would change nothing.</summary>
    private bool IsOnlyForStart(string key) => key == "encrypt"
        ? pools.Lan.Keys.Count > 0
        : (key is "retry_join" or "bootstrap_expect" or "autopilot.min_quorum" or "acl.initial_tokens")
            && (context.Config.Server || pools.Servers.All.Count > 0);

    /// <summary>Of the trusted CAs, the last to end among those that have signed the agent's certificate, or else among all.</summary>
    private static X509Certificate2? AuthorityOf(TlsContext tls)
    {
        string? issuer = tls.IssuerOfFile;
        X509Certificate2? best = null;
        foreach (X509Certificate2 authority in tls.Authorities)
        {
            if (best is null || ((authority.Subject == issuer) == (best.Subject == issuer)
                ? authority.NotAfter > best.NotAfter
                : authority.Subject == issuer))
                best = authority;
        }

        return best;
    }

    private List<CertificateFacts> Certificates()
    {
        List<CertificateFacts> found = [];
        AddOf("internal_rpc", certificates.Rpc);
        AddOf("https", certificates.Https);
        AddOf("grpc", certificates.Grpc.Tls);
        return found;

        void AddOf(string name, TlsContext? tls)
        {
            if (tls is null)
                return;
            Add(tls.Settings.CertFile.Length > 0 ? CertificateUse.File : CertificateUse.Renewed, name, tls.Certificate?.TargetCertificate);
            if (tls.Settings.CaFile.Length > 0 || tls.Settings.CaPath.Length > 0)
                Add(CertificateUse.Authority, name, AuthorityOf(tls));
        }

        // The interfaces mostly share their files.
        void Add(CertificateUse use, string name, X509Certificate2? certificate)
        {
            if (certificate is not null && !found.Exists(each => each.Use == use && each.End == certificate.NotAfter.ToUniversalTime()))
                found.Add(new CertificateFacts(use, name, certificate.NotBefore.ToUniversalTime(), certificate.NotAfter.ToUniversalTime()));
        }
    }
}
