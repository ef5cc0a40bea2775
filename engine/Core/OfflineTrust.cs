using System.Net.Security;
using System.Security.Cryptography.X509Certificates;

namespace Praetor.Core;

/// <summary>
/// The only source of policies for checking certificates. They fetch nothing. By default, <see cref="SslStream"/> blocks a thread to fetch the
/// URLs in a stranger's certificate, even if its callback accepts every certificate.
/// </summary>
public static class OfflineTrust
{
    /// <summary>Returns a policy that trusts only these roots; null for those of the system.</summary>
    public static X509ChainPolicy Policy(X509Certificate2Collection? roots)
    {
        var policy = new X509ChainPolicy { RevocationMode = X509RevocationMode.NoCheck, DisableCertificateDownloads = true };
        if (roots is not null)
        {
            policy.TrustMode = X509ChainTrustMode.CustomRootTrust;
            policy.CustomTrustStore.AddRange(roots);
        }

        return policy;
    }

    /// <summary>Returns the settings of a TLS client with that <see cref="Policy"/>.</summary>
    public static SslClientAuthenticationOptions ClientOptions(X509Certificate2Collection? roots = null) => new() { CertificateChainPolicy = Policy(roots) };
}
