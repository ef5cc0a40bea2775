using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Praetor.Core.Codec;
using Praetor.Core.Mesh.Identities;
using Praetor.Core.State.Mesh;

namespace Praetor.Runtime.Mesh;

/// <summary>The provider <c>consul</c>: its key is in the state, so every server signs by itself (mesh 1.2). Thread-safe.</summary>
/// <param name="serials">Serial numbers.</param>
/// <param name="time">Clock.</param>
public sealed class BuiltInAuthority(SerialNumbers serials, TimeProvider time) : IAuthorityProvider, IDisposable
{
    /// <summary>Name in the settings.</summary>
    public const string Name = "consul";

    private readonly Lock _gate = new();
    private CertificateAuthority? _signerOf;
    private Signer? _signer;

    /// <inheritdoc/>
    public string Title => "Consul";

    /// <inheritdoc/>
    public async Task<AuthorityKeys> SetUpAsync(AuthoritySettings settings, CertificateAuthority current, CancellationToken cancellation)
    {
        // A datacenter that has become the primary lacks the key of the root, and needs a new one (datacenters 11.3).
        if (current is { Configuration: { Provider: Name } before, ActiveRoot: { } active } && before.Values.HasKeyOf(settings) && !Signer.IsOfSecondary(current))
        {
            // Earlier releases stored the root without its chain.
            string? given = CertificateForm.Chain(settings.RootCertificate);
            bool hasMore = given is not null && given.StartsWith(active.Certificate, StringComparison.Ordinal);
            return new AuthorityKeys(hasMore ? given! : active.Certificate, [], current.SigningKey);
        }

        if (settings is { RootCertificate.Length: > 0, PrivateKey.Length: 0 })
            throw new AuthorityRefusedException("must provide a private key when providing a root cert");
        using SigningKey key = settings.PrivateKey.Length > 0 ? SigningKey.FromPem(settings.PrivateKey) : SigningKey.Create(settings.KeyType, settings.KeyBits);
        if (settings.RootCertificate.Length > 0)
            return new AuthorityKeys(GivenRoot(settings.RootCertificate, key), [], key.Export());
        long serial = await serials.NextAsync(cancellation).ConfigureAwait(false);
        TimeSpan lifetime = GoDuration.ToTimeSpan(settings.RootTtlNs);
        using X509Certificate2 root = Signer.NewRoot(key, current.ClusterId, serial, time.GetUtcNow(), lifetime);
        return new AuthorityKeys(CertificateForm.Pem(root), [], key.Export());
    }

    /// <inheritdoc/>
    public async Task<string?> CrossSignAsync(X509Certificate2 next, CertificateAuthority current, CancellationToken cancellation)
    {
        long serial = await serials.NextAsync(cancellation).ConfigureAwait(false);
        using var signer = Signer.Of(current);
        using X509Certificate2 signed = signer.CrossSign(next, current.TrustDomain, serial, time.GetUtcNow());
        return CertificateForm.Pem(signed);
    }

    /// <inheritdoc/>
    public async Task<X509Certificate2> SignAsync(LeafRequest request, CertificateAuthority current, CancellationToken cancellation)
    {
        long serial = await serials.NextAsync(cancellation).ConfigureAwait(false);
        lock (_gate)
            return SignerOf(current).Sign(request, serial, time.GetUtcNow());
    }

    /// <inheritdoc/>
    public async Task<string> SignAuthorityAsync(byte[] csr, PublicKey key, CertificateAuthority current, CancellationToken cancellation)
    {
        long serial = await serials.NextAsync(cancellation).ConfigureAwait(false);
        using var signer = Signer.Of(current);
        if (ConstraintsOf(signer.Certificate) is { HasPathLengthConstraint: true, PathLengthConstraint: 0 })
            throw new AuthorityRefusedException("RootCert has a path length of 0, and other datacenters need one of at least 1");
        using X509Certificate2 signed = signer.SignAuthority(key, current, serial, time.GetUtcNow());
        return CertificateForm.Pem(signed);
    }

    /// <inheritdoc/>
    public void Dispose() => _signer?.Dispose();

    /// <summary>Reading the key takes longer than signing, so it is kept until another one is in force.</summary>
    private Signer SignerOf(CertificateAuthority current)
    {
        if (_signer is not null && _signerOf!.Index == current.Index && _signerOf.SigningKey.Equals(current.SigningKey))
            return _signer;
        var signer = Signer.Of(current);
        _signer?.Dispose();
        (_signer, _signerOf) = (signer, current);
        return signer;
    }

    /// <summary>Returns the root with the chain that follows it.</summary>
    private static string GivenRoot(string pem, SigningKey key)
    {
        string chain = CertificateForm.Chain(pem) ?? throw new AuthorityRefusedException("RootCert is not a certificate in PEM form");
        using X509Certificate2 root = X509Certificate2.CreateFromPem(chain);
        if (!root.PublicKey.ExportSubjectPublicKeyInfo().AsSpan().SequenceEqual(key.PublicKey.ExportSubjectPublicKeyInfo()))
            throw new AuthorityRefusedException("PrivateKey does not belong to RootCert");
        return ConstraintsOf(root) is { CertificateAuthority: true }
            ? chain
            : throw new AuthorityRefusedException("RootCert is not the certificate of an authority");
    }

    private static X509BasicConstraintsExtension? ConstraintsOf(X509Certificate2 certificate) =>
        certificate.Extensions.OfType<X509BasicConstraintsExtension>().FirstOrDefault();
}
