using System.Security.Cryptography.X509Certificates;
using Praetor.Core.State.Mesh;

namespace Praetor.Tests.Runtime.Mesh;

/// <summary>A client that trusts a list of roots.</summary>
internal static class Trust
{
    /// <summary>True if the client accepts a certificate, which its peer sends together with intermediates.</summary>
    public static bool Verifies(X509Certificate2Collection sent, IEnumerable<AuthorityRoot> roots, DateTimeOffset now)
    {
        using var chain = new X509Chain();
        chain.ChainPolicy.TrustMode = X509ChainTrustMode.CustomRootTrust;
        chain.ChainPolicy.RevocationMode = X509RevocationMode.NoCheck;
        chain.ChainPolicy.DisableCertificateDownloads = true;
        chain.ChainPolicy.VerificationTime = now.UtcDateTime;
        chain.ChainPolicy.CustomTrustStore.AddRange(roots.Select(static root => X509Certificate2.CreateFromPem(root.Certificate)).ToArray());
        chain.ChainPolicy.ExtraStore.AddRange(sent.Skip(1).ToArray());
        return chain.Build(sent[0]);
    }
}
