namespace Praetor.Runtime.Mesh.Local;

/// <summary>The certificate of one service, with its readers. The lock of <see cref="LeafCertificates"/> guards what changes.</summary>
internal sealed class ManagedLeaf
{
    private readonly ChangeSignal _changed = new();
    private volatile LeafCertificate? _certificate;

    public ManagedLeaf(string service, LeafGauges? gauges, Func<ManagedLeaf, CertificateRenewal<LeafCertificate>> renew)
    {
        Gauge = new LeafGauge(service, gauges);
        Renewal = renew(this);
    }

    public string Service => Gauge.Service;

    public LeafGauge Gauge { get; }

    public CertificateRenewal<LeafCertificate> Renewal { get; }

    /// <summary>The certificate; null before the first one is signed. Readable without the lock.</summary>
    public LeafCertificate? Certificate => _certificate;

    /// <summary>Completes when the certificate has been replaced.</summary>
    public Task Changed => _changed.Next;

    /// <summary>Token of the last reader, for the next renewal. Secret.</summary>
    public string Token { get; set; } = "";

    /// <summary>True while a certificate is asked for.</summary>
    public bool IsAsking { get; set; }

    public int Readers { get; set; }

    /// <summary>True if neither a reader nor a request needs it now.</summary>
    public bool IsUnused => Readers == 0 && !IsAsking;

    /// <summary>On the monotonic clock.</summary>
    public TimeSpan LastRead { get; set; }

    /// <summary>Sets the new certificate and wakes the readers.</summary>
    public void Replace(LeafCertificate certificate)
    {
        _certificate = certificate;
        _changed.Raise();
    }
}
