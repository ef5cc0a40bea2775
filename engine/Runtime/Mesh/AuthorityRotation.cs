using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Praetor.Core;
using Praetor.Core.State.Mesh;

namespace Praetor.Runtime.Mesh;

/// <summary>
/// Computes the next content of the certificate authority (mesh 1.4). A leaf certificate in use is trusted by clients with the new and with the previous list of roots. Pure.
/// </summary>
internal static class AuthorityRotation
{
    /// <summary>Returns the authority with other settings, and with their keys.</summary>
    /// <param name="current">The authority in force.</param>
    /// <param name="configuration">The settings.</param>
    /// <param name="title">Title of their provider.</param>
    /// <param name="keys">The certificates of that provider.</param>
    /// <param name="crossSigned">The new root, signed by the current one, in PEM; null if the root stays, or if clients may lose trust for a moment.</param>
    /// <param name="now">The time.</param>
    public static CertificateAuthority Next(
        CertificateAuthority current, AuthorityConfiguration configuration, string title, AuthorityKeys keys, string? crossSigned, DateTimeOffset now)
    {
        using X509Certificate2 certificate = X509Certificate2.CreateFromPem(keys.Root);
        string id = IdOf(certificate);
        IEnumerable<string> crossed = crossSigned is not null ? [crossSigned] : current.ActiveRoot is { } active && active.Id == id ? active.Intermediates.Where(each => IsCrossSigned(each, certificate, now)) : [];
        string[] intermediates = [.. crossed, .. keys.Intermediates];
        AuthorityRoot root = RootOf(certificate, keys.Root, id, $"{title} CA Primary Cert", intermediates, current.ClusterId);
        // Certificates that were signed until now stay valid this long at most.
        TimeSpan trusted = 2 * (current.Configuration is { } before && before.Values.LeafTtl > configuration.Values.LeafTtl ? before.Values.LeafTtl : configuration.Values.LeafTtl);
        return current with
        {
            Configuration = configuration,
            SigningKey = keys.SigningKey,
            Roots = [.. current.Roots.Where(each => each.Id != id && !(each.TrustedUntil <= now)).Select(each => each.IsActive ? each with { IsActive = false, TrustedUntil = now + trusted } : each), root],
        };
    }

    /// <summary>True if both have the same roots and key.</summary>
    public static bool HaveSameKeys(CertificateAuthority one, CertificateAuthority other) =>
        one.SigningKey.Span.SequenceEqual(other.SigningKey.Span) && one.Roots.Count == other.Roots.Count && one.Roots.Zip(other.Roots).All(static pair => pair.First.HasContentOf(pair.Second));

    /// <summary>Id of a root: SHA-1 of the certificate.</summary>
    public static string IdOf(X509Certificate2 root) => CertificateForm.Hex(root.GetCertHash());

    /// <summary>True for the root itself, signed by the one before it, while that signature is valid. Expired ones would only confuse clients.</summary>
    private static bool IsCrossSigned(string pem, X509Certificate2 root, DateTimeOffset now)
    {
        using X509Certificate2 certificate = X509Certificate2.CreateFromPem(pem);
        return certificate.NotAfter.ToUniversalTime() > now.UtcDateTime && Signer.HaveSameKey(certificate, root);
    }

    private static AuthorityRoot RootOf(
        X509Certificate2 certificate, string chain, string id, string name, string[] intermediates, string clusterId)
    {
        using RSA? rsa = certificate.GetRSAPublicKey();
        using ECDsa? ec = certificate.GetECDsaPublicKey();
        bool isEd25519 = certificate.PublicKey.Oid.Value == KeyPair.Ed25519Oid;
        using X509Certificate2 signer = Signer.CertificateOf(certificate.ExportCertificatePem(), intermediates);
        return new AuthorityRoot
        {
            Id = id,
            Name = name,
            SerialNumber = certificate.SerialNumberBytes.Span.ToArray().TakeLast(sizeof(ulong)).Aggregate(0UL, static (number, each) => (number << 8) | each),
            SigningKeyId = CertificateForm.Hex(CertificateForm.KeyId(signer)),
            ExternalTrustDomain = clusterId,
            NotBefore = certificate.NotBefore.ToUniversalTime(),
            NotAfter = certificate.NotAfter.ToUniversalTime(),
            Certificate = CertificateForm.Chain(chain) ?? throw new AuthorityRefusedException("the chain of the root is malformed"),
            Intermediates = intermediates,
            IsActive = true,
            PrivateKeyType = isEd25519 ? "ed25519" : rsa is null ? "ec" : "rsa",
            PrivateKeyBits = rsa?.KeySize ?? ec?.KeySize ?? (isEd25519 ? 256 : 0),
        };
    }
}
