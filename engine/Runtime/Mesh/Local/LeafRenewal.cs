namespace Praetor.Runtime.Mesh.Local;

/// <summary>The renewals of one certificate, for a service or a proxy: when the next is due, and its gauges. Not thread-safe.</summary>
public class LeafRenewal(string service, RenewalTimes times, LeafGauges? gauges) : IDisposable
{
    /// <summary>Name of its service.</summary>
    public string Service => service;

    /// <summary>Time of the next attempt.</summary>
    public Moment Due { get; set; } = new(default, default);

    /// <summary>Failed attempts since the last success.</summary>
    public int Failures { get; private set; }

    /// <summary>End of the certificate in use; null without one.</summary>
    public DateTimeOffset? End { get; set; }

    /// <summary>Guarded by the lock of the gauges.</summary>
    internal (DateTimeOffset End, bool HasFailed) Shown { get; set; }

    /// <summary>Takes the outcome of an attempt, which is null for a failure. The pause then follows from the number of failures.</summary>
    public void Take(LeafCertificate? leaf, Moment now, Func<int, TimeSpan> pause)
    {
        (Failures, End) = leaf is null ? (Failures + 1, End) : (0, leaf.ValidBefore);
        Due = leaf is null ? now + pause(Failures) : times.Regular(leaf, now);
        if (End is { } end)
            gauges?.Set(this, end, hasFailed: leaf is null);
    }

    /// <summary>Takes it out of the gauges.</summary>
    public void Dispose()
    {
        gauges?.Remove(this);
        GC.SuppressFinalize(this);
    }
}
