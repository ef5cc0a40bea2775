using Praetor.Runtime.Datacenters;

namespace Praetor.Runtime.Mesh.Local;

/// <summary>The certificate of one service, with its readers and its next renewal. The lock of <see cref="LeafCertificates"/> guards everything that changes.</summary>
internal sealed class ManagedLeaf(string service, RenewalTimes times, LeafGauges? gauges) : LeafRenewal(service, times, gauges)
{
    private readonly ChangeSignal _changed = new();
    private volatile LeafCertificate? _certificate;

    /// <summary>The certificate; null before the first one is signed. Readable without the lock.</summary>
    public LeafCertificate? Certificate => _certificate;

    /// <summary>Completes when the certificate has been replaced.</summary>
    public Task Changed => _changed.Next;

    /// <summary>Token of the last reader, for the next renewal. Secret.</summary>
    public string Token { get; set; } = "";

    /// <summary>Fires at the next renewal, or when the certificate may be dropped.</summary>
    public ITimer? Timer { get; set; }

    /// <summary>The attempt that runs; null if none does.</summary>
    public Task<DatacenterFailure?>? Renewal { get; set; }

    public int Readers { get; set; }

    /// <summary>On the monotonic clock.</summary>
    public TimeSpan LastRead { get; set; }

    /// <summary>Sets the new certificate and wakes the readers.</summary>
    public void Replace(LeafCertificate certificate)
    {
        _certificate = certificate;
        _changed.Raise();
    }
}
