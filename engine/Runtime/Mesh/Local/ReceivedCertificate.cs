using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Praetor.Runtime.Mesh.Local;

/// <summary>A certificate that a <see cref="CertificateRenewal{T}"/> keeps valid.</summary>
public interface IRenewable
{
    /// <summary>The certificate, then the intermediates, in PEM.</summary>
    string Chain { get; }

    /// <summary>Begin of its validity.</summary>
    DateTimeOffset ValidAfter { get; }

    /// <summary>End of its validity.</summary>
    DateTimeOffset ValidBefore { get; }

    /// <summary>Key id of the certificate that signed it.</summary>
    string SigningKeyId { get; }
}

/// <summary>
/// A certificate as the clocks of this host see it. Its dates are those of the signer's clock, and either clock may be wrong. So its age
/// counts, too: it was new when it arrived. Immutable.
/// </summary>
internal sealed class ReceivedCertificate<T> where T : class, IRenewable
{
    /// <summary>Certificates begin a minute before they are signed, and a successor needs a moment to reach its users.</summary>
    private static readonly TimeSpan s_margin = TimeSpan.FromMinutes(2);

    public ReceivedCertificate(T value, Moment now, Moment due)
    {
        Value = value;
        Due = due;
        Begin = BeginOf(value);
        End = new Moment(value.ValidBefore - s_margin, now.Monotonic + (value.ValidBefore - value.ValidAfter) - s_margin);
    }

    public T Value { get; }

    /// <summary>The time of its regular renewal.</summary>
    public Moment Due { get; }

    /// <summary>When it and all its intermediates have begun.</summary>
    public DateTimeOffset Begin { get; }

    /// <summary>From here on, by either clock, any other certificate is as good.</summary>
    public Moment End { get; }

    public bool HasEnded(Moment now) => now.UntilEither(End) <= TimeSpan.Zero;

    public bool IsEarly(Moment now) => now.Wall < Begin;

    public bool Works(Moment now) => !IsEarly(now) && !HasEnded(now);

    private static DateTimeOffset BeginOf(T value)
    {
        // The first certificate's date is known, and parsing it again is slow.
        var intermediates = new X509Certificate2Collection();
        if (PemEncoding.TryFind(value.Chain, out PemFields first))
            intermediates.ImportFromPem(value.Chain.AsSpan(first.Location.End));
        DateTimeOffset begin = value.ValidAfter;
        foreach (X509Certificate2 certificate in intermediates)
        {
            if (certificate.NotBefore.ToUniversalTime() > begin.UtcDateTime)
                begin = certificate.NotBefore.ToUniversalTime();
            certificate.Dispose();
        }

        return begin;
    }
}
