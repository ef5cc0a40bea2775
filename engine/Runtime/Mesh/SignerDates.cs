using System.Security.Cryptography.X509Certificates;
using Praetor.Runtime.Mesh.Local;

namespace Praetor.Runtime.Mesh;

/// <summary>The validity of the intermediate certificate of a secondary datacenter, which a clock of the primary has dated.</summary>
internal sealed record SignerDates(DateTimeOffset Begin, DateTimeOffset End)
{
    public static SignerDates Of(string pem)
    {
        using X509Certificate2 certificate = X509Certificate2.CreateFromPem(pem);
        return new(certificate.NotBefore.ToUniversalTime(), certificate.NotAfter.ToUniversalTime());
    }

    /// <summary>True if it has begun, and less than a part of its life is over.</summary>
    public bool IsWithin(double part, DateTimeOffset now) => Begin <= now && now < Begin + ((End - Begin) * part);

    /// <summary>
    /// True if it should stay in place of a new one that is not valid now. Near its end it never does, because a leader whose clock is
    /// behind gets no other.
    /// </summary>
    public bool IsBetterThan(SignerDates offered, DateTimeOffset now)
    {
        if (offered.IsWithin(1, now))
            return false;
        return now < Begin ? offered.End <= now || Begin <= offered.Begin : IsWithin(RenewalTimes.LatestPart, now);
    }
}
