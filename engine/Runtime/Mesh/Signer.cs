using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Praetor.Core.Codec;
using Praetor.Core.Mesh.Identities;
using Praetor.Core.State.Mesh;

namespace Praetor.Runtime.Mesh;

/// <summary>A certificate of the authority with its private key. Makes all other certificates of the mesh (mesh 1.1). Not thread-safe.</summary>
/// <param name="certificate">The certificate.</param>
/// <param name="key">Its key.</param>
internal sealed class Signer(X509Certificate2 certificate, SigningKey key) : IDisposable
{
    private const X509KeyUsageFlags AuthorityUsage = X509KeyUsageFlags.DigitalSignature | X509KeyUsageFlags.KeyCertSign | X509KeyUsageFlags.CrlSign;

    private const X509KeyUsageFlags LeafUsage =
        X509KeyUsageFlags.DigitalSignature | X509KeyUsageFlags.KeyEncipherment | X509KeyUsageFlags.DataEncipherment | X509KeyUsageFlags.KeyAgreement;

    /// <summary>Clocks differ, so certificates are valid a little earlier.</summary>
    private static readonly TimeSpan s_skew = TimeSpan.FromMinutes(1);

    private static readonly TimeSpan s_crossSigned = TimeSpan.FromDays(7);
    private static readonly X500DistinguishedName s_noName = new([0x30, 0x00]);
    private static readonly OidCollection s_bothSides = [new Oid("1.3.6.1.5.5.7.3.2"), new Oid("1.3.6.1.5.5.7.3.1")];

    private readonly X509Extension _authorityKey = CertificateForm.AuthorityKey(CertificateForm.KeyId(certificate));

    /// <summary>The certificate.</summary>
    public X509Certificate2 Certificate => certificate;

    /// <summary>The signer of an authority whose key is in the state.</summary>
    /// <exception cref="SigningRefusedException">There is none.</exception>
    public static Signer Of(CertificateAuthority authority) => authority is { ActiveRoot: { } root, SigningKey.IsEmpty: false }
        ? new Signer(CertificateOf(root.Certificate, root.Intermediates), SigningKey.Import(authority.SigningKey))
        : throw new SigningRefusedException("CA is uninitialized and unable to sign certificates yet: provider is nil");

    /// <summary>
    /// Finds the certificate that signs leaf certificates: the last intermediate, or the root. A root that the one before it has signed is also an intermediate, which ends much earlier.
    /// </summary>
    public static X509Certificate2 CertificateOf(string root, IReadOnlyList<string> intermediates)
    {
        X509Certificate2 certificate = X509Certificate2.CreateFromPem(root);
        if (intermediates.Count == 0)
            return certificate;
        X509Certificate2 last = X509Certificate2.CreateFromPem(intermediates[^1]);
        bool isRoot = HaveSameKey(last, certificate);
        (isRoot ? last : certificate).Dispose();
        return isRoot ? certificate : last;
    }

    /// <summary>True if the key in the state is that of an intermediate, which the primary datacenter has signed. It can only sign leaf certificates.</summary>
    public static bool IsOfSecondary(CertificateAuthority authority) =>
        authority is { SigningKey.IsEmpty: false, ActiveRoot: { Intermediates: [.., var last] } active } && !HasKeyOf(last, active);

    /// <summary>True if a certificate in PEM is for the key of a root.</summary>
    public static bool HasKeyOf(string pem, AuthorityRoot root)
    {
        using X509Certificate2 certificate = X509Certificate2.CreateFromPem(pem), other = X509Certificate2.CreateFromPem(root.Certificate);
        return HaveSameKey(certificate, other);
    }

    /// <summary>True if both certificates are for the same key.</summary>
    public static bool HaveSameKey(X509Certificate2 one, X509Certificate2 other) =>
        one.PublicKey.ExportSubjectPublicKeyInfo().AsSpan().SequenceEqual(other.PublicKey.ExportSubjectPublicKeyInfo());

    /// <summary>Makes a new root for a key.</summary>
    public static X509Certificate2 NewRoot(SigningKey key, string clusterId, long serial, DateTimeOffset now, TimeSpan lifetime)
    {
        var request = new CertificateRequest(new X500DistinguishedName($"CN={CertificateForm.AuthorityName(BuiltInAuthority.Name, clusterId)}"), key.PublicKey, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(new X509BasicConstraintsExtension(certificateAuthority: true, hasPathLengthConstraint: false, 0, critical: true));
        request.CertificateExtensions.Add(new X509KeyUsageExtension(AuthorityUsage, critical: true));
        request.CertificateExtensions.Add(CertificateForm.SubjectKey(key.PublicKey));
        request.CertificateExtensions.Add(CertificateForm.AuthorityKey(CertificateForm.KeyId(key.PublicKey)));
        request.CertificateExtensions.Add(CertificateForm.Identity(SpiffeId.OfAuthority(new CertificateAuthority { ClusterId = clusterId }.TrustDomain).ToString()));
        return request.Create(request.SubjectName, key.Signatures, now, now + lifetime, Number(serial));
    }

    /// <summary>Makes a leaf certificate.</summary>
    public X509Certificate2 Sign(LeafRequest leaf, long serial, DateTimeOffset now)
    {
        var request = new CertificateRequest(s_noName, leaf.Key, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(new X509BasicConstraintsExtension(certificateAuthority: false, hasPathLengthConstraint: false, 0, critical: true));
        request.CertificateExtensions.Add(new X509KeyUsageExtension(LeafUsage, critical: true));
        request.CertificateExtensions.Add(new X509EnhancedKeyUsageExtension(s_bothSides, critical: false));
        request.CertificateExtensions.Add(CertificateForm.SubjectKey(leaf.Key));
        request.CertificateExtensions.Add(_authorityKey);
        request.CertificateExtensions.Add(CertificateForm.Identity(leaf.Identity.ToString(), leaf.Names, leaf.Addresses, isCritical: true));
        return Create(request, serial, now, leaf.Lifetime);
    }

    /// <summary>Makes the certificate that signs leaf certificates in another datacenter (mesh 1.1).</summary>
    public X509Certificate2 SignAuthority(PublicKey key, CertificateAuthority authority, long serial, DateTimeOffset now)
    {
        var request = new CertificateRequest(new X500DistinguishedName($"CN={CertificateForm.AuthorityName(BuiltInAuthority.Name, authority.ClusterId, isPrimary: false)}"), key, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(new X509BasicConstraintsExtension(certificateAuthority: true, hasPathLengthConstraint: true, 0, critical: true));
        request.CertificateExtensions.Add(new X509KeyUsageExtension(AuthorityUsage, critical: true));
        request.CertificateExtensions.Add(CertificateForm.SubjectKey(key));
        request.CertificateExtensions.Add(_authorityKey);
        request.CertificateExtensions.Add(CertificateForm.Identity(SpiffeId.OfAuthority(authority.TrustDomain).ToString()));
        return Create(request, serial, now, GoDuration.ToTimeSpan(authority.Configuration!.Values.IntermediateTtlNs));
    }

    /// <summary>Signs the root of another authority: its name and key, with the identity of this mesh (mesh 1.4).</summary>
    public X509Certificate2 CrossSign(X509Certificate2 root, string trustDomain, long serial, DateTimeOffset now)
    {
        var request = new CertificateRequest(root.SubjectName, root.PublicKey, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(new X509BasicConstraintsExtension(certificateAuthority: true, hasPathLengthConstraint: false, 0, critical: true));
        request.CertificateExtensions.Add(new X509KeyUsageExtension(AuthorityUsage, critical: true));
        request.CertificateExtensions.Add(new X509SubjectKeyIdentifierExtension(CertificateForm.KeyId(root), critical: false));
        request.CertificateExtensions.Add(_authorityKey);
        // A client may have chosen the root. Without this mark, its certificates would pass as those of servers where ca_file has the old root.
        request.CertificateExtensions.Add(CertificateForm.Identity(SpiffeId.OfAuthority(trustDomain).ToString()));
        return Create(request, serial, now, s_crossSigned);
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        certificate.Dispose();
        key.Dispose();
    }

    /// <summary>No certificate outlives the one that signs it.</summary>
    private X509Certificate2 Create(CertificateRequest request, long serial, DateTimeOffset now, TimeSpan lifetime)
    {
        var end = new DateTimeOffset(certificate.NotAfter.ToUniversalTime());
        return request.Create(certificate.SubjectName, key.Signatures, now - s_skew, now + lifetime < end ? now + lifetime : end, Number(serial));
    }

    private static byte[] Number(long serial)
    {
        byte[] bytes = new byte[sizeof(long)];
        System.Buffers.Binary.BinaryPrimitives.WriteInt64BigEndian(bytes, serial);
        return [.. bytes.SkipWhile(static each => each == 0)];
    }
}
