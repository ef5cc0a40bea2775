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
            return new AuthorityKeys(active.Certificate, [], current.SigningKey);
        if (settings is { RootCertificate.Length: > 0, PrivateKey.Length: 0 })
            throw new AuthorityRefusedException("must provide a private key when providing a root cert");
        using SigningKey key = settings.PrivateKey.Length > 0 ? SigningKey.FromPem(settings.PrivateKey) : SigningKey.Create(settings.KeyType, settings.KeyBits);
        using X509Certificate2 root = settings.RootCertificate.Length > 0
            ? GivenRoot(settings.RootCertificate, key)
            : Signer.NewRoot(key, current.ClusterId, await serials.NextAsync(cancellation).ConfigureAwait(false), time.GetUtcNow(), GoDuration.ToTimeSpan(settings.RootTtlNs));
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

    private static X509Certificate2 GivenRoot(string pem, SigningKey key)
    {
        X509Certificate2 root;
        try
        {
            root = X509Certificate2.CreateFromPem(pem);
        }
        catch (CryptographicException)
        {
            throw new AuthorityRefusedException("RootCert is not a certificate in PEM form");
        }

        string? problem = !root.PublicKey.ExportSubjectPublicKeyInfo().AsSpan().SequenceEqual(key.PublicKey.ExportSubjectPublicKeyInfo()) ? "PrivateKey does not belong to RootCert"
            : root.Extensions.OfType<X509BasicConstraintsExtension>().FirstOrDefault()?.CertificateAuthority != true ? "RootCert is not the certificate of an authority"
            : null;
        if (problem is null)
            return root;
        root.Dispose();
        throw new AuthorityRefusedException(problem);
    }
}
