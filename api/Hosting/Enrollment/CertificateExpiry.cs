using System.Diagnostics.Metrics;
using System.Security.Cryptography.X509Certificates;
using Microsoft.Extensions.Logging;
using Praetor.Core.Background;
using Praetor.Core.Codec;
using Praetor.Runtime.Mesh;
using Praetor.Transport.Tls;

namespace Praetor.Api.Hosting.Enrollment;

/// <summary>Measures and logs the time that the agent's own certificates and their CAs have left (config 5.11). Thread-safe.</summary>
/// <param name="contexts">Returns TLS of all interfaces, as it is now.</param>
/// <param name="thresholds">Choose the level of a line.</param>
/// <param name="time">Clock.</param>
/// <param name="log">Log.</param>
internal sealed class CertificateExpiry(Func<TlsContext[]> contexts, ExpiryThresholds thresholds, TimeProvider time, ILogger log)
{
    private static readonly TimeSpan s_period = TimeSpan.FromHours(1);

    /// <summary>Starts it for an agent, unless that is turned off.</summary>
    public static void Start(AgentContext context, AgentCertificates certificates)
    {
        if (!context.Config.Telemetry.WatchesCertificates)
            return;
        var expiry = new CertificateExpiry(certificates.All, context.Config.Telemetry.Expiry, context.Time, context.Log);
        // Gauge: Seconds until the first of the agent's own certificates ends.
        context.Meter.CreateObservableGauge("agent.tls.cert.expiry", expiry.Measure);
        // Gauge [kind]: Seconds until the first certificate from a file (`certificate`), or a CA above one (`ca`), ends.
        context.Meter.CreateObservableGauge("agent.tls.file.expiry", expiry.MeasureFiles);
        context.OnReload(_ => { expiry.Check(); });
        context.Duties.Loop("certificate expiry", expiry.RunAsync);
    }

    /// <summary>Seconds until the first certificate ends; nothing without a certificate.</summary>
    public IEnumerable<Measurement<long>> Measure()
    {
        long least = long.MaxValue;
        foreach (TlsContext tls in contexts())
        {
            if (tls.Certificate is { } own)
                least = Math.Min(least, (long)(EndOf(own.TargetCertificate) - time.GetUtcNow()).TotalSeconds);
        }

        if (least < long.MaxValue)
            yield return new Measurement<long>(least);
    }

    /// <summary>Seconds until an operator must have replaced a certificate, or its CA. What renews itself is left out.</summary>
    public Measurement<long>[] MeasureFiles()
    {
        DateTimeOffset own = DateTimeOffset.MaxValue, authority = own;
        foreach (TlsContext tls in contexts())
        {
            if (tls.Settings.CertFile.Length == 0 || tls.Certificate is not { } chain)
                continue;
            if (EndOf(chain.TargetCertificate) < own)
                own = EndOf(chain.TargetCertificate);
            if (FirstAuthorityToEnd(tls) is { } first && EndOf(first) < authority)
                authority = EndOf(first);
        }

        return own == DateTimeOffset.MaxValue ? []
            : authority == DateTimeOffset.MaxValue ? [Until(own, "certificate")]
            : [Until(own, "certificate"), Until(authority, "ca")];

        Measurement<long> Until(DateTimeOffset end, string kind) =>
            new((long)(end - time.GetUtcNow()).TotalSeconds, KeyValuePair.Create<string, object?>("kind", kind));
    }

    /// <summary>Logs at once, then every hour, and when a certificate ends.</summary>
    public async Task RunAsync(CancellationToken cancellation)
    {
        var pace = new LoopPace(time, cancellation);
        while (await pace.NextRoundAsync().ConfigureAwait(false))
            await time.Delay(Check(), cancellation).ConfigureAwait(false);
    }

    /// <summary>Logs each certificate that is near its end. Returns the time until the next look.</summary>
    public TimeSpan Check()
    {
        TimeSpan next = s_period;
        HashSet<string> files = [];
        foreach (TlsContext tls in contexts())
        {
            string file = tls.Settings.CertFile;
            if (tls.Certificate?.TargetCertificate is not { } own || !files.Add(file))
                continue;
            DateTimeOffset end = EndOf(own);
            TimeSpan left = end - time.GetUtcNow();
            if (left > TimeSpan.Zero && left < next)
                next = left + TimeSpan.FromSeconds(1);
            // Without a file it comes from the servers.
            LogLevel level = file.Length > 0 ? thresholds.LevelOf(left)
                : thresholds.LevelOfRenewable(left, end - own.NotBefore.ToUniversalTime());
            if (level != LogLevel.None)
            {
                HostLog.CertificateEnds(log, level, left > TimeSpan.Zero ? "expires soon" : "has expired",
                    file.Length > 0 ? file : "from the servers", (int)left.TotalDays, GoTime.Format(end));
            }

            if (file.Length > 0 && FirstAuthorityToEnd(tls) is { } authority)
                CheckAuthority(authority, file);
        }

        return next;
    }

    private void CheckAuthority(X509Certificate2 authority, string file)
    {
        TimeSpan left = EndOf(authority) - time.GetUtcNow();
        if (thresholds.LevelOf(left) is not LogLevel.None and var level)
        {
            HostLog.AuthorityEnds(log, level, left > TimeSpan.Zero ? "expires soon" : "has expired", file, authority.Subject,
                (int)left.TotalDays, GoTime.Format(EndOf(authority)));
        }
    }

    /// <summary>Only the CAs above the agent's certificate count: a file of trusted CAs may hold old ones that nothing needs.</summary>
    private static X509Certificate2? FirstAuthorityToEnd(TlsContext tls)
    {
        if (tls.Certificate is not { } chain)
            return null;
        List<X509Certificate2> known = [.. chain.IntermediateCertificates, .. tls.Authorities];
        X509Certificate2? first = null;
        for (X509Certificate2 below = chain.TargetCertificate; TakeIssuer(known, below) is { } issuer; below = issuer)
        {
            if (first is null || issuer.NotAfter < first.NotAfter)
                first = issuer;
        }

        return first;
    }

    /// <summary>Of a CA that was renewed under its name, the latest counts. Removing them all ends the walk at the root.</summary>
    private static X509Certificate2? TakeIssuer(List<X509Certificate2> known, X509Certificate2 below)
    {
        X509Certificate2? latest = null;
        foreach (X509Certificate2 candidate in known)
        {
            if (candidate.Subject == below.Issuer && (latest is null || candidate.NotAfter > latest.NotAfter))
                latest = candidate;
        }

        known.RemoveAll(candidate => candidate.Subject == below.Issuer);
        return latest;
    }

    private static DateTimeOffset EndOf(X509Certificate2 certificate) => certificate.NotAfter.ToUniversalTime();
}
